import { remedy } from '../../cluster/remedy';
import { addressesOfName, namesOfAddress } from '../../host/names/name-service';
import { sameIp } from '../../host/network/ip-address';
import { NotApplicable, valueIfKnown, valueOrSkip } from '../fact';
import { loopAdvice, type ResolvingFacts } from '../facts/resolving';
import { type Finding, listText, ok, problem, warning } from '../finding';
import { type Check, check, requireActive, settingsOrSkip } from '../site';
import { hostnameProblem } from './agreement';

const restart = remedy`when the whole group may restart, ${{ restart: 'xcat-vip' }}`;

/** Host names, and how they are resolved. */
export const nameChecks: readonly Check[] = [
  check(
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
        requireActive(facts);
        const advice = valueIfKnown(facts.resolverObstacle) ? 'see names-resolver' : restart;
        return warning(lost.join('; '), advice);
      }
      if ('why' in facts.resolving && facts.resolving.failure?.id === 'timeout') throw facts.resolving.failure;
      const resolving = valueIfKnown(facts.resolving);
      const unresolved = resolving && resolvingFinding(ip, setNameserver, resolving);
      if (unresolved) return unresolved;
      const isThere = addressesOfName(hosts, name).some((address) => sameIp(address, ip));
      if (isThere || facts.role === 'active') return ok(`${ip} ${name}`);
      return warning(`/etc/hosts has no ${name}`, `add it, on both nodes alike: ${ip} ${name}`);
    },
  ),
  check('hostname', 'the active node has the virtual host name, the passive node its own', (facts) => {
    const { hostname: virtual, setHostname } = settingsOrSkip(facts);
    const { hostname, isFixed } = valueOrSkip(facts.names);
    if (!setHostname || virtual === undefined) throw new NotApplicable('the host name is not managed');
    if (isFixed) throw new NotApplicable('the host name stays, since DRBD or LVM needs it');
    const hasVirtualName = hostname.toLowerCase().split('.')[0] === virtual.toLowerCase().split('.')[0];
    if (hasVirtualName === (facts.role === 'active')) return ok(hostname);
    return hasVirtualName
      ? warning(
          `this node is not the management node and has its host name, ${hostname}`,
          `hostname "$(cat /etc/hostname)"`,
        )
      : warning(`the host name is ${hostname}, expected ${virtual}`, `hostname ${virtual}; find out who changed it`);
  }),
];

function resolvingFinding(ip: string, setNameserver: boolean, facts: ResolvingFacts): Finding | undefined {
  const { domain, loops, reachesNamed, isGivenToResolved } = facts;
  if (loops.length > 0) {
    return warning(
      `named forwards to ${listText(loops)}, which leads back to named, so queries for outside names can time out`,
      isGivenToResolved ? restart : loopAdvice,
    );
  }
  if (reachesNamed || !setNameserver) return undefined;
  return warning(
    `this host does not get its answers for ${domain} from ${ip}`,
    isGivenToResolved ? restart : 'look for "options rotate" in /etc/resolv.conf',
  );
}
