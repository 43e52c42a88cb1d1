import { test } from 'tap';
import { findingText } from '../../../../lib/findings/finding';
import { groupedDiskFinding } from '../../../../lib/inspection/rules/device';
import { parseCib } from '../../../../lib/pacemaker/cib';
import { cibText } from '../../cluster/sources';

const agent = (type: string) => `<primitive id="my-${type}" class="ocf" provider="heartbeat" type="${type}"/>`;
const group = (...members: string[]) => `<group id="site">${members.join('')}</group>`;

function mount(device = '/dev/sdb', fstype = 'xfs', directory = '/shared'): string {
  const pairs = Object.entries({ device, fstype, directory }).map(
    ([name, value]) => `<nvpair id="store-${name}" name="${name}" value="${value}"/>`,
  );
  return `<primitive id="store" class="ocf" provider="heartbeat" type="Filesystem">
    <instance_attributes id="store-i">${pairs.join('')}</instance_attributes></primitive>`;
}

async function findingFor(resources: string, constraints = ''): Promise<string | undefined> {
  const finding = groupedDiskFinding(await parseCib(cibText(resources, constraints)), '/shared/xcat');
  return finding && findingText(finding);
}

test('a plain disk inside a group is reported, whatever else the group has', async (t) => {
  for (const resources of [
    group(mount()),
    group(mount('LABEL=xcat'), agent('exportfs')),
    group(agent('IPaddr2'), mount('/dev/mapper/mpatha')),
    group(mount(), agent('LVM-activate')),
  ])
    t.match(await findingFor(resources), /store mounts the plain disk .* inside the group site.*--after store/s);
});

test('other storage is not reported', async (t) => {
  for (const resources of [
    mount(),
    group(agent('LVM-activate'), mount('/dev/vg/xcat')),
    group(mount('/dev/drbd0')),
    group(mount('filer:/xcat', 'nfs')),
    group(mount('/dev/sdb', 'xfs', '/srv/other')),
    `<clone id="all">${group(mount('/dev/sdb', 'gfs2'))}</clone>`,
    `<clone id="all">${mount()}</clone>`,
  ])
    t.equal(await findingFor(resources), undefined, resources);
  const order = '<rsc_order id="o" first="my-iscsi" then="site"/>';
  t.equal(await findingFor(agent('iscsi') + group(mount()), order), undefined, 'a group that follows iSCSI');
});

test('a pair whose --after names the group has to be removed first', async (t) => {
  const after = (id: string) => `<rsc_order id="g-xcat-after-storage" first="${id}" then="g-xcat"/>`;
  t.match(await findingFor(group(mount()), after('site')), 'xcatha-setup remove');
  t.notMatch(await findingFor(group(mount()), after('store')), 'xcatha-setup remove');
});
