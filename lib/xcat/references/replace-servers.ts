import { isIPv4 } from '../../host/network/ip-address';

/** Addresses and lower-case host names that must not be used as a server, each with the address that replaces it. */
export type ServerReplacements = ReadonlyMap<string, string>;

/** A whole address or host name: 10.0.0.1 is not part of 10.0.0.11, nor mn1 of mn1-bmc. */
const word = /\w(?:[\w-]|\.(?=\w))*/g;

/** What precedes a server: a URL's scheme, rsyslog's @, or the key of a setting such as XCAT=, MASTER=', --server= or <server>. */
const beforeServer =
  /(?::\/\/(?:[^\s/@]+@)?|\s@@?|(?:(?:servers?|master|xcatd?|syslog|loghost|dns\d?)(?:_ip|_hostname)?[=>]|(?:-servers?|\bnameserver|\/hostname string) +)["']?(?:[\w.-]+,)*)$/i;

/** How many characters around a word are examined. */
const contextLength = 200;

/** Replaces servers in a comma-separated list. */
export function replaceServersInList(list: string, exchange: ServerReplacements, keepsDuplicates = false): string {
  const servers = list.split(',').map((server) => server.trim());
  if (!servers.some((server) => exchange.has(server.toLowerCase()))) return list;
  const exchanged = servers.map((server) => exchange.get(server.toLowerCase()) ?? server);
  return (keepsDuplicates ? exchanged : [...new Set(exchanged)]).join(',');
}

/**
 * Replaces servers in free text, such as a kernel command line or a kickstart file. A name may also be a directory or the comment of an
 * ssh key, so it is replaced only where a server is expected. So is an address in a text that describes one of the hosts (`isOfHost`),
 * which keeps its own address.
 */
export function replaceServersInText(text: string, exchange: ServerReplacements, isOfHost = false): string {
  return text.replace(word, (found: string, at: number) => {
    const replacement = exchange.get(found.toLowerCase());
    if (replacement === undefined) return found;
    const before = text.slice(Math.max(0, at - contextLength), at);
    const after = text.slice(at + found.length, at + found.length + contextLength);
    if (beforeServer.test(before.slice(before.lastIndexOf('\n') + 1)) || after.startsWith(':/')) return replacement;
    // "10.0.0.1 mn1" is an entry for /etc/hosts, and stays true.
    const isHostsEntry = exchange.has(/^[ \t]+([a-z][\w.-]*)(?![\w.:-])/i.exec(after)?.[1]?.toLowerCase() ?? '');
    return isIPv4(found) && !isOfHost && !isHostsEntry ? replacement : found;
  });
}

/** For each occurrence of `addresses` in the changed text, in order, returns the word that the original text had there. */
export function originalServers(original: string, exchanged: string, addresses: readonly string[]): string[] {
  const words = exchanged.match(word) ?? [];
  return (original.match(word) ?? []).filter((_found, index) => addresses.includes(words[index] ?? ''));
}

/** Puts the original words back. If the number of addresses differs, the text has been rewritten since, and is returned unchanged. */
export function restoreServers(text: string, originals: readonly string[], addresses: readonly string[]): string {
  let count = 0;
  const restored = text.replace(word, (found) => (addresses.includes(found) ? (originals[count++] ?? found) : found));
  return count === originals.length ? restored : text;
}
