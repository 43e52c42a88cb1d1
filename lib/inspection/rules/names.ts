import { type Finding, itemList, listText, mergeFindings, ok, problem, warning } from '../../findings/finding';
import { onlyIf, onlyInRole, type Remedy, remedy } from '../../findings/remedy';
import { firstLabel } from '../../host/names/hosts-file';
import { addressesOfName, namesOfAddress } from '../../host/names/name-service';
import { sameIp } from '../../host/network/ip-address';
import type { HostsConflict } from '../../resources/saved-state/hosts-conflicts';
import { type Check, check, takeoverCheck } from '../check';
import { NotApplicable, valueIfKnown, valueOrSkip } from '../fact';
import { type DnsQueryFacts, dnsLoopRemedy } from '../facts/resolving';
import type { ResolvConfConflict } from '../facts/virtual-address';
import { clusterOrSkip, isNodeActive, settingsOrSkip, skipIfPassive } from '../preconditions';
import { dependentNameFindings, ownNamedFinding } from './needed-names';
import { hostnameProblem } from './node-mismatches';

const restart = remedy`when the whole group may restart, ${{ restart: 'xcat-vip' }}`;
const disableNameserver: Remedy = [
  'when the whole group may restart, turn the parameter set_nameserver off',
  { setParameter: { resource: 'xcat-vip', name: 'set_nameserver', value: 'false' } },
  { restart: 'xcat-vip' },
];

/** Host names, and how they are resolved. */
export const nameChecks: readonly Check[] = [
  takeoverCheck(
    'names-resolution',
    'the virtual name resolves to the virtual address, and the resolver is configured',
    (facts) => {
      const { ip, hostname, setNameserver } = settingsOrSkip(facts);
      const { hosts, lost, misread } = valueOrSkip(facts.names);
      const name = hostname ?? namesOfAddress(hosts, ip)[0];
      if (name === undefined) {
        return problem(`/etc/hosts has no name for ${ip}, and hostname is not set`, 'add the entry on both nodes');
      }
      const wrong = hostnameProblem(name, ip, valueIfKnown(facts.cluster)?.clusterNodes ?? [], hosts);
      if (wrong) return wrong;
      if (misread !== undefined) {
        return warning(`/etc/hosts ${misread}, so the resolver misses entries`, 'save it as plain text with LF');
      }
      if (lost.length > 0) {
        skipIfPassive(facts);
        const advice = valueIfKnown(facts.resolverObstacle) ? 'see names-resolver' : restart;
        return warning(lost.join('; '), advice);
      }
      const resolving = valueOrSkip(facts.resolving);
      const unresolved = resolving && resolvingFinding(ip, setNameserver, resolving);
      if (unresolved) return unresolved;
      const isThere = addressesOfName(hosts, name).some((address) => sameIp(address, ip));
      if (isThere || facts.role === 'active') return ok(`${ip} ${name}`);
      return warning(`/etc/hosts has no ${name}`, `add this line on both nodes: ${ip} ${name}`);
    },
    { notReadyIf: ['problem'] },
  ),
  check('hostname', 'the active node has the virtual host name, and no other node has', (facts) => {
    const { hostname: virtual, setHostname } = settingsOrSkip(facts);
    const { hostname, isFixed } = valueOrSkip(facts.names);
    if (!setHostname || virtual === undefined) throw new NotApplicable('the host name is not managed');
    if (isFixed) throw new NotApplicable('the host name stays, since DRBD or LVM needs it');
    const hasVirtualName = firstLabel(hostname) === firstLabel(virtual);
    if (hasVirtualName === (facts.role === 'active')) return ok(hostname);
    const rename = onlyInRole(facts.role, `hostname ${hasVirtualName ? '"$(cat /etc/hostname)"' : virtual}`);
    return hasVirtualName
      ? warning(`this node is passive but has the virtual host name, ${hostname}`, rename)
      : warning(`the host name is ${hostname}, expected ${virtual}`, remedy`${rename}; find out who changed it`);
  }),
  check('names-resolver', 'the virtual address can be the first name server', (facts) => {
    const { ip, setNameserver } = settingsOrSkip(facts);
    if (!setNameserver) throw new NotApplicable('set_nameserver is false');
    if (valueIfKnown(facts.externalDns))
      return warning(`site.externaldns is set, so the cluster runs no name server at ${ip}`, disableNameserver);
    return resolverFinding(ip, valueOrSkip(facts.resolverObstacle)) ?? ok('no other program overwrites it');
  }),
  check('names-conflicts', 'a move changes no address in /etc/hosts', (facts) => {
    const isActive = isNodeActive(facts);
    const conflicts = valueOrSkip(facts.hostsConflicts);
    return conflicts.length > 0 ? conflictFinding(conflicts, isActive) : ok('no conflict is known');
  }),
  takeoverCheck(
    'names-takeover',
    'fencing, the quorum and the mount need no name from the management node',
    (facts) => {
      const findings = dependentNameFindings(
        valueOrSkip(facts.dependentNames),
        clusterOrSkip(facts),
        facts.corosync ?? '',
      );
      return mergeFindings(ok('they use addresses, or names that this host resolves by itself'), ...findings);
    },
    { notReadyIf: ['problem'] },
  ),
  check('names-server', 'this host has a name server while it is passive', (facts) => {
    settingsOrSkip(facts);
    const resolver = valueOrSkip(facts.resolver);
    if (resolver.servers.length === 0) throw new NotApplicable('it has no name server of its own');
    return ownNamedFinding(resolver) ?? ok(listText(resolver.servers));
  }),
];

function conflictFinding(conflicts: readonly HostsConflict[], isActive: boolean): Finding {
  const items = conflicts.map(({ name, own, saved }) =>
    isActive
      ? `${name} is ${own} here, but was ${saved} before this node became active`
      : `${name} is ${own} here, but ${saved} on the management node`,
  );
  const advice = isActive
    ? 'if the address here is wrong, correct it and update DNS; otherwise correct the other node, and this warning ends with the next move'
    : 'correct the line on the node where it is wrong';
  return warning(itemList('/etc/hosts has conflicting addresses', items), advice);
}

function resolvingFinding(ip: string, setNameserver: boolean, facts: DnsQueryFacts): Finding | undefined {
  const { domain, loops, reachesNamed } = facts;
  if (loops.length > 0) {
    return warning(
      `named forwards to ${listText(loops)}, which leads back to named, so queries for outside names can time out`,
      dnsLoopRemedy,
    );
  }
  if (reachesNamed || !setNameserver) return undefined;
  return warning(
    `this host does not get its answers for ${domain} from ${ip}`,
    'look for "options rotate" in /etc/resolv.conf',
  );
}

/** How to give each program that writes resolv.conf a first name server. */
const keeperAdvice: Readonly<Record<string, (ip: string) => Remedy>> = {
  NetworkManager: () =>
    remedy`replace the link with a file: ${onlyIf('[ -L /etc/resolv.conf ]', 'cp --remove-destination /run/NetworkManager/resolv.conf /etc/resolv.conf', 'it is no link')}`,
  resolvconf: (ip) =>
    `add "nameserver ${ip}" to /etc/resolvconf/resolv.conf.d/head (openresolv: name_servers=${ip} in /etc/resolvconf.conf) and run resolvconf -u`,
  netconfig: (ip) =>
    `put ${ip} first in NETCONFIG_DNS_STATIC_SERVERS in /etc/sysconfig/network/config and run netconfig update -f`,
  dhclient: (ip) => `add "prepend domain-name-servers ${ip};" to dhclient.conf`,
  dhcpcd: (ip) => `add "nameserver ${ip}" to /etc/resolv.conf.head`,
};

export function resolverFinding(ip: string, obstacle: ResolvConfConflict | undefined): Finding | undefined {
  if (!obstacle) return undefined;
  if ('override' in obstacle) {
    return warning(
      `${obstacle.override} sets rc-manager, so NetworkManager overwrites /etc/resolv.conf while this node is active`,
      remedy`remove that line, then run ${{ command: 'nmcli general reload conf' }}`,
    );
  }
  const advice = keeperAdvice[obstacle.keeper]?.(ip) ?? `make it list ${ip} first`;
  return warning(
    `/etc/resolv.conf is managed by ${obstacle.keeper} and does not begin with nameserver ${ip}, so xcat-vip is degraded on this node`,
    remedy`${advice}; or ${disableNameserver}`,
  );
}
