import { uptimeSeconds } from '../lib/host/clock';
import {
  changingNames,
  currentHostname,
  hostNameProblem,
  hostnameNeededBy,
  isHostnameFixed,
  restoreHostname,
  setTemporaryHostname,
} from '../lib/host/names/hostname';
import {
  hostnameOf,
  isInPlace,
  lossText,
  type NameSetting,
  nameSettings,
  ownNameOf,
  putNameSettings,
  undoNameSettings,
} from '../lib/host/names/nameservice';
import { type HeldAddress, heldAddresses, isHeldAndUp, placesText, removeAddress } from '../lib/host/network/addresses';
import { interfaceProblem, kernelNic, linkState, placeFor, splitAlias } from '../lib/host/network/interfaces';
import { canonicalIp, familyOf, ipProblem, netmaskProblem, prefixLength } from '../lib/host/network/ipaddress';
import { ResourceMemory } from '../lib/host/runstate';
import type { ActionContext, Agent, AgentDefinition, Outcome } from '../lib/ocf/agent';
import { Failure, messageOf } from '../lib/ocf/failure';
import type { KnownValues, ParameterTable, ParameterValues } from '../lib/ocf/parameters';
import { ReturnCode } from '../lib/ocf/returncodes';

const parameters = {
  ip: {
    type: 'string',
    required: true,
    uniqueGroup: 'address',
    shortdesc: 'address of the management node',
    longdesc:
      'The virtual IPv4 or IPv6 address under which the cluster knows its xCAT management node (site.master). One with a zone (fe80::1%eth0) cannot be given.',
    check: ipProblem,
  },
  cidr_netmask: {
    type: 'string',
    shortdesc: 'prefix length',
    longdesc:
      'Prefix length of the address, for example 24, or 64 for IPv6; a dotted mask such as 255.255.255.0 is accepted. Unset: that of the network on the interface which holds the address.',
    check: (text) => netmaskProblem(text),
  },
  nic: {
    type: 'string',
    shortdesc: 'network interface',
    longdesc:
      'Interface that carries the address, by its name or by an alternative name (altname). An alias form such as eth0:0 is read as interface eth0 and label eth0:0; IPv6 has no labels. Unset: the interface whose network holds the address.',
    check: interfaceProblem,
  },
  hostname: {
    type: 'string',
    shortdesc: 'host name of the management node',
    longdesc:
      'Host name that belongs to the address. Unset: the first name that /etc/hosts gives the address. The node has it while it is the management node.',
    check: hostNameProblem,
  },
  set_hostname: {
    type: 'boolean',
    default: 'true',
    shortdesc: 'manage the host name',
    longdesc:
      'Whether the node takes the host name of the management node and an entry for it in /etc/hosts. On a node that runs DRBD, whose configuration refers to nodes by their own host names, only the entry is made.',
  },
  set_nameserver: {
    type: 'boolean',
    default: 'true',
    shortdesc: 'manage resolv.conf and nsswitch.conf',
    longdesc: `Whether the address becomes the first nameserver in /etc/resolv.conf and host names are looked up in files before DNS
(/etc/nsswitch.conf). Where systemd-resolved keeps resolv.conf, it is told to ask the address too, on this interface and for
this boot only (resolvectl dns). A resolv.conf that another program keeps (NetworkManager, resolvconf, netconfig, a DHCP
client) or that is a link to elsewhere is left alone, and monitor reports degraded until it names the address first: configure
that program to do so, on both nodes, or set this to false.`,
  },
  conflict_check: {
    type: 'boolean',
    default: 'true',
    shortdesc: 'refuse a taken address',
    longdesc:
      'Whether start first checks if another host answers for the address, and fails if one does. It takes a second; for IPv6, by duplicate address detection of the kernel, up to two.',
  },
  announce_count: {
    type: 'integer',
    default: '5',
    reloadable: true,
    shortdesc: 'number of announcements',
    longdesc:
      'How many gratuitous ARP packets, of both forms, tell the network where the address now is. IPv6: neighbour advertisements, which need send_ua of the resource-agents; the kernel sends a first one itself.',
  },
  announce_interval: {
    type: 'duration',
    default: '200ms',
    reloadable: true,
    shortdesc: 'time between announcements',
    longdesc: 'Time between two announcements, for example 200ms. They are sent in the background.',
  },
  check_link: {
    type: 'boolean',
    default: 'true',
    reloadable: true,
    shortdesc: 'a link that is down is a failure',
    longdesc: 'Whether monitor reports an interface without link as a failure, so that the management node moves.',
  },
  cut_connections: {
    type: 'boolean',
    default: 'false',
    reloadable: true,
    shortdesc: 'cut connections at stop',
    longdesc:
      'Whether stop ends the TCP connections that are open at the address (ss -K), so that clients notice at once and connect to the next management node, instead of waiting for an answer. It needs kernel support (CONFIG_INET_DIAG_DESTROY); without it a warning is logged.',
  },
} as const satisfies ParameterTable;

export const definition: AgentDefinition<typeof parameters> = {
  name: 'xcat-vip',
  shortdesc: 'Virtual address and host name of an xCAT management node',
  longdesc: `Brings up the virtual IP address of an xCAT management node, refusing when another host answers for it, announces it,
and gives this node the management node's host name and name resolution: an entry in /etc/hosts, the address as first
nameserver, host names looked up in files first. Stop restores exactly what was there before.`,
  parameters,
  actions: [
    { name: 'start', timeout: 30 },
    { name: 'stop', timeout: 30 },
    { name: 'monitor', timeout: 20, interval: 10, depth: 0 },
    { name: 'monitor', timeout: 20, interval: 60, depth: 10 },
    { name: 'reload-agent', timeout: 10 },
    { name: 'meta-data', timeout: 5 },
    { name: 'validate-all', timeout: 5 },
  ],
};

type Values = ParameterValues<typeof parameters>;

/** What start chose and did, for later actions until the next boot. */
interface Memory {
  readonly address: HeldAddress;
  /** The parameter nic as it was given: an alternative name of the interface, perhaps. */
  readonly asked?: string | undefined;
  readonly hostname: string | undefined;
  /** When the start has asked the network for the address, in seconds after boot. */
  readonly askedAt?: number;
  /** Whether the address is a name server of this node. */
  readonly nameserver?: boolean;
}

const memory = new ResourceMemory<Memory>('vip', definition.name, { address: 'object' });

export const agent: Agent<typeof parameters> = { definition, actions: { start, stop, monitor, validate } };

function validate({ ip, cidr_netmask: netmask }: Values): string | undefined {
  const problem = netmask === undefined ? undefined : netmaskProblem(netmask, familyOf(ip));
  return problem && `parameter cidr_netmask="${netmask}": ${problem} for ${ip}`;
}

async function start(values: Values, context: ActionContext): Promise<void> {
  const { deadline, log } = context;
  // Loaded here, and not by every monitor.
  const { claimAddress } = await import('../lib/host/network/claim.js');
  const { announceInBackground } = await import('../lib/host/network/neighbours.js');
  const ip = canonicalIp(values.ip);
  const earlier = memory.recall(context.instance);
  if (earlier && earlier.address.ip !== ip) await stop(values, context);
  const nic = values.nic === undefined ? undefined : await kernelNic(values.nic, deadline);
  const held = await heldAddresses(deadline);
  const address = placeFor(ip, nic, values.cidr_netmask, held);
  const hostname = values.set_hostname ? hostnameOf(ip, values.hostname) : undefined;
  requireInterface(address.nic, values.check_link);
  const own: Memory = { address, asked: values.nic, hostname, nameserver: values.set_nameserver };
  memory.remember(context.instance, own);
  await stopStrayXcatd(context);
  const added = await claimAddress(address, held, values.conflict_check, deadline);
  if (added && values.conflict_check) memory.remember(context.instance, { ...own, askedAt: uptimeSeconds() });
  if (added) log.info(`added ${address.ip}/${address.prefix} to ${address.nic}`);
  await announceInBackground(address, values.announce_count, values.announce_interval).catch((error: unknown) =>
    log.warning(`${address.ip} could not be announced to the network: ${messageOf(error)}`),
  );
  await changingNames(deadline, () => putNames(own, context));
}

/** Before the shared data is attached, a running xcatd works on this node's own data and must not answer at the address. */
async function stopStrayXcatd({ deadline, log }: ActionContext): Promise<void> {
  const { attachedSet } = await import('../lib/xcat/data/attached.js');
  const { localSet } = await import('../lib/xcat/data/manifest.js');
  const { endXcatdOnOwnData } = await import('../lib/xcat/services/stop.js');
  if (localSet() === undefined || attachedSet() !== undefined) return;
  // xcat-shareddata fails where it still runs.
  await endXcatdOnOwnData(deadline.keeping(10_000), log).catch((error: unknown) => log.warning(messageOf(error)));
}

async function putNames(own: Memory, { instance, deadline, log }: ActionContext): Promise<void> {
  const others = memory.all(instance);
  // A setting that fails does not make the start fail: it is logged now, and monitor reports it as long as it is missing.
  const names = await putNameSettings(settingsOf(own), deadline, others.flatMap(settingsOf));
  for (const text of names.done) log.info(text);
  for (const text of names.left) log.warning(text);
  // The node keeps the name that another address has given it.
  if (own.hostname === undefined || namesOf(others).includes(currentHostname())) return;
  const needed = hostnameNeededBy();
  if (needed) log.info(`the host name stays ${currentHostname()}: ${needed} needs it`);
  else await setTemporaryHostname(own.hostname, deadline);
}

function settingsOf({ address, hostname, nameserver = true }: Memory): NameSetting[] {
  return nameSettings(address, hostname, nameserver);
}

function namesOf(addresses: readonly Memory[]): string[] {
  return addresses.flatMap(({ hostname }) => hostname ?? []);
}

function requireInterface(nic: string, checkLink: boolean): void {
  const state = linkState(nic);
  if (state === 'absent')
    throw new Failure('nic-absent', `there is no interface ${nic} on this node`, ReturnCode.installed);
  if (state === 'down' && checkLink)
    throw new Failure('link-down', `interface ${nic} has no link; check its cable and switch`);
}

/** Restores the names first, where a failure is only logged, and removes the address last and checks it: two nodes must not have it. */
async function stop(values: KnownValues<typeof parameters>, context: ActionContext): Promise<void> {
  const { deadline, log } = context;
  const known = memory.recall(context.instance);
  // The parameter may have changed since the start.
  const ip = known?.address.ip ?? (values.ip === undefined ? undefined : canonicalIp(values.ip));
  if (ip === undefined) {
    const text = 'parameter ip is missing or invalid, and nothing was started here';
    throw new Failure('bad-parameter', text, ReturnCode.configured);
  }
  const virtualName = values.set_hostname ? (values.hostname ?? ownNameOf(ip)) : undefined;
  // The last seconds are reserved for the address.
  const before = deadline.keeping(5000);
  memory.leave(context.instance);
  const back = () => restoreNames(ip, known?.hostname ?? virtualName, { ...context, deadline: before });
  await changingNames(before, back);
  if (values.cut_connections) await cut(ip, { ...context, deadline: before });
  let error: string | undefined;
  for (const address of await addressesOf(ip, context)) {
    log.info(`removing ${ip}/${address.prefix} from ${address.nic}`);
    error = (await removeAddress(address, deadline)) ?? error;
  }
  const [left] = await addressesOf(ip, context);
  if (left)
    throw new Failure('vip-stays', `${ip} is still on ${left.nic} after it was removed${error ? `: ${error}` : ''}`);
  memory.forget(context.instance);
}

/** Restores the node's own names, except for entries of its other addresses. */
async function restoreNames(ip: string, hostname: string | undefined, { instance, deadline, log }: ActionContext) {
  const others = memory.all(instance);
  const tryOrWarn = (work: Promise<void>) =>
    work.catch((error: unknown) => log.warning(`names of this node were not restored: ${messageOf(error)}`));
  await tryOrWarn(restoreHostname(hostname, deadline, namesOf(others)));
  await tryOrWarn(undoNameSettings(ip, deadline, others.flatMap(settingsOf)));
}

/** While the address is still there, so that the reset packets come from it. */
async function cut(ip: string, { deadline, log }: ActionContext): Promise<void> {
  const { cutConnections } = await import('../lib/host/network/neighbours.js');
  const { cut: ended, left } = await cutConnections(ip, deadline);
  if (ended > 0) log.info(`connections at ${ip} that were cut: ${ended}`);
  if (left > 0)
    log.warning(`connections at ${ip} that were not cut: ${left}; has the kernel CONFIG_INET_DIAG_DESTROY?`);
}

async function addressesOf(ip: string, { deadline }: ActionContext): Promise<HeldAddress[]> {
  return (await heldAddresses(deadline)).filter((address) => address.ip === ip);
}

async function monitor(values: Values, context: ActionContext): Promise<Outcome> {
  const known = memory.recall(context.instance);
  const ip = canonicalIp(values.ip);
  // The kernel's name is looked up only where the parameter has an alternative name that start has not recorded.
  const isKnown = values.nic === undefined || values.nic === known?.asked;
  const nic = isKnown ? known?.address.nic : splitAlias(await kernelNic(values.nic, context.deadline)).nic;
  const prefix = values.cidr_netmask === undefined ? known?.address.prefix : prefixLength(values.cidr_netmask);
  if (!isHeldAndUp(ip, nic, prefix)) {
    const absence = await whyNotHeld(ip, nic, prefix, values.check_link, context);
    if (absence) return absence;
  }
  // The first monitors follow the start at once, and under load the cluster starts nothing else before they have ended.
  const hasJustAsked = known?.askedAt !== undefined && uptimeSeconds() - known.askedAt < 1;
  // Before the names: problems with these may last.
  if (context.depth >= 10 && nic !== undefined && !hasJustAsked) {
    const { otherHostAnswering } = await import('../lib/host/network/neighbours.js');
    const other = await otherHostAnswering(ip, nic, context.deadline, true);
    const reason = `the host with hardware address ${other} also answers for ${ip} on ${nic}; find it and take the address away`;
    if (other !== undefined) return { code: ReturnCode.degraded, id: 'vip-duplicate', reason };
  }
  return (known && driftOf(values, known, context)) ?? { code: ReturnCode.success };
}

/** Finds out whether the address is gone, elsewhere, or only without link. A probe needs no reason. */
async function whyNotHeld(
  ip: string,
  nic: string | undefined,
  prefix: number | undefined,
  checkLink: boolean,
  context: ActionContext,
): Promise<Outcome | undefined> {
  const places = await addressesOf(ip, context);
  const [held] = places;
  const notRunning = (id: string, reason: string): Outcome =>
    context.isProbe ? { code: ReturnCode.notRunning } : { code: ReturnCode.notRunning, id, reason };
  if (!held) {
    if (nic !== undefined && linkState(nic) === 'absent') {
      return notRunning('nic-absent', `there is no interface ${nic} on this node, and ${ip} on no other`);
    }
    return notRunning('vip-gone', `${ip} is on no interface of this node; was it removed by hand?`);
  }
  const isWrong = (place: HeldAddress) =>
    (nic !== undefined && place.nic !== nic) || (prefix !== undefined && place.prefix !== prefix);
  if (places.length > 1 || isWrong(held) || held.detection === 'failed') {
    if (context.isProbe) return { code: ReturnCode.notRunning };
    if (held.detection === 'failed')
      throw new Failure('vip-taken', `another host has claimed ${ip} on ${held.nic}, and the kernel has given it up`);
    const expected = `expected only /${prefix ?? held.prefix} on ${nic ?? held.nic}`;
    throw new Failure('vip-elsewhere', `${placesText(places)}, ${expected}`);
  }
  if (!checkLink || linkState(held.nic) === 'up') return undefined;
  return notRunning('link-down', `interface ${held.nic} of ${ip} has no link; check its cable and switch`);
}

/** Changes of name files or of the host name: reported as degraded, not a failure. */
function driftOf(values: Values, { address, hostname }: Memory, { instance }: ActionContext): Outcome | undefined {
  const degraded = { code: ReturnCode.degraded };
  const current = currentHostname();
  const isRight = () => namesOf(memory.all(instance)).includes(current) || isHostnameFixed();
  if (hostname !== undefined && current !== hostname && !isRight()) {
    return { ...degraded, id: 'names-drift', reason: `the host name is ${current}, expected ${hostname}` };
  }
  const lost = nameSettings(address, hostname, values.set_nameserver).find((setting) => !isInPlace(setting));
  if (!lost) return undefined;
  if (lost.keeper === undefined) return { ...degraded, id: 'names-drift', reason: lossText(lost) };
  return { ...degraded, id: 'resolver-foreign', reason: lossText(lost) };
}
