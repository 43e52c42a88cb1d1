import { type Test, test } from 'tap';
import { handleRequest } from '../../../../../lib/commands/setup/relay/requests';
import { resourceFile, resourceText } from '../../../../../lib/features/drbd/resource-file';
import { recordAttachedDataSet } from '../../../../../lib/xcat/attached-data';
import { machine } from '../../../agents/machine';
import { recordOf, releases } from '../../../releases/recorded';
import { record as sample } from '../samples';

const record = { ...sample, node: 'mn2' };
const hosts = [1, 2].map((number) => ({ node: `mn${number}`, ip: `10.0.0.${number}` }));
const peer = { node: 'mn2', ip: '10.0.0.9' };

/** The active node mn1. */
function activeNode(t: Test, more: Readonly<Record<string, string>> = {}) {
  const files = {
    '/shared/.xcatha/manifest.json': '{"layout":1,"set":"set-1","database":"sqlite","xcatVersion":"2.17","paths":[]}',
    '/shared/.xcatha/nodes/mn1.json': JSON.stringify(sample),
    '/etc/corosync/corosync.conf': 'nodelist {\n node {\n  name: mn1\n }\n node {\n  name: mn2\n }\n}\n',
    [resourceFile]: resourceText('set-1', { hosts, port: 7788, minor: 0 }, '/dev/sdb', 9),
    ...more,
  };
  const programs = {
    crm_node: () => 'mn1\n',
    cibadmin: () => '<cib><configuration><nodes><node id="1" uname="mn1"/></nodes></configuration><status/></cib>',
    drbdadm: () => undefined,
    logger: () => undefined,
    rm: () => undefined,
  };
  const node = machine(t, { files, programs });
  recordAttachedDataSet('xcat-shareddata', { directory: '/shared', attachments: [] });
  return node;
}

const invalid: readonly (readonly [name: unknown, details: unknown, error: RegExp])[] = [
  ['look\nforged', {}, /invalid field name$/],
  ['replicate', null, /"replicate" is invalid$/],
  ['replicate', { survivor: 'mn1', peer: { ...peer, ip: '::1]:1; } handlers {' } }, /invalid field peer\.ip$/],
  ['replicate', { survivor: 'mn1', peer: { ...peer, node: 'mn2" {' } }, /invalid field peer\.node$/],
  ['replicate', { survivor: 'mn1', peer: { ...peer, node: 'mn3' } }, /can only make itself/],
  ['replicate', { survivor: 'mn2', peer }, /can only make itself/],
  ['forget', { nodes: ['../../etc/xcat/x'] }, /invalid field nodes\[0\]$/],
  ['forget', { nodes: ['mn1'] }, /mn1 is still a node/],
  ['record', { record: { ...record, node: '../manifest' } }, /invalid field record\.node$/],
  ['record', { record: { ...record, nic: 'eth0\nx' } }, /invalid field record\.nic$/],
  ['record', { record: { ...record, addresses: [{ nic: 'eth0', ip: 'all', prefix: 0 }] } }, /addresses\[0\]\.ip$/],
  ['record', { record: sample }, /cannot write the record of mn1/],
  ['record', { record: { ...record, set: 'other' } }, /does not hold data set other/],
  ['admit', { database: 'sqlite', ip: "10.0.0.100'" }, /invalid field ip$/],
  ['admit', { database: 'mariadb', ip: '10.0.0.100' }, /does not run on mariadb/],
];

test('an invalid request is refused, and changes nothing', async (t) => {
  const node = activeNode(t);
  const before = node.files();
  for (const [name, details, error] of invalid) await t.rejects(handleRequest('mn2', { name, details }), error);
  t.strictSame(node.files(), before);
});

test('valid requests are carried out, also with the fields of a later release', async (t) => {
  const node = activeNode(t);
  await handleRequest('mn2', { name: 'replicate', details: { survivor: 'mn1', peer } });
  t.match(node.files()[resourceFile], 'address 10.0.0.9:7788;');
  await handleRequest('mn2', { name: 'record', details: { record: { ...record, later: 1 } } });
  t.strictSame(JSON.parse(node.files()['/shared/.xcatha/nodes/mn2.json'] ?? ''), { ...record, later: 1 });
  await t.resolves(handleRequest('mn2', { name: 'forget', details: { nodes: ['mn0'] } }));
});

test("the active node's reply is validated, and the records of every release are accepted", async (t) => {
  const { directoryInfoShape } = await import('../../../../../lib/changes/runner/relay/protocol.js');
  for (const release of releases) {
    const stored = (name: string) =>
      JSON.parse(JSON.parse(recordOf(release, 'files.json'))[`/shared/.xcatha/${name}.json`]);
    const storage = {
      ...{ kind: 'directory', real: '/shared', writable: true, mode: 0o755, type: 'ext4', freeBytes: 1 },
      ...{ manifest: stored('manifest'), owner: stored('owner'), records: [stored('nodes/mn1')] },
    };
    const view = { storage, kinds: {}, site: { master: '', xcatdPort: 3001, installPort: 3002 } };
    t.equal(directoryInfoShape(view), undefined, release);
    t.equal(directoryInfoShape({ ...view, hostKeys: { keys: [{}], certificates: [] } }), '.hostKeys.keys[0]');
    const manifest = { ...storage.manifest, paths: ['/install/../etc'] };
    t.equal(directoryInfoShape({ ...view, storage: { ...storage, manifest } }), '.storage.manifest.paths[0]');
  }
});
