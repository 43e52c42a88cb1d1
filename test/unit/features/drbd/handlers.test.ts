import { type Test, test } from 'tap';
import { readOptions } from '../../../../lib/commands/setup/read-options';
import type * as Preflight from '../../../../lib/features/drbd/preflight';
import { parseDrbdStates } from '../../../../lib/host/storage/drbd';
import * as configuration from '../../../../lib/host/storage/drbd-configuration';
import { quorumFinding } from '../../../../lib/inspection/rules/node-loss';
import { Deadline } from '../../../../lib/ocf/deadline';
import { parseCib } from '../../../../lib/pacemaker/cib';
import { clusterOf } from '../../commands/check/samples';

// What the set-up finds out about DRBD's fence-peer handler before the group is registered.

const lib = '../../../../lib';
const parameter = (name: string, value: string) =>
  `<instance_attributes id="${name}"><nvpair id="${name}-value" name="${name}" value="${value}"/></instance_attributes>`;
const fileSystem = `<primitive id="fs" type="Filesystem">${parameter('device', '/dev/drbd0')}</primitive>`;
const clone = `<clone id="ms"><primitive id="p" type="drbd">${parameter('drbd_resource', 'r0')}</primitive></clone>`;
const ignore =
  '<cluster_property_set id="s"><nvpair id="q" name="no-quorum-policy" value="ignore"/></cluster_property_set>';
const corosync = 'nodelist {\nnode {\nname: mn1\n}\nnode {\nname: mn2\n}\n}\n';

/** The findings on a node with DRBD 9, whose handler has this code. */
async function findings(
  t: Test,
  storage: object,
  resources: string,
  code = '',
  state = 'online',
  settings = {},
): Promise<string> {
  const command = '/usr/lib/drbd/crm-fence-peer.9.sh';
  const readCrmHandler = (given: string) =>
    configuration.readCrmHandler(given, (path) => (path === command ? code : undefined));
  const options = { fencing: ['resource-and-stonith'], 'fence-peer': [command], ...settings };
  const configured = { options, crmHandler: readCrmHandler(command), missingHandlers: [], hostname: 'mn2' };
  const { examineFenceHandlers } = t.mockRequire<typeof Preflight>(`${lib}/features/drbd/preflight`, {
    [`${lib}/host/storage/drbd`]: {
      moduleVersion: async () => '9.3.3',
      drbdStates: async () => parseDrbdStates('exists resource name:r0\nexists device name:r0 minor:0'),
    },
    [`${lib}/host/storage/drbd-configuration`]: {
      ...configuration,
      readCrmHandler,
      drbdConfiguration: async () => configured,
    },
  });
  const cib = await parseCib(
    `<cib><configuration><crm_config>${ignore}</crm_config><resources>${resources}</resources></configuration>
    <status><node_state crmd="${state}"/></status></cib>`,
  );
  const request = readOptions({ directory: '/shared', nic: 'eth0', ip: '10.0.0.100', ...storage });
  const found = await examineFenceHandlers(request, { ...(await clusterOf()), cib }, Deadline.in(60_000));
  const all = [quorumFinding(cib, corosync, found.handlers), ...found.findings];
  return all.flatMap((one) => (one ? `${one.severity}: ${one.evidence}` : [])).join('\n');
}

test('no-quorum-policy=ignore does not replace two_node where the handler needs quorum', async (t) => {
  const code = 'fail_if_no_quorum=true';
  t.match(await findings(t, { drbd: '/dev/sdb' }, '', code), /^problem: .*handler needs quorum/);
  t.match(await findings(t, { after: 'fs' }, fileSystem + clone, code), /^problem: .*handler needs quorum/);
  t.equal(await findings(t, { after: 'fs' }, fileSystem + clone), '');
  t.equal(await findings(t, {}, fileSystem + clone, code), '', 'a DRBD of another service');
});

test('a fence-peer handler is reported as a problem if no clone manages its DRBD resource', async (t) => {
  t.match(await findings(t, { after: 'fs' }, fileSystem), /^problem: .*no clone manages r0/);
  t.match(await findings(t, { device: '/dev/drbd0', fstype: 'ext4' }, ''), /^problem: .*no clone manages r0/);
  t.equal(await findings(t, { drbd: '/dev/sdb' }, ''), '', '--drbd registers one');
});

test('a handler that cannot read the node states is a problem if the promotion would time out', async (t) => {
  const code = 'test $crmd = online';
  t.match(await findings(t, { drbd: '/dev/sdb' }, '', code, '1790000000'), /^warning: .*waits 90 s/);
  t.match(await findings(t, { after: 'fs' }, fileSystem + clone, code, '0'), /^problem: .*times out after 20 s/);
  t.equal(await findings(t, { drbd: '/dev/sdb' }, '', code), '');
});

test('the set-up warns of a handler that lacks either correction for the crmadmin of Pacemaker 2.1', async (t) => {
  const asking = (timeout: string, answer: string) =>
    `said=$(crmadmin -t ${timeout} -S $peer)\n[[ $said = *${answer} ]]`;
  const eitherAnswer = '@("(ok)"|": ok")';
  const outdated = [
    asking('$(( tenths * 100 ))', '"(ok)"'),
    asking('$(( tenths * 100 ))', eitherAnswer),
    asking('$(( tenths * 100 ))ms', '"(ok)"'),
  ];
  for (const code of outdated) {
    t.match(await findings(t, { drbd: '/dev/sdb' }, '', code), /^warning: .*crmadmin .*writes stop for 90 s/, code);
    t.match(await findings(t, { after: 'fs' }, fileSystem + clone, code), /^warning: .*crmadmin/, code);
  }
  for (const timeout of ['$(( tenths * 100 ))$unit', '$(( tenths * 100 ))ms', '$(( tenths / 10 ))', '4'])
    t.equal(await findings(t, { drbd: '/dev/sdb' }, '', asking(timeout, eitherAnswer)), '', timeout);
});

test("settings of the site's DRBD with which a takeover loses writes are problems before the set-up", async (t) => {
  const having = (settings: object) => findings(t, { after: 'fs' }, fileSystem + clone, '', 'online', settings);
  t.match(await having({ fencing: undefined }), /^problem: r0 has no fencing policy/);
  t.match(await having({ protocol: ['A'] }), /^problem: r0 uses protocol A/);
  t.match(await having({ 'after-sb-0pri': ['discard-younger-primary'] }), /^problem: .*discards changes/);
  t.match(await having({ 'allow-two-primaries': ['yes'] }), /^problem: .*two primaries/);
  t.equal(await having({ protocol: ['C'], fencing: ['resource-only'], 'after-sb-0pri': ['discard-zero-changes'] }), '');
  t.equal(
    await findings(t, {}, fileSystem + clone, '', 'online', { protocol: ['A'] }),
    '',
    'a DRBD of another service',
  );
});
