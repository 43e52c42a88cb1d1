import { createHash } from 'node:crypto';
import type { Merge } from './decide';
import { type Entry, type HostAccounts, isMembership, rootPassword } from './entries';

/** The texts of the files in /etc, with one character for each byte. */
export interface AccountFiles {
  readonly passwd: string;
  readonly shadow: string;
  readonly group: string;
  readonly gshadow: string | undefined;
  readonly loginDefs: string;
}

export interface ParsedAccounts extends HostAccounts {
  /** The entries that this host may lack only because /etc/passwd or /etc/group was cut short, to judge by the shadow files. */
  readonly cutOff: ReadonlySet<string>;
}

type FileName = 'passwd' | 'shadow' | 'group' | 'gshadow';
/** The fields of a file's lines, by their names. */
type Rows = ReadonlyMap<string, readonly string[]>;
const fieldCounts = { passwd: 7, shadow: 9, group: 4, gshadow: 4 };
/** Empty lines, comments, and references to NIS. */
const noAccount = /^\s*($|[#+-])/;

export function digest(text: string): string {
  return createHash('sha256').update(text).digest('base64url').slice(0, 8);
}

/** As for the C library, the first line of a name counts. */
function parseFile(files: AccountFiles, file: FileName): Rows {
  const rows = new Map<string, string[]>();
  const text = files[file];
  if (text === undefined) return rows;
  for (const [index, line] of text.split('\n').entries()) {
    if (noAccount.test(line)) continue;
    const fields = line.split(':');
    const [name = ''] = fields;
    if (fields.length !== fieldCounts[file]) throw new Error(`line ${index + 1} of /etc/${file} is damaged`);
    if (!rows.has(name)) rows.set(name, fields);
  }
  if (!rows.has('root') && file !== 'gshadow') throw new Error(`/etc/${file} is damaged: it has no line for root`);
  return rows;
}

/** Returns a function that says whether an id is outside the range of ordinary accounts. */
function systemIdTest(loginDefs: string, kind: 'UID' | 'GID'): (id: string) => true | undefined {
  const setting = (name: string, fallback: number) => {
    const value = [...loginDefs.matchAll(new RegExp(`^[ \\t]*${name}[ \\t]+"?(\\d\\w*)`, 'gm'))].at(-1)?.[1];
    return Number(value?.replace(/^0(?=\d)/, '0o')) || fallback;
  };
  const min = setting(`${kind}_MIN`, 1000);
  const max = setting(`${kind}_MAX`, 60_000);
  // 65534 is nobody, also where the range has been extended beyond it.
  return (id) => (Number(id) >= min && Number(id) <= max && id !== '65534' ? undefined : true);
}

function namesIn(list = ''): string[] {
  return list === '' ? [] : list.split(',').filter(Boolean);
}

function cutOffAccounts(kind: string, rows: Rows, shadowRows: Rows): string[] {
  const names = [...shadowRows.keys()];
  if (rows.has(names.at(-1) ?? '')) return [];
  return names.filter((name) => !rows.has(name)).map((name) => `${kind}:${name}`);
}

/** The members of a group whose line has no end. */
function cutOffMembers(groupText: string, gshadow: Rows): string[] {
  const [name = ''] = groupText.slice(groupText.lastIndexOf('\n') + 1).split(':');
  return namesIn(gshadow.get(name)?.[3]).map((user) => `member:${name}:${user}`);
}

function groupEntries(files: AccountFiles, group: Rows, gshadow: Rows): Entry[] {
  const isSystemGid = systemIdTest(files.loginDefs, 'GID');
  const entries: Entry[] = [];
  for (const [name, [, password, id = '', members]] of group) {
    const secret = gshadow.get(name);
    const content = secret?.[1] ?? (password === 'x' ? '!' : password);
    const isPartial = files.gshadow !== undefined && !secret ? true : undefined;
    entries.push({ name: `group:${name}`, id, content, isSystem: isSystemGid(id), isPartial });
    for (const user of namesIn(members)) entries.push({ name: `member:${name}:${user}` });
    for (const user of namesIn(secret?.[2])) entries.push({ name: `admin:${name}:${user}` });
  }
  return entries;
}

function userEntries(files: AccountFiles, passwd: Rows, shadow: Rows, group: Rows): Entry[] {
  const isSystemUid = systemIdTest(files.loginDefs, 'UID');
  const groupNames = new Map<string | undefined, string>();
  for (const [name, fields] of group) if (!groupNames.has(fields[2])) groupNames.set(fields[2], name);
  return [...passwd.values()].map(([name = '', password, id = '', gid, comment, home, shell]) => {
    const secret = shadow.get(name);
    return {
      name: `user:${name}`,
      id,
      content: [password, comment, home, shell, secret?.slice(1).join(':')].join(':'),
      group: groupNames.get(gid) ?? gid,
      isSystem: isSystemUid(id),
      isPartial: secret ? undefined : true,
    };
  });
}

/** @throws Error if a file is damaged. */
export function parseAccounts(files: AccountFiles): ParsedAccounts {
  const passwd = parseFile(files, 'passwd');
  const shadow = parseFile(files, 'shadow');
  const group = parseFile(files, 'group');
  const gshadow = parseFile(files, 'gshadow');
  const root = shadow.get('root') ?? [];
  return {
    entries: groupEntries(files, group, gshadow).concat(userEntries(files, passwd, shadow, group), {
      name: rootPassword,
      id: digest(root[1] ?? ''),
      content: root.slice(1).join(':'),
    }),
    hasGshadow: files.gshadow !== undefined,
    cutOff: new Set([
      ...cutOffAccounts('user', passwd, shadow),
      ...cutOffAccounts('group', group, gshadow),
      ...cutOffMembers(files.group, gshadow),
    ]),
  };
}

/** By name, the fields of a new or changed line, or undefined to delete it. */
type LineEdits = Map<string, readonly (string | undefined)[] | undefined>;

/** Leaves all other lines as they are. New lines go before the references to NIS, as useradd puts them. */
function editLines(text: string, edits: LineEdits): string {
  if (edits.size === 0) return text;
  const pending = new Map(edits);
  const lines: string[] = [];
  for (const line of text === '' ? [] : text.replace(/\n$/, '').split('\n')) {
    const name = line.slice(0, line.indexOf(':'));
    const fields = pending.get(name);
    if (!edits.has(name)) lines.push(line);
    else if (fields) lines.push(fields.join(':'));
    pending.delete(name);
  }
  const added = [...pending.values()].flatMap((fields) => fields?.join(':') ?? []);
  const nisLine = lines.findIndex((line) => /^[+-]/.test(line));
  const end = nisLine < 0 ? lines.length : nisLine;
  const edited = `${lines.slice(0, end).concat(added, lines.slice(end)).join('\n')}\n`;
  return edited === `${text}\n` ? text : edited;
}

function takenNames(merge: Merge, kind: string): string[] {
  return [...merge.taken].filter((name) => name.startsWith(kind)).map((name) => name.slice(kind.length));
}

function mergedUsers(files: AccountFiles, merge: Merge): Pick<AccountFiles, 'passwd' | 'shadow'> {
  const passwd: LineEdits = new Map();
  const shadow: LineEdits = new Map();
  const newGids = renumberedGroups(merge);
  for (const [name, fields] of newGids.size > 0 ? parseFile(files, 'passwd') : []) {
    const gid = newGids.get(fields[3] ?? '');
    if (gid !== undefined) passwd.set(name, fields.with(3, gid));
  }
  for (const name of takenNames(merge, 'user:')) {
    const user = merge.result(`user:${name}`);
    const [password, comment, home, shell, ...secret] = user?.content?.split(':') ?? [];
    const gid = merge.result(`group:${user?.group}`)?.id ?? merge.own.get(`group:${user?.group}`)?.id ?? user?.group;
    passwd.set(name, user && [name, password, user.id, gid, comment, home, shell]);
    shadow.set(name, user && !user.isPartial ? [name, ...secret] : undefined);
  }
  if (merge.taken.has(rootPassword)) shadow.set('root', ['root', merge.result(rootPassword)?.content]);
  return { passwd: editLines(files.passwd, passwd), shadow: editLines(files.shadow, shadow) };
}

/** Maps former GIDs to new ones, which the groups' users must follow. An interrupted merge may have renumbered a group already. */
function renumberedGroups(merge: Merge): Map<string, string> {
  const newGids = new Map<string, string>();
  const groups = [...merge.own.values()].filter(({ name }) => name.startsWith('group:'));
  const usedGids = new Set(groups.map(({ id }) => id));
  for (const { name, id = '' } of groups) {
    const saved = merge.saved.get(name);
    if (!saved?.formerIds || saved.id === undefined || merge.isEdit(name) || merge.result(name)?.id !== saved.id)
      continue;
    for (const former of saved.formerIds) {
      if (former !== saved.id && (former === id || !usedGids.has(former))) newGids.set(former, saved.id);
    }
  }
  return newGids;
}

/** The groups whose lines may change, each with the users whose membership is taken. */
function takenMembersByGroup(merge: Merge): Map<string, string[]> {
  const takenMembers = new Map<string, string[]>(takenNames(merge, 'group:').map((name) => [name, []]));
  for (const name of [...merge.taken].filter(isMembership)) {
    const [, group = '', user = ''] = name.split(':');
    if (!takenMembers.has(group)) takenMembers.set(group, []);
    takenMembers.get(group)?.push(user);
  }
  return takenMembers;
}

function mergedGroups(files: AccountFiles, merge: Merge): Pick<AccountFiles, 'group' | 'gshadow'> {
  const groupRows = parseFile(files, 'group');
  const gshadowRows = parseFile(files, 'gshadow');
  const group: LineEdits = new Map();
  const gshadow: LineEdits = new Map();
  for (const [name, users] of takenMembersByGroup(merge)) {
    const listOf = (role: string, old: string | undefined) =>
      [...new Set([...namesIn(old), ...users])].filter((user) => merge.result(`${role}:${name}:${user}`)).join(',');
    const entry = merge.result(`group:${name}`);
    const isTaken = merge.taken.has(`group:${name}`);
    const [, oldPassword, , oldMembers] = groupRows.get(name) ?? [];
    const [, oldSecret, oldAdmins, oldShadowMembers] = gshadowRows.get(name) ?? [];
    const password = files.gshadow === undefined && entry?.content !== '!' ? entry?.content : 'x';
    group.set(name, entry && [name, isTaken ? password : oldPassword, entry.id, listOf('member', oldMembers)]);
    if (!isTaken && oldSecret === undefined) continue;
    const shadowMembers = listOf('member', `${oldShadowMembers ?? ''},${oldMembers ?? ''}`);
    gshadow.set(name, entry && [name, entry.content, listOf('admin', oldAdmins), shadowMembers]);
  }
  return {
    group: editLines(files.group, group),
    gshadow: files.gshadow === undefined ? undefined : editLines(files.gshadow, gshadow),
  };
}

/** The files with the entries that the merge takes from the management node. */
export function mergedFiles(files: AccountFiles, merge: Merge): AccountFiles {
  if (merge.taken.size === 0) return files;
  return { ...files, ...mergedUsers(files, merge), ...mergedGroups(files, merge) };
}
