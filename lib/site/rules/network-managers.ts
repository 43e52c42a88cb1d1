import { dirname } from 'node:path';
import { guarded, type Remedy, remedy } from '../../cluster/remedy';
import { shellWord } from '../../host/programs/shell-word';
import { NotApplicable, valueIfKnown, valueOrSkip } from '../fact';
import type { ResolverObstacle } from '../facts/network-managers';
import { type Finding, mergeFindings, ok, warning } from '../finding';
import { check, isActive, settingsOrSkip } from '../site';

// Programs that configure the host's network, and would undo what xcat-vip sets.

export const networkdCheck = check('vip-kept', 'systemd-networkd does not remove the virtual addresses', (facts) => {
  settingsOrSkip(facts);
  const links = valueOrSkip(facts.networkdLinks);
  if (links.length === 0) throw new NotApplicable('systemd-networkd does not manage their interfaces');
  const findings = links.map(({ nic, keeps, dropIn, setting }) => {
    if (keeps) return ok(`${nic} has KeepConfiguration`);
    if (!isActive(facts)) return ok(`xcat-vip sets KeepConfiguration for ${nic} when it starts`);
    const command = `mkdir -p ${shellWord(dirname(dropIn))} && printf '[Network]\\n${setting}\\n' > ${shellWord(dropIn)}`;
    return warning(
      `${nic} has no KeepConfiguration, so a restart of systemd-networkd would restart the management node`,
      remedy`the next start of xcat-vip sets it; to set it now: ${{ command }}`,
    );
  });
  return mergeFindings(...findings);
});

const disableNameserver = remedy`${{ setParameter: { resource: 'xcat-vip', name: 'set_nameserver', value: 'false' } }}, which restarts the group`;

export const resolverCheck = check('names-resolver', 'the virtual address can be the first name server', (facts) => {
  const { ip, setNameserver } = settingsOrSkip(facts);
  if (!setNameserver) throw new NotApplicable('set_nameserver is false');
  if (valueIfKnown(facts.externalDns))
    return warning(`site.externaldns is set, so the cluster runs no name server at ${ip}`, disableNameserver);
  return resolverFinding(ip, valueOrSkip(facts.resolverObstacle)) ?? ok('no other program overwrites it');
});

/** How to give each program that writes resolv.conf a first name server. */
const keeperAdvice: Readonly<Record<string, (ip: string) => Remedy>> = {
  NetworkManager: () =>
    remedy`replace the link with a file: ${guarded('[ -L /etc/resolv.conf ]', 'cp --remove-destination /run/NetworkManager/resolv.conf /etc/resolv.conf', 'it is no link')}`,
  resolvconf: (ip) =>
    `add "nameserver ${ip}" to /etc/resolvconf/resolv.conf.d/head (openresolv: name_servers=${ip} in /etc/resolvconf.conf) and run resolvconf -u`,
  netconfig: (ip) =>
    `put ${ip} first in NETCONFIG_DNS_STATIC_SERVERS in /etc/sysconfig/network/config and run netconfig update -f`,
  dhclient: (ip) => `add "prepend domain-name-servers ${ip};" to dhclient.conf`,
  dhcpcd: (ip) => `add "nameserver ${ip}" to /etc/resolv.conf.head`,
};

export function resolverFinding(ip: string, obstacle: ResolverObstacle | undefined): Finding | undefined {
  if (!obstacle) return undefined;
  if ('override' in obstacle) {
    return warning(
      `${obstacle.override} sets rc-manager, so NetworkManager overwrites /etc/resolv.conf while this node is active`,
      'remove that line, then run nmcli general reload conf',
    );
  }
  const advice = keeperAdvice[obstacle.keeper]?.(ip) ?? `make it list ${ip} first`;
  return warning(
    `/etc/resolv.conf is managed by ${obstacle.keeper} and does not begin with nameserver ${ip}, so xcat-vip is degraded on this node`,
    remedy`${advice}; or ${disableNameserver}`,
  );
}
