import { arbiterHandling } from '../../cluster/configuration/model';
import { arbiterId, type Device, hostsOf, mayFence } from '../../cluster/fencing/devices';
import { fencingGap } from '../../cluster/fencing/gaps';
import { type Fencing, hasArbiter, levelsFor, readFencing } from '../../cluster/fencing/topology';
import { fencingState } from '../../cluster/state/cib';
import { localTimeOf } from '../../cluster/state/moment';
import { startupObstacle } from '../../cluster/state/readiness';
import { failedText } from '../../cluster/state/situation';
import { hasQuorumDevice } from '../../host/corosync';
import { type Check, check, listText, ok, problem, together, warning } from '../check';
import { NotApplicable } from '../fact';
import { theCluster } from '../site';

const risk = 'a node that is cut off may still write to the shared data';

/** Fencing: the only guarantee that two nodes never write the same data. */
export const fencingChecks: readonly Check[] = [
  check('fencing-enabled', 'fencing is turned on', (look) => {
    const { cib } = theCluster(look);
    const { enabled, offBy } = fencingState(cib);
    if (!enabled) return problem(`${offBy}=false`, `${risk}: crm configure property ${offBy}=true`);
    const obstacle = startupObstacle(cib);
    return obstacle ? problem(obstacle.text, obstacle.advice) : ok(`${offBy} is not false`);
  }),
  check('fencing-devices', 'each node has a fencing device', (look) => {
    const { cib, clusterNodes } = theCluster(look);
    const fencing = readFencing(cib);
    const devices = actingDevices(fencing).map(({ id }) => id);
    const gaps = clusterNodes.flatMap((node) => fencingGap(fencing, node) ?? []);
    if (gaps.length > 0 && devices.length === 0) {
      return problem(
        'the cluster has no fencing device',
        `${risk}: configure one for each node (crm configure primitive … stonith:…)`,
      );
    }
    return together(
      ok(devices.join(', ') || 'each node has a watchdog that ends it by itself (SBD without a disk)'),
      ...gaps.map(({ text, advice }) => problem(text, `nothing can take over from that node: ${advice}`)),
    );
  }),
  check('fencing-placement', 'no fencing device of one node alone runs on that node', (look) => {
    const devices = actingDevices(readFencing(theCluster(look).cib));
    if (devices.length === 0) throw new NotApplicable('there is no fencing device');
    const own = devices.flatMap((device) => {
      const [host, ...more] = hostsOf(device) ?? [];
      return host !== undefined && more.length === 0 && !device.bannedFrom.includes(host) ? [device.id] : [];
    });
    if (own.length === 0) return ok('each is kept off the node that it fences');
    return warning(
      `may run on the node that it fences: ${listText(own)}`,
      `keep it off, so that it is watched from the other node: crm configure location l-${own[0]} ${own[0]} -inf: NODE`,
    );
  }),
  check('fencing-tie', 'a node that is cut off does not fence the other one', (look) => {
    const cluster = theCluster(look);
    const fencing = readFencing(cluster.cib);
    const devices = actingDevices(fencing);
    if (devices.length === 0 || !fencingState(cluster.cib).enabled) throw new NotApplicable('there is no fencing');
    if (cluster.clusterNodes.length !== 2) throw new NotApplicable('quorum decides who may fence');
    const decider = whatDecides(fencing, look.corosync ?? '');
    if (decider !== undefined) return ok(decider);
    const hasTopology = fencing.levels.length > 0;
    const level = (node: string) =>
      `${node}: ${arbiterId},${devices.find((device) => mayFence(device, node))?.id ?? 'DEVICE'}`;
    const asked = cluster.clusterNodes.filter((node) => !hasTopology || levelsFor(fencing, node).length > 0);
    const own = { ip: look.settings?.ip ?? 'ADDRESS', pcmk_host_list: asked.join(',') };
    const params = Object.entries({ ...own, ...arbiterHandling });
    // Not started before the levels are there: as a device of its own it would report a node as fenced that has its power.
    const create = `crm configure primitive ${arbiterId} stonith:fence_xcatha params ${params.map((pair) => pair.join('=')).join(' ')} meta target-role=Stopped`;
    const place = hasTopology
      ? `put ${arbiterId} in front of the devices of each fencing level`
      : `crm configure fencing_topology ${cluster.clusterNodes.map(level).join(' ')}`;
    return warning(
      'when the two nodes lose each other, each may fence the other at once',
      `a management node whose cable is pulled may take the power from the healthy node: ${create}, then ${place}, then crm resource start ${arbiterId}`,
    );
  }),
  check('fencing-failures', 'no fencing device and no fencing action has failed', (look) => {
    const { cib, situation } = theCluster(look);
    const watched = fencingState(cib).enabled ? readFencing(cib).devices.filter(({ isEnabled }) => isEnabled) : [];
    const failed = situation.failures.filter(({ resource }) => watched.some(({ id }) => id === resource));
    // An older failure that a success followed is history.
    const latest = situation.fencing.filter(
      (event, at, all) => all.findIndex(({ target }) => target === event.target) === at,
    );
    const bad = latest.filter(({ status }) => status !== 'success');
    const forget =
      'look at the device of that node, unless the network was gone (fence-xcatha refuses then; the log says so); after the repair: stonith_admin --cleanup --history NODE';
    return together(
      ok(latest.map(({ target, action, at }) => `${target}: ${action} ${localTimeOf(at)}`).join('; ') || 'none'),
      ...failed.map((one) =>
        problem(failedText(one), `repair the device or its network, then crm resource cleanup ${one.resource}`),
      ),
      ...bad.map(({ target, action, status }) => problem(`${action} of ${target}: ${status}`, forget)),
    );
  }),
];

/** The enabled devices that another node operates. */
function actingDevices({ devices }: Fencing): Device[] {
  return devices.filter(({ kind, isEnabled }) => isEnabled && kind === 'power');
}

/** What decides which of two nodes fences the other when they lose each other; undefined: chance. */
function whatDecides(fencing: Fencing, corosync: string): string | undefined {
  const asked = fencing.levels.find((level) => hasArbiter(fencing, level));
  if (asked !== undefined) return `${asked.devices[0]} is asked first`;
  // A delay decides only who is first: with priority-fencing-delay a management node without a network shoots the healthy one.
  return hasQuorumDevice(corosync) ? 'a quorum device decides' : undefined;
}
