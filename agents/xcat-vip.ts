import { hostNameProblem } from '../lib/host/names/hostname';
import { shortNameOfAddress } from '../lib/host/names/name-service';
import { interfaceProblem } from '../lib/host/network/interfaces';
import { canonicalIp, ipFamily, ipProblem, netmaskProblem, prefixLength } from '../lib/host/network/ip-address';
import { stallTimeoutParameter, trackActions } from '../lib/host/stall';
import type { ActionContext, Agent, AgentDefinition, Outcome } from '../lib/ocf/agent';
import { tryCall } from '../lib/ocf/failure';
import type { ParameterTable, ParameterValues, StopParameters } from '../lib/ocf/parameters';
import { ReturnCode } from '../lib/ocf/return-codes';
import { addressConflict, addressProblem, expectedNic, namesDriftOutcome } from '../lib/resources/vip/monitor';
import { vipState } from '../lib/resources/vip/state';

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
  hosts_entry: {
    type: 'string',
    shortdesc: 'name of a further address',
    longdesc:
      'With set_hostname=false: a name for the address that is entered in /etc/hosts, where makedns finds it, without becoming the host name.',
    check: hostNameProblem,
  },
  set_nameserver: {
    type: 'boolean',
    default: 'true',
    shortdesc: 'manage resolv.conf and nsswitch.conf',
    longdesc: `Whether the address becomes the first nameserver in /etc/resolv.conf and host names are looked up in files before DNS
(/etc/nsswitch.conf). Until the stop, a copy replaces a link to the resolv.conf of systemd-resolved, and NetworkManager is told
to leave the file alone. A resolv.conf that another program keeps (resolvconf, netconfig, a DHCP client) or that is a link to
elsewhere is left alone, and monitor reports degraded until it names the address first: configure that program to do so, on
both nodes, or set this to false.`,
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
    longdesc:
      'Whether an interface without link is a failure, so that the group moves. A start waits for the link until 10 s before its timeout.',
  },
  hold_time: {
    type: 'duration',
    default: '60s',
    shortdesc: 'how long clients wait for a service instead of being refused',
    longdesc:
      'For this long after the address has started, or xcat-services has begun to stop, other hosts get no refusal from a closed port of the address. They repeat their packets and are served once the service listens. It needs nft; 0 turns it off.',
  },
  cut_connections: {
    type: 'boolean',
    default: 'false',
    reloadable: true,
    shortdesc: 'cut connections at stop',
    longdesc:
      'Whether stop ends the TCP connections that are open at the address (ss -K), so that clients notice at once and connect to the next management node, instead of waiting for an answer. It needs kernel support (CONFIG_INET_DIAG_DESTROY); without it a warning is logged.',
  },
  stall_timeout: {
    ...stallTimeoutParameter,
    longdesc:
      'The longest that a start or stop waits for systemd or another program that makes no progress. The timeout of the operation applies too, and by default is the shorter of the two. This resource does not use the shared storage, so neither needs to be raised for storage that pauses.',
  },
} as const satisfies ParameterTable;

export const definition: AgentDefinition<typeof parameters> = {
  name: 'xcat-vip',
  shortdesc: 'Virtual address and host name of an xCAT management node',
  longdesc: `Brings up the virtual IP address of an xCAT management node, refusing when another host answers for it, announces it,
and gives this node the management node's host name and name resolution: an entry in /etc/hosts, the address as first
nameserver, host names looked up in files first. Stop undoes these changes. If a node has several addresses of one family, only the first
(that of the resource xcat-vip) becomes a nameserver, and a name that they have in common resolves to that one.`,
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

const isStarted = (id: string): boolean => vipState.recall(id) !== undefined;

export const agent: Agent<typeof parameters> = {
  definition,
  actions: trackActions<typeof parameters>({ start, stop, monitor, validate, isStarted }),
};

function validate({ ip, cidr_netmask: netmask }: Values): string | undefined {
  const problem = netmask === undefined ? undefined : netmaskProblem(netmask, ipFamily(ip));
  return problem && `parameter cidr_netmask="${netmask}": ${problem} for ${ip}`;
}

async function start(values: Values, context: ActionContext): Promise<void> {
  const { planAddress, bringUpAddress, applyVipNames } = await import('../lib/resources/vip/start.js');
  const { suppressPortRefusals, fixUdpReplySource } = await import('../lib/resources/vip/packet-rules.js');
  const { blockUntilExported } = await import('../lib/resources/services/nfs/block-clients.js');
  const { stopStrayXcatd } = await import('../lib/resources/services/actions/stop-service.js');
  const { rerouteSsh } = await import('../lib/resources/vip/ssh-source.js');
  const ip = canonicalIp(values.ip);
  const earlier = vipState.recall(context.instance);
  if (earlier && earlier.address.ip !== ip) await stop(values, context);
  const plan = await planAddress(ip, values, context);
  await stopStrayXcatd(context);
  await Promise.all([
    suppressPortRefusals([plan.state], context),
    blockUntilExported(ip, context),
    fixUdpReplySource(ip, context),
  ]);
  await bringUpAddress(plan, values, context);
  await rerouteSsh(context);
  await applyVipNames(plan.state, context);
}

/**
 * Restores name resolution first, and only logs a failure there. Then removes the address and verifies that, because two nodes must never
 * have it.
 */
async function stop(values: StopParameters<typeof parameters>, context: ActionContext): Promise<void> {
  const { revertVipNames, resetConnections, takeDownAddress } = await import('../lib/resources/vip/stop.js');
  const { removeRules } = await import('../lib/resources/vip/packet-rules.js');
  const { releaseNfsClients } = await import('../lib/resources/services/nfs/block-clients.js');
  const { rerouteSsh } = await import('../lib/resources/vip/ssh-source.js');
  const state = vipState.recall(context.instance);
  // The parameter may have changed since the start.
  const ip = state?.address.ip ?? (values.ip === undefined ? undefined : canonicalIp(values.ip));
  // The start has refused the parameter, and has changed nothing.
  if (ip === undefined) return;
  const hostname =
    state?.hostname ?? (values.set_hostname ? (values.hostname ?? tryCall(() => shortNameOfAddress(ip))) : undefined);
  // The last seconds are reserved for the address.
  const early = { ...context, deadline: context.deadline.reserving(5000) };
  vipState.leave(context.instance);
  await rerouteSsh(early);
  await revertVipNames(hostname, early);
  if (values.cut_connections) await resetConnections(ip, early);
  await takeDownAddress(ip, state?.address, context);
  await releaseNfsClients([ip], context);
  await removeRules(ip, context);
  vipState.forget(context.instance);
}

async function monitor(values: Values, context: ActionContext): Promise<Outcome> {
  const state = vipState.recall(context.instance);
  const expected = {
    ip: canonicalIp(values.ip),
    nic: await expectedNic(values.nic, state, context),
    prefix: values.cidr_netmask === undefined ? state?.address.prefix : prefixLength(values.cidr_netmask),
  };
  const problem =
    (await addressProblem(expected, state, values.check_link, context)) ??
    (await addressConflict(expected, state, context)) ??
    // Checked last, because this problem may persist and would hide the others.
    (state && namesDriftOutcome({ ...state, nameserver: values.set_nameserver }, context));
  return problem ?? { code: ReturnCode.success };
}
