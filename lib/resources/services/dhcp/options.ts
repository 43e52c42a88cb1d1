import type { Edit } from '../../../host/files/config-tokens';
import type { Network } from '../../../host/network/ip-address';
import type { ServerReplacements } from '../../../xcat/references/replace-servers';
import { replacementAddress } from '../data/settings';

// Where the options of DHCP name a server. ISC dhcpd and Kea use the same names.

export const serverIdOption = 'dhcp-server-identifier';

/** The options whose value is a server or a list of servers, by code. */
const serverOptions: Readonly<Record<string, string>> = {
  3: 'routers',
  4: 'time-servers',
  6: 'domain-name-servers',
  7: 'log-servers',
  9: 'lpr-servers',
  16: 'swap-server',
  41: 'nis-servers',
  42: 'ntp-servers',
  44: 'netbios-name-servers',
  45: 'netbios-dd-server',
  48: 'font-servers',
  54: serverIdOption,
  65: 'nisplus-servers',
  66: 'tftp-server-name',
  69: 'smtp-server',
  70: 'pop-server',
  72: 'www-server',
  150: 'tftp-server-address',
};
export const serverOptionNames: ReadonlySet<string> = new Set(Object.values(serverOptions));
export const optionNames: typeof serverOptions = { ...serverOptions, 12: 'host-name', 17: 'root-path' };

/** Not https: the host's certificate would not match the new address. JSON may escape the slashes. */
const urlHost = /(\b(?:http|t?ftp|nfs):(?:\\?\/){2}(?:[^\s/@]+@)?)([\w.-]+)/gi;
/** HOST:/PATH, nfs:HOST:/PATH or iscsi:HOST:... */
const rootHost = /^((?:nfs4?:|iscsi:(?:[^\s@]+@)?)?)([\w.-]+)(?=:)/i;

/** Replaces the server of URLs and root paths in the text of the setting `name`. */
export function replaceUrlServers(name: string, text: string, hosts: ServerReplacements): string {
  const replace = (_all: string, before: string, host: string) => before + (replacementAddress(host, hosts) ?? host);
  return (name.endsWith('root-path') ? text.replace(rootHost, replace) : text).replace(urlHost, replace);
}

/** Replaces hosts in a list of servers. An entry becomes undefined if the replacement would make it a duplicate. */
export function replacedServers(servers: readonly string[], hosts: ServerReplacements): (string | undefined)[] {
  const successors = servers.map((server) => replacementAddress(server, hosts));
  const replaced = servers.map((server, at) => successors[at] ?? server);
  return replaced.map((server, at) =>
    successors.includes(server) && replaced.indexOf(server) < at ? undefined : server,
  );
}

/** Like replacedServers, for a text with commas. */
export function replaceListedServers(text: string, hosts: ServerReplacements): string {
  const entries = text.split(',');
  const servers = replacedServers(
    entries.map((entry) => entry.trim()),
    hosts,
  );
  return entries
    .flatMap((entry, at) => {
      const server = servers[at];
      return server === undefined ? [] : entry.replace(entry.trim(), () => server);
    })
    .join(',');
}

/** Returns the server identifier for a subnet, if it needs one. */
export type ServerIdLookup = (subnet: Network) => string | undefined;

/** A subnet that lacks its server identifier, with the edit that adds it, if there is a place for it. */
export interface MissingServerId {
  readonly subnet: Network;
  readonly edit: Edit | undefined;
}
