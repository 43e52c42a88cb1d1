import { digest, type Entry, type HostAccounts, rootPassword } from './entries';

/** The texts of the files in /etc, with one character for each byte. */
export interface AccountFiles {
  readonly passwd: string;
  readonly shadow: string;
  readonly group: string;
  readonly gshadow: string | undefined;
  readonly subuid: string | undefined;
  readonly subgid: string | undefined;
  readonly loginDefs: string;
}

type FileName = 'passwd' | 'shadow' | 'group' | 'gshadow';
type Fields = readonly string[];
/** By name, the fields of its lines. As for the C library, the first one counts. */
type Rows = Map<string, [Fields, ...Fields[]]>;

interface ParsedFile {
  readonly rows: Rows;
  /** The names on the lines that cannot be read. shadow-utils skips such a line too, and keeps it. */
  readonly damaged: string[];
}

/** The numbers of fields that shadow-utils accepts. The first is that of a whole line. */
const fieldCounts = { passwd: [7], shadow: [9, 8, 5], group: [4, 3], gshadow: [4] } as const;
/** Empty lines, comments, and references to NIS. */
const noAccount = /^\s*($|[#+-])/;

/**
 * The ids above those of login.defs that are not ordinary: systemd's ranges for homed, containers and greeters, its dynamic users, among
 * which Debian has some daemons, and `nobody` in 16 and 32 bits. systemd's large range for containers never appears in the files, but the
 * ids of many sites' people lie in it.
 */
const reservedIds = [
  [60_001, 60_705],
  [61_184, 65_535],
  [4_294_967_294, 4_294_967_295],
] as const;
const nobodyId = 65_534;

/** @throws Error if root has no line. */
export function parseFile(files: AccountFiles, file: FileName): ParsedFile {
  const rows: Rows = new Map();
  const damaged: string[] = [];
  const counts: readonly number[] = fieldCounts[file];
  const [whole] = fieldCounts[file];
  const lines = files[file]?.split('\n') ?? [];
  for (const [index, line] of lines.entries()) {
    if (noAccount.test(line)) continue;
    const fields = line.split(':');
    const [name = '', , id = ''] = fields;
    // A short line without a line end was cut off.
    const isComplete = fields.length === whole || (counts.includes(fields.length) && index < lines.length - 1);
    if (!isComplete || (!file.endsWith('shadow') && !/^\d+$/.test(id))) {
      damaged.push(name);
      continue;
    }
    while (fields.length < whole) fields.push('');
    if (!rows.get(name)?.push(fields)) rows.set(name, [fields]);
  }
  if (!rows.has('root') && file !== 'gshadow') throw new Error(`/etc/${file} is damaged: it has no line for root`);
  return { rows, damaged };
}

/** A group continues on further lines with its name and GID. */
export function linesOfGroup(lines: readonly Fields[]): Fields[] {
  return lines.filter((fields) => fields[2] === lines[0]?.[2]);
}

export function namesIn(list = ''): string[] {
  return list === '' ? [] : list.split(',').filter(Boolean);
}

/** An empty password lets anyone in, so it moves as one that lets nobody in. */
export function unlessEmpty(hash: string | undefined): string {
  return hash || '!';
}

/** Returns a function that says whether an id is not that of an ordinary account. */
function systemIdTest(loginDefs: string, kind: 'UID' | 'GID'): (id: string) => true | undefined {
  const setting = (name: string, fallback: number) => {
    const value = [...loginDefs.matchAll(new RegExp(`^[ \\t]*${name}[ \\t]+"?(\\d\\w*)`, 'gm'))].at(-1)?.[1];
    return Number(value?.replace(/^0(?=\d)/, '0o')) || fallback;
  };
  const min = setting(`${kind}_MIN`, 1000);
  const max = setting(`${kind}_MAX`, 60_000);
  const isReserved = (id: number) => id > max && reservedIds.some(([first, last]) => id >= first && id <= last);
  return (id) => Number(id) < min || Number(id) === nobodyId || isReserved(Number(id)) || undefined;
}

/** By the name or UID of their owner, the ranges as `START:COUNT`. */
function subIdRanges(text: string): Map<string, string[]> {
  const ranges = new Map<string, string[]>();
  for (const [, owner = '', range = ''] of text.matchAll(/^([^:\n]+):(\d+:\d+)$/gm))
    if (!ranges.get(owner)?.push(range)) ranges.set(owner, [range]);
  return ranges;
}

/** Returns a function that gives the `subIds` of a user. */
function subIdReader({ subuid, subgid }: AccountFiles): (name: string, id: string) => string | undefined {
  if (subuid === undefined || subgid === undefined) return () => undefined;
  const both = [subIdRanges(subuid), subIdRanges(subgid)];
  return (name, id) => both.map((ranges) => [ranges.get(name) ?? [], ranges.get(id) ?? []].flat().join()).join('/');
}

/** A file that was cut short may end in a line that looks whole. Only its shadow file tells that something is missing. */
function dropCutOffLines(files: AccountFiles, { passwd, shadow, group, gshadow }: Record<FileName, ParsedFile>): void {
  const unendedName = (text: string) => text.slice(text.lastIndexOf('\n') + 1).split(':')[0] ?? '';
  const user = unendedName(files.passwd);
  if (user !== '' && user !== 'root' && [...shadow.rows.keys()].some((name) => !passwd.rows.has(name))) {
    passwd.rows.delete(user);
    passwd.damaged.push(user);
  }
  const name = unendedName(files.group);
  const members = new Set(group.rows.get(name)?.flatMap((fields) => namesIn(fields[3])));
  if (namesIn(gshadow.rows.get(name)?.[0][3]).some((member) => !members.has(member))) group.rows.delete(name);
}

function remnantsOf(kind: string, { rows, damaged }: ParsedFile, shadow: ParsedFile): string[] {
  return [...shadow.rows.keys(), ...damaged].filter((name) => !rows.has(name)).map((name) => `${kind}:${name}`);
}

function groupEntries(files: AccountFiles, group: Rows, gshadow: Rows): Entry[] {
  const isSystemGid = systemIdTest(files.loginDefs, 'GID');
  const entries: Entry[] = [];
  for (const [name, lines] of group) {
    const [[, password, id = '']] = lines;
    const secret = gshadow.get(name)?.[0];
    const content = secret?.[1] ?? (password === 'x' ? '!' : password);
    const isPartial = files.gshadow !== undefined && !secret ? true : undefined;
    entries.push({ name: `group:${name}`, id, content, isSystem: isSystemGid(id), isPartial });
    const members = new Set(linesOfGroup(lines).flatMap((fields) => namesIn(fields[3])));
    for (const user of members) entries.push({ name: `member:${name}:${user}` });
    for (const user of namesIn(secret?.[2])) entries.push({ name: `admin:${name}:${user}` });
  }
  return entries;
}

function userEntries(files: AccountFiles, passwd: Rows, shadow: Rows, group: Rows): Entry[] {
  const isSystemUid = systemIdTest(files.loginDefs, 'UID');
  const subIdsOf = subIdReader(files);
  const groupNames = new Map<string | undefined, string>();
  for (const [name, [fields]] of group) if (!groupNames.has(fields[2])) groupNames.set(fields[2], name);
  return [...passwd.values()].map(([[name = '', password, id = '', gid, comment, home, shell]]) => {
    const secret = shadow.get(name)?.[0];
    const ofShadow = secret && [unlessEmpty(secret[1]), ...secret.slice(2)].join(':');
    return {
      name: `user:${name}`,
      id,
      content: [unlessEmpty(password), comment, home, shell, ofShadow].join(':'),
      group: groupNames.get(gid) ?? gid,
      subIds: subIdsOf(name, id),
      isSystem: isSystemUid(id),
      isPartial: secret ? undefined : true,
    };
  });
}

/** @throws Error if a file has no line for root. */
export function parseAccounts(files: AccountFiles): HostAccounts {
  const passwd = parseFile(files, 'passwd');
  const shadow = parseFile(files, 'shadow');
  const group = parseFile(files, 'group');
  const gshadow = parseFile(files, 'gshadow');
  dropCutOffLines(files, { passwd, shadow, group, gshadow });
  const root = shadow.rows.get('root')?.[0] ?? [];
  return {
    entries: groupEntries(files, group.rows, gshadow.rows).concat(
      userEntries(files, passwd.rows, shadow.rows, group.rows),
      { name: rootPassword, id: digest(root[1] ?? ''), content: root.slice(1).join(':') },
    ),
    hasGshadow: files.gshadow !== undefined,
    remnants: new Set([...remnantsOf('user', passwd, shadow), ...remnantsOf('group', group, gshadow)]),
  };
}
