import { type ConfigFiles, editedFiles } from '../../../host/files/config-files';
import type { Edit, Token } from '../../../host/files/config-tokens';
import { ipAsHex, isIPv4 } from '../../../host/network/ip-address';
import { escapeRegExp } from '../../../host/regexp';
import type { ServerReplacements } from '../../../xcat/references/replace-servers';

// The reader of each format replaces hosts in the settings that it knows. Whatever else names a host is only reported.

export interface ServerSetting {
  /** For the plan: a keyword, or the name of an option. */
  readonly name: string;
  readonly values: readonly Token[];
  readonly edits: readonly Edit[];
}

/** Yields the settings that may name a server. Those that describe a host itself, such as its reservation, are left out. */
export type SettingsReader = (
  files: ConfigFiles,
  hosts: ServerReplacements,
  /** The reader may skip a part of a file for which this is false. */
  isNeeded?: (text: string) => boolean,
) => Iterable<ServerSetting>;

/** The address that replaces a host. A name may be in any letter case, and end in a dot. */
export function replacementAddress(host: string, hosts: ServerReplacements): string | undefined {
  return hosts.get(host.toLowerCase().replace(/\.$/, ''));
}

/** All files, with the hosts replaced. */
export function replaceHosts(files: ConfigFiles, hosts: ServerReplacements, read: SettingsReader): ConfigFiles {
  const isNeeded = (text: string) => mayName(text, hosts);
  function* edits() {
    for (const setting of read(files, hosts, isNeeded)) yield* setting.edits;
  }
  return [...files.values()].some(isNeeded) ? editedFiles(files, edits()) : files;
}

/** Spares a takeover the parsing of texts that have no host in any form that a reader replaces. */
function mayName(text: string, hosts: ServerReplacements): boolean {
  return [...hosts.keys()].some((host) => {
    const encoded = isIPv4(host) ? [hexPattern(host), `"${ipAsHex(host).replace(/../g, '\\x$&')}"`] : [];
    const form = new RegExp([`\\b${escapeRegExp(host)}\\b`, ...encoded].join('|'), 'i');
    return form.test(text);
  });
}

function hexPattern(ip: string): string {
  return ip
    .split('.')
    .map((byte) => `0?${Number(byte).toString(16)}`)
    .join('[: ]');
}

export function replaceHostsInText(text: string, hosts: ServerReplacements, read: SettingsReader): string {
  return replaceHosts(new Map([['', text]]), hosts, read).get('') ?? text;
}

/** The settings that change, by file: "next-server (2), routers". */
export function changedSettings(settings: Iterable<ServerSetting>): Map<string, string> {
  const files = new Map<string, Map<string, number>>();
  for (const { name, edits } of settings) {
    if (!edits[0]) continue;
    const counts = files.get(edits[0].path) ?? new Map<string, number>();
    files.set(edits[0].path, counts.set(name, (counts.get(name) ?? 0) + 1));
  }
  const counted = ([name, count]: [string, number]) => (count > 1 ? `${name} (${count})` : name);
  return new Map([...files].map(([path, counts]) => [path, [...counts].map(counted).join(', ')]));
}

/** The settings that still name a host after their edits, by file: "mn1 in wpad (line 7)". Values are not quoted: they may be secret. */
export function remainingHostMentions(
  files: ConfigFiles,
  hosts: ServerReplacements,
  read: SettingsReader,
): Map<string, string[]> {
  const hostIn = hostFinder(hosts);
  const mentionsByPath = new Map<string, Map<number, string>>();
  for (const { name, values, edits } of read(files, hosts)) {
    const edited = new Map(edits.map(({ end, text }) => [end, text]));
    const host = hostIn(values.map(({ end, text }) => edited.get(end) ?? text).join(' '));
    if (host === undefined || !values[0]) continue;
    const { path, start } = values[0];
    mentionsByPath.set(path, (mentionsByPath.get(path) ?? new Map<number, string>()).set(start, `${host} in ${name}`));
  }
  return new Map(
    [...mentionsByPath].map(([path, mentions]) => [path, appendLineNumbers(files.get(path) ?? '', mentions)]),
  );
}

/** Adds the line to texts, which are given by their position in `content`, in ascending order. */
export function appendLineNumbers(content: string, texts: Iterable<readonly [number, string]>): string[] {
  let line = 1;
  let lineEnd = content.indexOf('\n');
  return [...texts].map(([position, text]) => {
    for (; lineEnd >= 0 && lineEnd < position; line++) lineEnd = content.indexOf('\n', lineEnd + 1);
    return `${text} (line ${line})`;
  });
}

/** Returns a function that finds a host in a value: by name, by address, or by the bytes of its address in decimal or hexadecimal. */
export function hostFinder(hosts: ServerReplacements): (value: string) => string | undefined {
  const encodings = [...hosts.keys()].filter(isIPv4).map((ip) => {
    const decimal = ip.replaceAll('.', '[ ,]+');
    const packed = `(?:0x)?(?:[\\da-f]{2})*${ipAsHex(ip)}[\\da-f]*`;
    return { ip, form: new RegExp(`\\b(?:${decimal}|${hexPattern(ip)}|${packed})\\b`, 'i') };
  });
  return (value) =>
    value
      .toLowerCase()
      .match(/\w[\w-]*(?:\.\w[\w-]*)*/g)
      ?.find((word) => hosts.has(word)) ?? encodings.find(({ form }) => form.test(value))?.ip;
}
