import { lineWords, readTextFile } from '../files/text-file';

/** The local table of host names (hosts(5)). Letter case does not count in a name. */
export const hostsFile = '/etc/hosts';

/** A line of /etc/hosts that names an address. */
export interface HostsLine {
  readonly address: string;
  readonly names: readonly string[];
}

/** The text of /etc/hosts, for looking names up; empty when the file is missing. Throws other system errors. */
export function readHosts(): string {
  return readTextFile(hostsFile) ?? '';
}

/** Parses a line of /etc/hosts. Returns undefined for a comment, an empty line or an incomplete entry. */
export function parseHostsLine(line: string): HostsLine | undefined {
  const [address = '', ...names] = lineWords(line);
  return /^[\da-f.:]+(%.+)?$/i.test(address) && names.length > 0 ? { address, names } : undefined;
}

export function parseHosts(lines: readonly string[]): HostsLine[] {
  return lines.flatMap((line) => parseHostsLine(line) ?? []);
}

/** The names in a line of /etc/hosts, in lower case. */
export function namesInLine(line: string): string[] {
  return parseHostsLine(line.toLowerCase())?.names.slice() ?? [];
}

/** makedns skips a whole line if one of its names has any other character, such as an underscore. The resolver accepts it. */
export function isAcceptedByMakedns(name: string): boolean {
  return /^[a-z0-9-][a-z0-9.-]*$/i.test(name);
}

type Host = { readonly ip: string; readonly hostname: string };

/** Gives the entries of a host another address and name. Its aliases, domains and comments stay. */
export function renameHost(text: string, from: Host, to: Host): string {
  const oldName = withoutDomain(from.hostname);
  const newName = withoutDomain(to.hostname);
  const renamed = (word: string) => {
    if (word === from.ip) return to.ip;
    if (word.toLowerCase() === from.hostname.toLowerCase()) return to.hostname;
    return firstLabel(word) === firstLabel(oldName) ? newName + word.slice(oldName.length) : word;
  };
  return text.replace(/^[^#\n]+/gm, (entry) =>
    parseHostsLine(entry)?.address === from.ip ? entry.replace(/\S+/g, renamed) : entry,
  );
}

/** A host name up to its first dot, as it is spelt. */
export function withoutDomain(name: string): string {
  return name.split('.')[0] ?? name;
}

/** The same in lower case, for comparing names in DNS. */
export function firstLabel(name: string): string {
  return withoutDomain(name).toLowerCase();
}

/** A host name as it is given, without its domain, and in the site's domain, all in lower case. */
export function spellingsOf(name: string, domain: string | undefined): string[] {
  const short = withoutDomain(name);
  return [name, short, ...(domain ? [`${short}.${domain}`] : [])].map((spelling) => spelling.toLowerCase());
}

/** A host name in lower case and without its domain. An address stays whole. */
export function shortName(name: string): string {
  return /^[\d.]+$/.test(name) ? name : name.toLowerCase().replace(/\.[\w.-]*$/, '');
}
