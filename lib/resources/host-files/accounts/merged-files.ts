import type { Merge } from './decide';
import { type Entry, isMembership, rootPassword } from './entries';
import { type AccountFiles, linesOfGroup, namesIn, parseFile, unlessEmpty } from './file-format';

// Puts the result of a merge into the texts of the account files.

type Line = readonly (string | undefined)[];
/** By name, the lines that replace all of that name. */
type LineEdits = Map<string, readonly Line[]>;

function joined(lines: readonly Line[] = []): string[] {
  return lines.map((fields) => fields.join(':'));
}

/** Leaves all other lines as they are. New lines go before the references to NIS, as useradd puts them. */
function editLines(text: string, edits: LineEdits): string {
  if (edits.size === 0) return text;
  const pending = new Map(edits);
  const lines: string[] = [];
  for (const line of text === '' ? [] : text.replace(/\n$/, '').split('\n')) {
    const [name = ''] = line.split(':', 1);
    if (!edits.has(name)) lines.push(line);
    else lines.push(...joined(pending.get(name)));
    pending.delete(name);
  }
  const added = [...pending.values()].flatMap(joined);
  const nisLine = lines.findIndex((line) => /^[+-]/.test(line));
  const end = nisLine < 0 ? lines.length : nisLine;
  const all = lines.slice(0, end).concat(added, lines.slice(end));
  const edited = all.length > 0 ? `${all.join('\n')}\n` : '';
  return edited === `${text}\n` ? text : edited;
}

function writtenNames(merge: Merge, kind: string): string[] {
  return [...merge.written].filter((name) => name.startsWith(kind)).map((name) => name.slice(kind.length));
}

/** Root's expiry stays, so that a mistake in it closes only one host. */
function rootLine(merge: Merge): Line {
  const [hash, changedOn] = merge.result(rootPassword)?.content?.split(':') ?? [];
  const [, , ...aging] = merge.own.get(rootPassword)?.content?.split(':') ?? [];
  return ['root', hash, changedOn, ...aging];
}

function mergedUsers(files: AccountFiles, merge: Merge): Pick<AccountFiles, 'passwd' | 'shadow'> {
  const passwd: LineEdits = new Map();
  const shadow: LineEdits = new Map();
  const newGids = renumberedGroups(merge);
  for (const [name, [fields]] of newGids.size > 0 ? parseFile(files, 'passwd').rows : []) {
    const gid = newGids.get(fields[3] ?? '');
    if (gid !== undefined) passwd.set(name, [fields.with(3, gid)]);
  }
  for (const name of writtenNames(merge, 'user:')) {
    const user = merge.result(`user:${name}`);
    const [password, comment, home, shell, hash, ...aging] = user?.content?.split(':') ?? [];
    const gid = merge.result(`group:${user?.group}`)?.id ?? merge.own.get(`group:${user?.group}`)?.id ?? user?.group;
    passwd.set(name, user ? [[name, unlessEmpty(password), user.id, gid, comment, home, shell]] : []);
    shadow.set(name, user && !user.isPartial ? [[name, unlessEmpty(hash), ...aging]] : []);
  }
  if (merge.taken.has(rootPassword)) shadow.set('root', [rootLine(merge)]);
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
    for (const former of [...saved.formerIds, id]) {
      if (former !== saved.id && (former === id || !usedGids.has(former))) newGids.set(former, saved.id);
    }
  }
  return newGids;
}

/** The groups whose lines may change, each with the users whose membership is taken. */
function takenMembersByGroup(merge: Merge): Map<string, string[]> {
  const takenMembers = new Map<string, string[]>(writtenNames(merge, 'group:').map((name) => [name, []]));
  for (const name of [...merge.taken].filter(isMembership)) {
    const [, group = '', user = ''] = name.split(':');
    if (!takenMembers.has(group)) takenMembers.set(group, []);
    takenMembers.get(group)?.push(user);
  }
  return takenMembers;
}

/** A group's lines in /etc/group. Each member stays on its line, because a long line breaks NIS. New ones go last. */
function groupLines(
  group: Entry,
  old: readonly (readonly string[])[],
  users: readonly string[],
  merge: Merge,
  files: AccountFiles,
): Line[] {
  const name = group.name.slice('group:'.length);
  const ofGroup = linesOfGroup(old);
  const lists = ofGroup.map((fields) => namesIn(fields[3]));
  const listed = new Set(lists.flat());
  lists.push([...(lists.pop() ?? []), ...new Set(users.filter((user) => !listed.has(user)))]);
  const newPassword = files.gshadow === undefined && group.content !== '!' ? group.content : 'x';
  const password = merge.taken.has(group.name) ? newPassword : ofGroup[0]?.[1];
  const isMember = (user: string) => merge.result(`member:${name}:${user}`);
  const lines = lists.map((list) => [name, password, group.id, list.filter(isMember).join(',')]);
  return [...lines, ...old.filter((fields) => !ofGroup.includes(fields))];
}

function mergedGroups(files: AccountFiles, merge: Merge): Pick<AccountFiles, 'group' | 'gshadow'> {
  const groupRows = parseFile(files, 'group').rows;
  const gshadowRows = parseFile(files, 'gshadow').rows;
  const group: LineEdits = new Map();
  const gshadow: LineEdits = new Map();
  for (const [name, users] of takenMembersByGroup(merge)) {
    const entry = merge.result(`group:${name}`);
    const isTaken = merge.taken.has(`group:${name}`);
    if (!entry && isTaken) for (const edits of [group, gshadow]) edits.set(name, []);
    if (!entry) continue;
    const lines = groupLines(entry, groupRows.get(name) ?? [], users, merge, files);
    group.set(name, lines);
    const secret = gshadowRows.get(name)?.[0];
    if (!isTaken && !secret) continue;
    const listOf = (role: string, candidates: readonly string[]) =>
      [...new Set(candidates)].filter((user) => merge.result(`${role}:${name}:${user}`)).join(',');
    const members = lines.flatMap((fields) => namesIn(fields[3]));
    const admins = listOf('admin', [...namesIn(secret?.[2]), ...users]);
    gshadow.set(name, [[name, entry.content, admins, listOf('member', [...namesIn(secret?.[3]), ...members])]]);
  }
  return {
    group: editLines(files.group, group),
    gshadow: files.gshadow === undefined ? undefined : editLines(files.gshadow, gshadow),
  };
}

/** `part` says which half of a user's `subIds` the file has. A line may name its user by the UID. */
function mergedSubIds(text: string | undefined, part: 0 | 1, merge: Merge): string | undefined {
  if (text === undefined) return undefined;
  const edits: LineEdits = new Map();
  for (const name of writtenNames(merge, 'user:')) {
    const own = merge.own.get(`user:${name}`);
    const user = merge.result(`user:${name}`);
    if (user && (user.subIds === undefined || user.subIds === own?.subIds)) continue;
    if (own?.id !== undefined) edits.set(own.id, []);
    const ranges = namesIn(user?.subIds?.split('/')[part]);
    edits.set(
      name,
      ranges.map((range) => [name, range]),
    );
  }
  return editLines(text, edits);
}

/** The files with the entries that the merge changes on this host. */
export function mergedFiles(files: AccountFiles, merge: Merge): AccountFiles {
  if (merge.written.size === 0) return files;
  return {
    ...files,
    ...mergedUsers(files, merge),
    ...mergedGroups(files, merge),
    subuid: mergedSubIds(files.subuid, 0, merge),
    subgid: mergedSubIds(files.subgid, 1, merge),
  };
}
