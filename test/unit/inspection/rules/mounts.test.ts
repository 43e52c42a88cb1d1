import { test } from 'tap';
import { parseMounts } from '../../../../lib/host/storage/mounts';
import { mountProblems, remountAdvice } from '../../../../lib/inspection/rules/mounts';
import { remedyLines } from '../../printed';
import { printed } from '../../support';

const xfs = { device: '/dev/null', type: 'xfs', options: 'noatime' };
const nfs = { device: 'filer:/xcat', type: 'nfs' };
const mounted = (type: string, source = '/dev/mapper/xcat') =>
  parseMounts(`36 35 98:0 / /shared rw - ${type} ${source} rw\n`);
/** Ignores whether resource-agents is installed on the test machine. */
const ofMount = (problems: readonly string[]) => problems.filter((text) => !text.includes('resource-agents'));

test('the file system of --device must be mounted manually before the set-up', async (t) => {
  t.same(ofMount(printed(mountProblems)(xfs, '/shared', mounted('xfs'))), []);
  t.same(ofMount(printed(mountProblems)(nfs, '/shared', mounted('nfs4', nfs.device))), []);
  t.match(ofMount(printed(mountProblems)(xfs, '/shared', [])), [
    /^nothing is mounted at \/shared: .* one node at a time, if .* then mount -t xfs -o noatime \/dev\/null \/shared; else /,
  ]);
  t.match(ofMount(printed(mountProblems)({ ...xfs, device: '/dev/no/such' }, '/shared', [])), [
    /, and this node has no \/dev\/no\/such: /,
  ]);
  t.match(ofMount(printed(mountProblems)(xfs, '/shared', mounted('ext4'))), [/^\/shared is ext4, --fstype says xfs/]);
});

test('a device that this node does not have is refused, although something is mounted', async (t) => {
  t.match(
    ofMount(printed(mountProblems)({ ...xfs, device: '/dev/disk/by-uuid/mistyped' }, '/shared', mounted('xfs'))),
    [/^\/shared is mounted from \/dev\/mapper\/xcat, and this node has no \/dev\/disk\/by-uuid\/mistyped: /],
  );
});

test('for a single-node file system, the advice is to unmount it before mounting it on the other node', async (t) => {
  t.strictSame(remountAdvice(nfs, '/shared'), []);
  t.match(
    remedyLines(remountAdvice(xfs, '/shared')).join('\n'),
    /^before that, run here:\n {2}umount \/shared\nand there:\n +if .*\n +then mount -t xfs /,
  );
});
