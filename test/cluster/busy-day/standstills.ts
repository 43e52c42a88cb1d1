import { waitUntil } from '../../lab/processes';
import { statusOn } from '../support/status-text';
import { type Cause, frozenDisk, hung, hungHome, setRole, withDropIn } from './causes';
import { impatient, limit, recovers, registered, reports, setTiming, watchCluster, watchful } from './pair';
import { begin, isRecovered, type Row } from './slowdowns';

// Rows about standstills that meet a start, a node in standby or a rare monitor. Each must end without an administrator.

/** chrony's unit has ProtectHome, so it cannot start while /home hangs. */
export const hungOptionalService: Row = async (t, scene) => {
  const { site, node } = scene;
  const target = { ...scene, node: site.other(node) };
  await setTiming(scene, watchful);
  const staysCalm = watchCluster(t, scene);
  await target.node.run(['systemctl', 'stop', 'chrony', 'time-sync.target']);
  // Ubuntu's DHCP servers have this order, which makes them wait for chrony.
  await begin(t, target, withDropIn(site.names.dhcpd, '[Unit]\nAfter=time-sync.target\n'));
  const endHang = await begin(t, target, hungHome);
  t.teardown(() => node.run(['crm_resource', '--resource=g-xcat', '--clear']));
  await node.run(['crm_resource', '--resource=g-xcat', '--move', `--node=${target.node.name}`]);

  const duringStart = await reports(t, target.node, /waiting\s+for\s+the\s+start\s+of\s+ntp/);
  await site.waitActive(target.node.name, limit.timeoutMs);
  await node.run(['crm_resource', '--resource=g-xcat', '--clear']);
  await site.waitServed();
  await reports(t, node, /ntp has not finished starting/);
  const afterStart = (await statusOn(target.node)).stdout;
  for (const status of [duringStart, afterStart])
    t.notMatch(status, /running: [^;\n]*ntp/, 'ntp is not called running');
  t.match(afterStart, /running: [^;\n]*dhcpd/, 'DHCP runs');

  await endHang();
  await recovers(t, target);
  await staysCalm(target.node);
};

/** A start has failed with code 6, which stops xcat-db on all nodes. That node leaves, and the file is repaired on the other. */
export function repairedOnOtherNode(leave: Cause): Row {
  return async (t, scene) => {
    const { site, node } = scene;
    const other = site.other(node);
    const file = '/etc/postgresql/15/main/conf.d/typo.conf';
    await setRole(node, 'xcat-db', 'Stopped');
    await node.writeFile(file, 'typo = 1\n');
    // A retry at the moment of leaving would clear the failure by chance.
    await node.run(['systemctl', 'stop', 'xcatha-retry.timer']);
    await setRole(node, 'xcat-db', 'Started');
    await reports(t, node, /start of xcat-db on \w+: \[db-config\]/);

    const comeBack = await begin(t, scene, leave);
    await site.lab.cluster.waitActive('xcat-network', { node: other.name, ...limit });
    await other.run(['rm', file]);
    await site.waitActive(other.name, limit.timeoutMs);
    await t.resolves(site.waitServed(), 'xCAT returns without a cleanup');
    await comeBack();
    await node.run(['systemctl', 'start', 'xcatha-retry.timer']);
  };
}

/** The disk freezes while the start of named writes to it. As with xCAT's make commands, nothing else limits that wait. */
const frozenDuringStart: Cause = async (scene) => {
  const { site, node } = scene;
  const writes = `while touch ${site.directory}/starting /run/starting; do sleep 1; done`;
  const settings = `[Service]\nTimeoutStartSec=infinity\nExecStartPre=+/bin/sh -c '${writes}'\n`;
  await setRole(node, 'xcat-network', 'Stopped');
  const removeDropIn = await withDropIn(site.names.named, settings)(scene);
  await setRole(node, 'xcat-network', 'Started');
  await waitUntil(async () => (await node.exec(['rm', '/run/starting'])).code === 0, limit.timeoutMs, 'named starts');
  const thaw = await frozenDisk(scene);
  return () => thaw().then(removeDropIn);
};

export const frozenStart: Row = isRecovered({ cause: frozenDuringStart, timing: impatient });

const rareInterval = 900;

/**
 * Two deep monitors meet a hung xcatd, a quarter of an hour apart. To save that time, the record of the first is made older, and each
 * monitor is triggered by a small change of the interval.
 */
const hungBetweenRareMonitors: Cause = async (scene) => {
  const { node } = scene;
  const record = '/run/resource-agents/xcatha/standstill+xcatd.json';
  const end = await hung(() => 'xcatd')(scene);
  await setTiming(scene, { ...registered, deepInterval: rareInterval + 1 });
  const seen = JSON.parse(await node.readFile(record));
  const older = { ...seen, first: seen.first - rareInterval, last: seen.last - rareInterval };
  await node.writeFile(record, JSON.stringify(older));
  await setTiming(scene, { ...registered, deepInterval: rareInterval + 2 });
  return end;
};

export const rareMonitor: Row = isRecovered(
  { cause: hungBetweenRareMonitors, timing: { ...registered, deepInterval: rareInterval } },
  () => 'xcatd',
);
