import { parseStatements } from '../../../host/files/config-statements';
import { tokenize } from '../../../host/files/config-tokens';
import { parseShellVariables } from '../../../host/files/shell-variables';
import { splitAlias } from '../../../host/network/interfaces';
import { sameNetwork } from '../../../host/network/ip-address';
import type { Interfaces } from './interface-names';
import { iscSubnet } from './isc-conf';

const settingsFiles = ['/etc/default/isc-dhcp-server', '/etc/sysconfig/dhcpd'];
const listVariables = ['INTERFACESv4', 'INTERFACES', 'DHCPDARGS', 'DHCPD_INTERFACE'];

/**
 * Returns why ISC dhcpd has no interface to listen on with these files, if so. Its checker does not look at interfaces, and the server
 * says it only to syslog, which may bypass the journal.
 */
export function unusableInterfaces(files: Readonly<Record<string, string>>, node: Interfaces): string | undefined {
  const settings = parseShellVariables(settingsFiles.map((path) => files[path] ?? '').join('\n'));
  const list = listVariables.map((name) => settings.get(name)).find(Boolean) ?? '';
  const listed = (list.match(/(?<!\S)[a-z]\S*/g) ?? []).map((name) => splitAlias(name).nic);
  const statements = Object.entries(files).flatMap(([path, text]) =>
    settingsFiles.includes(path) ? [] : [...parseStatements(tokenize(text))],
  );
  const subnets = statements.flatMap((statement) => iscSubnet(statement) ?? []);
  const isUsable = node.addresses
    .filter(({ nic }) => listed.length === 0 || listed.includes(nic))
    .some(({ ip }) => subnets.some((subnet) => sameNetwork(ip, subnet.ip, subnet.prefix)));
  if (isUsable) return undefined;
  const isMissing = listed.length > 0 && !listed.some((name) => node.names.includes(name));
  const names = listed.join(' or ') || 'any interface';
  return isMissing ? `there is no interface ${names}` : `no subnet is declared for ${names}`;
}
