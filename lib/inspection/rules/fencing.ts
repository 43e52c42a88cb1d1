import { fenceDeviceMeta, fenceDeviceMonitor, pingId } from '../../cluster/configuration/model';
import { fencingGap, skippedLevels, unusedDevices } from '../../cluster/fencing/gaps';
import {
  arbiterTimingCorrections,
  arbitratedDevices,
  insertArbiter,
  isArbitrated,
  levelNeedsArbiter,
  noPowerOnParams,
} from '../../cluster/fencing/plan';
import { hasWaiver } from '../../cluster/fencing/waiver';
import { type Finding, listText, mergeFindings, ok, problem, unknown, warning } from '../../findings/finding';
import { type Remedy, remedy } from '../../findings/remedy';
import { canonicalIp } from '../../host/network/ip-address';
import { shellWord } from '../../host/programs/shell-word';
import { type Cib, fencingSetting, resourceParameters } from '../../pacemaker/cib';
import { hasQuorumDevice } from '../../pacemaker/corosync';
import {
  arbiterId,
  type Device,
  hostsOf,
  isArbiterId,
  isBmc,
  isSbd,
  mayFence,
  powerOnAttribute,
  watchdogId,
} from '../../pacemaker/fencing/devices';
import { eventTimeText } from '../../pacemaker/fencing/history';
import { longestDelayMs, missingParameters, secondsText } from '../../pacemaker/fencing/timing';
import { deviceOf, type Fencing, hasArbiter, levelsFor, readFencing } from '../../pacemaker/fencing/topology';
import { type Check, check } from '../check';
import { NotApplicable, valueIfKnown } from '../fact';
import { allVirtualAddresses } from '../facts/settings';
import { clusterOrSkip, settingsOrSkip } from '../preconditions';
import type { Facts } from '../queries';
import { failedDeviceFinding, powerOnFailureFindings } from './failed-devices';
import { obstaclesForCheck, startupFencingFinding } from './takeover-obstacles';

const risk = 'a node that is cut off may still write to the shared data';

/** Fencing: the only guarantee that two nodes never write the same data. */
export const fencingChecks: readonly Check[] = [
  check('fencing-enabled', 'fencing is turned on', (facts) => {
    const { cib } = clusterOrSkip(facts);
    const { enabled, offBy } = fencingSetting(cib);
    if (enabled) return startupFencingFinding(cib) ?? ok(`${offBy} is not false`);
    return fencingOffFinding(cib);
  }),
  check('fencing-devices', 'each node has a fencing device', (facts) => {
    const { clusterNodes } = clusterOrSkip(facts);
    const fencing = fencingOrSkip(facts);
    const devices = actingDevices(fencing).map(({ id }) => id);
    const gaps = clusterNodes.flatMap((node) => fencingGap(fencing, node, facts.corosync ?? '') ?? []);
    if (!fencing.devices.some(({ kind, isEnabled }) => isEnabled && kind !== 'arbiter')) {
      return problem(
        { evidence: 'the cluster has no fencing device', effect: risk },
        remedy`configure one for each node: ${{ createDevice: 'any' }}`,
      );
    }
    return mergeFindings(
      ok(devices.join(', ') || 'each node has a watchdog for self-fencing (diskless SBD)'),
      powerLossNote(fencing, clusterNodes),
      ...gaps.map((gap) =>
        problem({ evidence: gap.evidence, effect: 'a takeover from that node is blocked or unsafe' }, gap.remedy),
      ),
      ...(gaps.length > 0 ? [] : obstaclesForCheck('fencing-devices', facts)),
    );
  }),
  check('fencing-levels', 'behind fence-xcatha, every device is still used, with its own timeouts', (facts) => {
    const fencing = fencingOrSkip(facts);
    const nodes = clusterOrSkip(facts).clusterNodes.filter((node) => levelsFor(fencing, node).some(isArbitrated));
    if (nodes.length === 0) throw new NotApplicable(`no fencing level has ${arbiterId}`);
    const unused = nodes.flatMap((node) =>
      unusedDevices(fencing, node).map((device) =>
        warning(
          { evidence: `${device.id} is in no fencing level of ${node}`, effect: 'Pacemaker never uses it' },
          levelAdvice(fencing, node, device),
        ),
      ),
    );
    const skipped = nodes.flatMap((node) =>
      skippedLevels(fencing, node).map(({ level, arbiter }) => {
        const evidence = `level ${level.index} of ${node} is never tried, since ${arbiter} has run in an earlier level`;
        const effect = 'Pacemaker runs a device once in each fencing';
        return warning({ evidence, effect }, 'run xcatha-setup again, which gives each level its own arbiter');
      }),
    );
    return mergeFindings(
      ok(listText(nodes.map((node) => orderText(fencing, node)))),
      ...skipped,
      ...unused,
      ...arbitratedDevices(fencing).map((device) => parameterFinding(fencing, device)),
    );
  }),
  check('fencing-placement', 'no fencing device runs on the only node that it fences', (facts) => {
    const devices = actingDevices(fencingOrSkip(facts));
    if (devices.length === 0) throw new NotApplicable('there is no fencing device');
    // A node needs a device that provides unfencing to unfence itself.
    const own = devices
      .filter(({ traits }) => !traits.needsUnfencing)
      .flatMap((device) => {
        const [host, ...more] = hostsOf(device) ?? [];
        const mayRunThere = host !== undefined && more.length === 0 && !device.bannedFrom.includes(host);
        return mayRunThere ? [{ resource: device.id, node: host }] : [];
      });
    if (own.length === 0) return ok('each is banned from the node that it fences');
    const bans = own.map((ban) => ({ ban }));
    return warning(
      `may run on the node that it fences: ${listText(own.map(({ resource }) => resource))}`,
      remedy`ban it there, so that the other node monitors it: ${bans}`,
    );
  }),
  check('fencing-tie', 'an isolated node does not fence the healthy one', (facts) => {
    const cluster = clusterOrSkip(facts);
    const fencing = fencingOrSkip(facts);
    if (actingDevices(fencing).length === 0 || !fencingSetting(cluster.cib).enabled)
      throw new NotApplicable('there is no fencing');
    if (cluster.clusterNodes.length !== 2) throw new NotApplicable('quorum decides who may fence');
    if (hasQuorumDevice(facts.corosync ?? '')) return ok('a quorum device decides');
    // A delay only decides who fences first: with priority-fencing-delay, a management node that has lost its network fences the healthy
    // node.
    if (cluster.clusterNodes.every((node) => isGuarded(fencing, node)))
      return staleAddressFinding(fencing, facts) ?? headStartFinding(fencing);
    const { ip } = settingsOrSkip(facts);
    const commands = arbiterCommands(fencing, cluster.clusterNodes, { ip, ...pingParameter(cluster.cib) });
    const evidence = 'when the two nodes lose contact, each may fence the other at once';
    const effect = 'an active node that has lost its network may fence the healthy node';
    return warning({ evidence, effect }, commands);
  }),
  check('fencing-failures', 'no fencing device and no fencing action has failed', (facts) => {
    const cluster = clusterOrSkip(facts);
    const { cib, situation } = cluster;
    const watched = fencingSetting(cib).enabled ? readFencing(cib).devices.filter(({ isEnabled }) => isEnabled) : [];
    const failed = watched.flatMap((device) =>
      situation.failures
        .filter(({ resource }) => resource === device.id)
        .map((one) => failedDeviceFinding(cluster, device, one)),
    );
    const pending = situation.fencing.filter(({ status }) => status === 'pending');
    const ended = situation.fencing.filter(({ status }) => status !== 'pending');
    // Only the latest result for each node counts, so a failure followed by a success is ignored.
    const latest = ended.filter((event) => ended.find(({ target }) => target === event.target) === event);
    const bad = latest.filter(({ status }) => status !== 'success');
    const forget = (node: string) =>
      remedy`repair the fencing device of ${node}, or the network if the cluster's log says that fence-xcatha refused; then clear the history: ${{ command: `stonith_admin --cleanup --history ${node}` }}`;
    return mergeFindings(
      ok(latest.map((event) => `${event.target}: ${event.action} ${eventTimeText(event)}`).join('; ') || 'none'),
      ...failed,
      ...powerOnFailureFindings(cluster),
      ...bad.map(({ target, action, status }) => problem(`${action} of ${target}: ${status}`, forget(target))),
      ...pending.map(({ target, action }) => unknown(`${action} of ${target}: pending`)),
    );
  }),
];

export function fencingOffFinding(cib: Cib): Finding {
  const { offBy } = fencingSetting(cib);
  const waiver = remedy`or, if this pair is meant to run without fencing: ${{ command: 'xcatha-setup --no-fencing' }}`;
  return problem({ evidence: `fencing is off (${offBy}=false)`, effect: risk }, [
    { setProperty: { name: offBy, value: 'true' } },
    ...(hasWaiver(cib) ? [] : [waiver]),
  ]);
}

function fencingOrSkip(facts: Facts): Fencing {
  return readFencing(clusterOrSkip(facts).cib, valueIfKnown(facts.fenceTraits));
}

/** The enabled devices that another node operates. */
function actingDevices({ devices }: Fencing): Device[] {
  return devices.filter(({ kind, isEnabled }) => isEnabled && kind !== 'arbiter' && kind !== 'watchdog');
}

/** What is wrong with the settings of a device behind the arbiter. */
function parameterFinding(fencing: Fencing, device: Device): Finding | undefined {
  const { id, params, defersPowerOn } = device;
  const missing = pairsText(missingParameters(fencing, device));
  const effect = 'it is asked for "off" instead of "reboot"';
  if (missing) return warning({ evidence: `${id} lacks ${missing}`, effect }, 'run xcatha-setup again');
  if (params.pcmk_on_action !== noPowerOnParams.pcmk_on_action || defersPowerOn || params.pcmk_reboot_action === 'off')
    return undefined;
  const removal = { command: `crm_resource --resource ${id} --delete-parameter pcmk_on_action` };
  return warning(
    `${id} has ${pairsText(noPowerOnParams)} without ${powerOnAttribute}=true, so a fenced node stays off`,
    remedy`set pcmk_reboot_action=off if you intend that, or let Pacemaker power it on: ${removal}`,
  );
}

/** A note, not a warning: many sites accept that a power loss needs an administrator. */
function powerLossNote(fencing: Fencing, nodes: readonly string[]): Finding | undefined {
  const exposed = nodes.filter((node) => needsItsBmc(fencing, node));
  if (exposed.length === 0) return undefined;
  return ok(
    `only a BMC fences ${listText(exposed)}, so nothing fails over when a host loses power together with its BMC`,
    'to cover that, add a PDU or an SBD disk: run xcatha-setup again with --fence all=AGENT:… or --sbd',
  );
}

/** Whether every way to fence a node that has no power includes its BMC. */
function needsItsBmc(fencing: Fencing, node: string): boolean {
  const usable = fencing.devices.filter(
    (device) => device.isEnabled && mayFence(device, node) && device.kind !== 'arbiter' && device.kind !== 'kdump',
  );
  const levels = levelsFor(fencing, node).map(({ devices }) => usable.filter(({ id }) => devices.includes(id)));
  const ways = levels.length > 0 ? levels.filter((way) => way.length > 0) : usable.map((device) => [device]);
  return ways.length > 0 && ways.every((way) => way.some(isBmc));
}

/** Whether every fencing level that can harm a node has an arbiter. */
function isGuarded(fencing: Fencing, node: string): boolean {
  const levels = levelsFor(fencing, node);
  return levels.length > 0 && levels.every((level) => hasArbiter(fencing, level) || !levelNeedsArbiter(fencing, level));
}

/** An arbiter recognises the active node by a virtual address. Up to release 0.3.0, --change-address left it the former one. */
function staleAddressFinding({ devices }: Fencing, { settings }: Facts): Finding | undefined {
  if (!settings) return undefined;
  const virtual = allVirtualAddresses(settings).map(({ ip }) => canonicalIp(ip));
  const stale = devices.filter(
    ({ kind, params: { ip } }) => kind === 'arbiter' && ip && !virtual.includes(canonicalIp(ip)),
  );
  if (stale.length === 0) return undefined;
  const commands = stale.map(({ id }) => ({
    command: `crm_resource --resource ${id} --set-parameter ip --parameter-value ${settings.ip}`,
  }));
  const configured = listText(stale.map(({ id, params }) => `${id} has ip=${params.ip}`));
  const evidence = `${configured}, but the virtual address is ${settings.ip}`;
  return problem({ evidence, effect: 'when the two nodes lose contact, both fence at once' }, commands);
}

function headStartFinding(fencing: Fencing): Finding {
  const arbiters = fencing.devices.filter(({ id }) => isArbiterId(id));
  const missing = Object.fromEntries(
    arbiters.flatMap((arbiter) => Object.entries(arbiterTimingCorrections(fencing, arbiter))),
  );
  const advice = `run xcatha-setup again, which sets ${pairsText(missing)} on ${arbiterId}`;
  if (missing.tie_delay !== undefined) {
    const delay = secondsText(longestDelayMs(fencing));
    const evidence = `fencing is delayed by up to ${delay}, which uses up the management node's head start (tie_delay)`;
    return warning(
      { evidence, effect: 'the passive node may fence the management node' },
      `remove the delay, or ${advice}`,
    );
  }
  if (missing.pcmk_off_timeout !== undefined) {
    const evidence = `${arbiterId} times out before its tie_delay is over`;
    return warning({ evidence, effect: 'a node that has to wait can never fence' }, advice);
  }
  return ok(`${fencing.devices.find(({ kind }) => kind === 'arbiter')?.id} is asked first`);
}

/** The commands that put the arbiter in front of the site's devices and preserve their behaviour. */
function arbiterCommands(fencing: Fencing, nodes: readonly string[], own: Device['params']): Remedy[] {
  const wanted = insertArbiter(fencing, nodes);
  const added = wanted.devices.filter(({ id }) => !deviceOf(fencing, id));
  const creations = added.map(({ id, params }) => ({
    createDevice: {
      id,
      agent: 'fence_xcatha',
      parameters: pairsText({ ...own, ...params }),
      monitor: pairsText(fenceDeviceMonitor),
      meta: pairsText(fenceDeviceMeta),
    },
  }));
  const settings = wanted.devices.flatMap(({ id, params }) => {
    const present = deviceOf(fencing, id)?.params ?? params;
    const changed = Object.entries(params).filter(([name, value]) => present[name] !== value);
    return changed.map(([name, value]) => ({
      command: `crm_resource --resource ${id} --set-parameter ${name} --parameter-value ${shellWord(value)}`,
    }));
  });
  const topology = nodes.map((node) => orderText(wanted, node)).join(' ');
  const place =
    fencing.levels.length > 0
      ? `put ${arbiterId} in front of the devices of each fencing level (${topology})${added.length > 0 ? ', then' : ''}`
      : { setLevels: nodes.map((node) => ({ node, levels: levelsFor(wanted, node).map(({ devices }) => devices) })) };
  return [...creations, ...settings, place, ...added.map(({ id }) => ({ enableDevice: id }))];
}

/** The set-up adds SBD and the watchdog. Whether another device is enough on its own, only the administrator knows. */
function levelAdvice(fencing: Fencing, node: string, device: Device): Remedy {
  const repair = 'run xcatha-setup again';
  if (isSbd(device) || device.kind === 'watchdog') return repair;
  const levels = levelsFor(fencing, node);
  const last = levels.at(-1);
  if (device.kind === 'kdump' || last?.by !== 'target' || last.devices.includes(watchdogId)) {
    return `give it a level, after kdump and before the watchdog, then ${repair}`;
  }
  // In several words, so that it can be printed on several lines.
  const level = `'<fencing-level id="${device.id}-for-${node}"' 'target="${node}" index="${last.index + 1}"' 'devices="${arbiterId},${device.id}"/>'`;
  return remedy`if it can fence ${node} on its own: ${{ command: `echo ${level} | cibadmin --create --scope fencing-topology --xml-pipe` }}; then ${repair}`;
}

/** The addresses of --ping, as the arbiter takes them. */
function pingParameter(cib: Cib): Device['params'] {
  const addresses = resourceParameters(cib, pingId)?.host_list;
  return addresses ? { ping: addresses.trim().split(/\s+/).join(',') } : {};
}

/** A node's levels as crmsh writes them. */
function orderText(fencing: Fencing, node: string): string {
  return [`${node}:`, ...levelsFor(fencing, node).map(({ devices }) => devices.join(','))].join(' ');
}

function pairsText(values: Readonly<Record<string, string>>): string {
  return Object.entries(values)
    .map((pair) => shellWord(pair.join('=')))
    .join(' ');
}
