import { errorText, Failure, tryCall } from '../../ocf/failure';
import { encodingProblem, lineWords, textLines } from '../files/text-file';
import { ipFamily, sameIp } from '../network/ip-address';
import { hostsFile, namesInLine, parseHosts, readHosts, withoutDomain } from './hosts-file';
import {
  parseNameservers,
  replaceResolvedLink,
  resolvConfManager,
  resolvedUnit,
  resolvFile,
  restoreResolvedLink,
} from './resolver';
import { editLatin1, linesInBlock, prependBlock, readLatin1, replaceWithBlock, revertBlock } from './text-block';

/**
 * An edit of a name service file that makes this node resolve names as the management node, and that can be detected and undone. The edits
 * for all addresses of a node share one block.
 */
export interface NameSetting {
  /** The file. */
  readonly where: string;
  readonly what: string;
  /** The program that manages the file and would overwrite the edit. If there is one, the file is not edited. */
  readonly keeper?: string | undefined;
  /** `earlier` are the lines that the block had. One that makes the setting is kept as it is, because the site may have added to it. */
  readonly edited: (text: string | undefined, earlier?: readonly string[]) => string;
  readonly present: (text: string) => boolean;
}

const owner = 'xcat-vip';
const nsswitchFile = '/etc/nsswitch.conf';

/** Returns the name resolution settings for an address, in the order in which they are applied. Throws system errors. */
export function nameSettings(ip: string, hostname: string | undefined, setNameserver: boolean): NameSetting[] {
  const hosts = hostname === undefined ? [] : [hostsSetting(ip, hostname)];
  if (!setNameserver) return hosts;
  const keeper = resolvConfManager();
  const first = resolvSetting(ip);
  const server = keeper === resolvedUnit ? first : { ...first, keeper };
  return [...hosts, server, nsswitchSetting()];
}

/** The address's entry in /etc/hosts. It goes at the top, because the first matching entry wins. */
export function hostsSetting(ip: string, hostname: string, path = hostsFile): NameSetting {
  const present = (text: string) => namesAddress(text, ip, hostname);
  return {
    where: path,
    what: `the entry of ${hostname}`,
    edited: addingLine(hostsEntry(ip, hostname), present),
    present,
  };
}

/** The line of /etc/hosts for an address. */
export function hostsEntry(ip: string, hostname: string): string {
  const short = withoutDomain(hostname);
  return short === hostname ? `${ip} ${hostname}` : `${ip} ${hostname} ${short}`;
}

/** Makes the address the first name server. Only other virtual addresses may precede it. */
export function resolvSetting(ip: string, path = resolvFile): NameSetting {
  const line = `nameserver ${ip}`;
  const present = (text: string) => {
    const servers = parseNameservers(text);
    const at = servers.findIndex((server) => sameIp(server, ip));
    const ours = parseNameservers(linesInBlock(text, owner).join('\n'));
    return at >= 0 && servers.slice(0, at).every((server) => ours.includes(server));
  };
  return { where: path, what: line, edited: addingLine(line, present), present };
}

/** Host names are looked up in files before DNS, and not through systemd-resolved, which does not know the virtual address. */
export function nsswitchSetting(): NameSetting {
  const edited = (text: string | undefined) => {
    if (text !== undefined && filesComeFirst(text)) return text;
    const own = text?.split('\n').findLast((line) => hostsLine.test(line)) ?? '';
    return replaceWithBlock(text, owner, hostsLine, withFilesBeforeDns(own));
  };
  return { where: nsswitchFile, what: 'hosts: files dns', edited, present: filesComeFirst };
}

/** The edit that adds a line to the block, unless the setting is present. */
function addingLine(line: string, present: NameSetting['present']): NameSetting['edited'] {
  return (text, earlier = []) => {
    if (text !== undefined && present(text)) return text;
    return prependBlock(text, owner, [...linesInBlock(text ?? '', owner), earlier.find(present) ?? line]);
  };
}

/** Whether a setting is in place; one that cannot be read is not. */
export function isApplied(setting: NameSetting): boolean {
  const text = tryCall(() => readLatin1(setting.where));
  return text !== undefined && setting.present(text);
}

/** Describes a missing setting. */
export function missingSettingText({ where, what, keeper }: NameSetting): string {
  if (keeper === undefined) {
    const form = encodingProblem(tryCall(() => readLatin1(where)) ?? '');
    return `${where} has lost ${what}${form === undefined ? '' : `; the file ${form}`}`;
  }
  return `${where}, managed by ${keeper}, must begin with ${what}; or set set_nameserver=false`;
}

/**
 * Applies the missing settings, and keeps those of this node's other addresses (`others`). Returns what was done and what failed. Never
 * throws.
 */
export async function applyNameSettings(
  settings: readonly NameSetting[],
  others: readonly NameSetting[],
): Promise<{ done: string[]; left: string[] }> {
  const done: string[] = [];
  const left: string[] = [];
  for (const setting of settings) {
    const { where, what, keeper } = setting;
    const isThere = isApplied(setting);
    if (keeper !== undefined) {
      if (!isThere) left.push(missingSettingText(setting));
      continue;
    }
    // Files are edited even if the setting is present, because a crash may have left the lines of another address in them.
    const problem = await applySetting(setting, others).catch(errorText);
    if (problem !== undefined) left.push(`${where} was not given ${what}: ${problem}`);
    else if (!isThere) done.push(`${where}: ${what}`);
  }
  return { done, left };
}

/** Applies an edit and keeps `others` in place. Throws system errors. */
export async function applySetting(edit: NameSetting, others: readonly NameSetting[] = []): Promise<void> {
  await applyOnly([...others, edit], edit.where);
}

/** Applies exactly these edits to a file and undoes all others. A file that we created is deleted with its last edit. */
async function applyOnly(settings: readonly NameSetting[], path: string): Promise<void> {
  const edits = settings.filter(({ where, keeper }) => where === path && keeper === undefined);
  if (path === resolvFile) await (edits.length > 0 ? replaceResolvedLink : restoreResolvedLink)();
  await editLatin1(path, (text) => {
    const earlier = linesInBlock(text ?? '', owner);
    return edits.reduce((made, edit) => edit.edited(made, earlier), revertBlock(text, owner));
  });
}

/** The text of a name service file without the edits. */
export function withoutNameEdits(text: string): string {
  return revertBlock(text, owner) ?? '';
}

/** Undoes all edits except `kept`, whichever resource made them. @throws Error that names the files that could not be changed. */
export async function undoNameEdits(kept: readonly NameSetting[] = []): Promise<void> {
  const problems: string[] = [];
  for (const path of [nsswitchFile, resolvFile, hostsFile]) {
    await applyOnly(kept, path).catch((error: unknown) => problems.push(`${path}: ${errorText(error)}`));
  }
  if (problems.length > 0) throw new Error(problems.join('; '));
}

/** The host name of an address: the given one, else the first in /etc/hosts, in its short form. @throws Failure `no-hostname` (2). */
export function requireHostname(ip: string, given: string | undefined): string {
  const name = given ?? shortNameOfAddress(ip);
  if (name) return name;
  const advice = 'add it there, set the parameter hostname, or set set_hostname=false';
  throw new Failure('no-hostname', `/etc/hosts has no name for ${ip}; ${advice}`);
}

/** The first name that /etc/hosts gives an address, in its short form. */
export function shortNameOfAddress(ip: string, hosts = readHosts()): string | undefined {
  return namesOfAddress(hosts, ip).map(withoutDomain)[0];
}

/** The names that a hosts file gives an address, in its order. */
export function namesOfAddress(text: string, ip: string): string[] {
  return parseHosts(textLines(text)).flatMap(({ address, names }) => (sameIp(address, ip) ? names : []));
}

/** The addresses that a hosts file gives a name, in its order. */
export function addressesOfName(text: string, name: string): string[] {
  return addressesInLines(textLines(text), name);
}

/** Returns another address of the same family that a hosts file gives the name. The resolver would return it too. */
export function conflictingAddress(text: string, name: string, ip: string): string | undefined {
  return addressesOfName(text, name).find((address) => ipFamily(address) === ipFamily(ip) && !sameIp(address, ip));
}

/** Whether the address is the first of its family that glibc finds for the name. For glibc only LF ends a line. */
function namesAddress(text: string, ip: string, hostname: string): boolean {
  const first = addressesInLines(text.split('\n'), hostname).find((address) => ipFamily(address) === ipFamily(ip));
  return first !== undefined && sameIp(first, ip);
}

/** Parses only the lines that contain the name, because every monitor calls this on a file that lists all nodes. */
function addressesInLines(lines: readonly string[], hostname: string): string[] {
  const name = hostname.toLowerCase();
  const naming = lines.filter((line) => line.toLowerCase().includes(name) && namesInLine(line).includes(name));
  return parseHosts(naming).map(({ address }) => address);
}

/** Describes an encoding or line end of /etc/hosts that makes glibc miss entries. CRLF is harmless there. Throws system errors. */
export function hostsEncodingProblem(): string | undefined {
  const text = (readLatin1(hostsFile) ?? '').replace(/\r+(\n|$)/g, '\n');
  // A BOM hides the entry on its line, even below one of our blocks.
  const [hiddenEntry] = /^\xEF\xBB\xBF[ \t]*[^\s#]/m.exec(text) ?? [];
  return encodingProblem(hiddenEntry ?? text.replace(/^\xEF\xBB\xBF/, ''));
}

/** The line of nsswitch.conf for host names, as glibc finds it: in lower case, indented or not, with or without the colon. */
const hostsLine = /^[ \t]*hosts(?=[\s:]|$)/;

/** The sources whose order matters to the management node. */
const orderedSources = ['files', 'dns', 'resolve'];

/**
 * Whether host names are looked up in files first, and then not in systemd-resolved. If there are several lines, all must say so: which
 * one counts depends on the version of glibc.
 */
function filesComeFirst(text: string): boolean {
  const lines = text.split('\n').filter((line) => hostsLine.test(line));
  return lines.length > 0 && lines.map(sourcesIn).every(([first, second]) => first === 'files' && second !== 'resolve');
}

/**
 * Returns the line for host names with files before dns, which takes the place of resolve. The other sources stay in their order. An action
 * such as [NOTFOUND=return] stays with its source unless that moves, because it would then cut off other sources than before.
 */
function withFilesBeforeDns(line: string): string {
  const listed = line.replace(hostsLine, '').replace(/[#\r].*/s, '');
  const sources = [...listed.matchAll(/([^\s:[\]]+)(?:\s*\[.*?\])*/g)].map(([text, name = '']) => ({ name, text }));
  const resolver = sources.find(({ name }) => name === 'dns' || name === 'resolve');
  const position = resolver ? sources.indexOf(resolver) : sources.length;
  const earlier = sources.slice(0, position);
  const later = sources.slice(position).filter(({ name }) => !orderedSources.includes(name));
  return [
    'hosts:',
    ...(earlier.some(({ name }) => name === 'files') ? [] : ['files']),
    ...earlier.map(({ text }) => text),
    resolver?.name === 'dns' ? resolver.text : 'dns',
    ...later.map(({ text }) => text),
  ].join(' ');
}

function sourcesIn(line: string): string[] {
  return lineWords(line.replace(/:|\[.*?\]/g, ' ')).filter((word) => orderedSources.includes(word));
}
