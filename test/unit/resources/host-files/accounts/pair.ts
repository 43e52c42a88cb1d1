import fs, { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Deadline } from '../../../../../lib/ocf/deadline';
import { prepareToFollow } from '../../../../../lib/resources/host-files/accounts/follow';
import type { AccountMemory } from '../../../../../lib/resources/host-files/accounts/memory';
import {
  type AccountsRequest,
  type SavedAccounts,
  settleAccounts,
} from '../../../../../lib/resources/host-files/accounts/settle';
import {
  forecastAccounts,
  summarizeHost,
  summarizeSaved,
} from '../../../../../lib/resources/host-files/accounts/summary';

export const fileNames = ['passwd', 'shadow', 'group', 'gshadow'];
const stored = <T>(value: T): T => JSON.parse(JSON.stringify(value));

/** The account files of a host in a scratch directory, with edits like those of shadow-utils. */
export class Host {
  readonly root: string;
  memory: AccountMemory = { agreed: {} };

  constructor(directory: string) {
    this.root = mkdtempSync(join(directory, 'host-'));
    mkdirSync(join(this.root, 'etc'));
    this.write('passwd', 'root:x:0:0:root:/root:/bin/bash\n');
    this.write('shadow', 'root:$6$first:20000:0:99999:7:::\n');
    this.write('group', 'root:x:0:\nwheel:x:10:\n');
    this.write('gshadow', 'root:::\nwheel:::\n');
  }

  path = (file: string) => join(this.root, 'etc', file);
  read = (file: string) => (existsSync(this.path(file)) ? readFileSync(this.path(file), 'latin1') : '');
  write = (file: string, text: string) => writeFileSync(this.path(file), text, 'latin1');
  append = (file: string, line: string) => this.write(file, `${this.read(file)}${line}\n`);
  texts = () => fileNames.map(this.read);
  rows = (file: string) => (this.read(file).match(/.+/g) ?? []).map((line) => line.split(':'));
  names = (file: string) => this.rows(file).map(([name]) => name);
  row = (file: string, name: string) => this.rows(file).find((fields) => fields[0] === name);
  uid = (user: string) => this.row('passwd', user)?.[2];
  password = (user: string) => this.row('shadow', user)?.[1];
  members = (group: string) => this.row('group', group)?.[3].match(/[^,]+/g) ?? [];

  private edit(file: string, change: (fields: string[]) => string[] | undefined) {
    const rows = this.rows(file).map(change);
    this.write(file, rows.map((fields) => (fields ? `${fields.join(':')}\n` : '')).join(''));
  }

  set(file: string, name: string, field: number, value: string | number) {
    this.edit(file, (fields) => (fields[0] === name ? fields.with(field, String(value)) : fields));
  }

  remove(name: string, ...files: string[]) {
    for (const file of files) this.edit(file, (fields) => (fields[0] === name ? undefined : fields));
  }

  addGroup(name: string, gid: number) {
    this.append('group', `${name}:x:${gid}:`);
    this.append('gshadow', `${name}:!::`);
  }

  /** Without a GID, the user gets a group of its own. */
  addUser(name: string, uid: number, gid?: number) {
    this.append('passwd', `${name}:x:${uid}:${gid ?? uid}::/home/${name}:/bin/bash`);
    this.append('shadow', `${name}:$6$${name}:20000:0:99999:7:::`);
    if (gid === undefined) this.addGroup(name, uid);
  }

  deleteUser(name: string) {
    for (const group of this.names('group')) this.setMember(group, name, false);
    this.remove(name, ...fileNames);
  }

  setPassword(user: string, hash: string) {
    this.set('shadow', user, 1, hash);
  }

  /** As `usermod -L`. */
  lock(user: string) {
    if (!this.isLocked(user)) this.setPassword(user, `!${this.password(user)}`);
  }

  isLocked = (user: string) => this.password(user).startsWith('!');

  setMember(group: string, user: string, isMember = true) {
    if (this.members(group).includes(user) === isMember) return;
    const members = isMember ? [...this.members(group), user] : this.members(group).filter((name) => name !== user);
    for (const file of ['group', 'gshadow']) this.set(file, group, 3, members.join());
  }

  renumberGroup(name: string, gid: number) {
    const old = this.row('group', name)?.[2];
    this.set('group', name, 2, gid);
    this.edit('passwd', (fields) => (fields[3] === old ? fields.with(3, String(gid)) : fields));
  }

  /** What pwck and grpck would report. */
  inconsistencies(): string[] {
    const sorted = (names: string[]) => names.toSorted().join();
    const gids = this.rows('group').map((fields) => fields[2]);
    const users = this.names('passwd');
    const hasOtherMembers = (group: string) =>
      sorted(this.members(group)) !== sorted(this.row('gshadow', group)?.[3].match(/[^,]+/g) ?? []);
    return [
      ...(sorted(users) === sorted(this.names('shadow')) ? [] : ['passwd and shadow differ']),
      ...(sorted(this.names('group')) === sorted(this.names('gshadow')) ? [] : ['group and gshadow differ']),
      ...this.rows('passwd').flatMap(([name, , , gid]) => (gids.includes(gid) ? [] : `${name} has no group`)),
      ...this.names('group').flatMap((name) => (hasOtherMembers(name) ? `the members of ${name} differ` : [])),
      ...this.names('group')
        .flatMap(this.members)
        .flatMap((name) => (users.includes(name) ? [] : `the member ${name} is no user`)),
    ];
  }
}

/** Two hosts, and the caller's part: it stores the results, and knows who has settled last. */
export class Pair {
  readonly a: Host;
  readonly b: Host;
  saved: SavedAccounts | undefined;
  last: Host | undefined;
  ignored: string[] = [];
  readonly logged: string[] = [];
  readonly kept: string[] = [];
  /** The entries that the passive host has asked for. */
  readonly fetched: string[] = [];

  constructor(directory: string) {
    this.a = new Host(directory);
    this.b = new Host(directory);
  }

  private access(host: Host) {
    return {
      isIgnored: (name) => this.ignored.includes(name),
      keep: async (path) => void this.kept.push(path),
      log: (line) => void this.logged.push(line),
      skipped: [join(host.root, 'nfs')],
      deadline: Deadline.in(30_000),
      root: host.root,
    };
  }

  /** Stores nothing, as if the caller were killed. */
  merge(host: Host, changes: Partial<AccountsRequest> = {}) {
    const isContinuing = this.last === host;
    if (!isContinuing) this.last = undefined;
    return settleAccounts({ saved: this.saved, memory: host.memory, isContinuing, ...this.access(host), ...changes });
  }

  /** Returns the conflicts. */
  async settle(host: Host, changes: Partial<AccountsRequest> = {}) {
    const { saved, memory, conflicts } = await this.merge(host, changes);
    this.saved = stored(saved);
    host.memory = stored(memory);
    this.last = host;
    return conflicts;
  }

  /** The merge of a passive host, by the summary of `listed`. Returns the accounts that are revoked only there. */
  async follow(host: Host, listed = this.saved) {
    const fetch = async (names: readonly string[]) => {
      this.fetched.push(...names);
      return stored(this.saved.entries.filter(({ name }) => names.includes(name)));
    };
    const request = { ...this.access(host), summary: stored(summarizeSaved(listed)), memory: host.memory, fetch };
    const { memory, revoked } = await (await prepareToFollow(request))(this.access(host));
    host.memory = stored(memory);
    return revoked;
  }

  async forecast(host: Host) {
    const summary = stored(await summarizeHost(host.memory, host.root));
    return forecastAccounts(stored(summarizeSaved(this.saved)), summary, (name) => this.ignored.includes(name));
  }
}

/** A pair on which a is active. Both hosts have alice and bob, and b has never merged. */
export async function newPair(t, prepare = (_host: Host, _isFirst: boolean) => {}) {
  const pair = new Pair(t.testdir());
  for (const host of [pair.a, pair.b]) {
    host.addUser('alice', 1001);
    host.addUser('bob', 1002);
    host.setMember('wheel', 'bob');
    prepare(host, host === pair.a);
  }
  await pair.settle(pair.a);
  return { pair, a: pair.a, b: pair.b };
}

/** The same after b's first merge. */
export async function joinedPair(t, prepare?: (host: Host, isFirst: boolean) => void) {
  const hosts = await newPair(t, prepare);
  await hosts.pair.follow(hosts.b);
  return hosts;
}

/** Saves the edits on a, and moves to b. Returns the conflicts there. */
export async function move(pair: Pair) {
  await pair.settle(pair.a);
  return pair.settle(pair.b);
}

/** Saves the edits on a, and has b merge them as the passive host. */
export async function follow(pair: Pair) {
  await pair.settle(pair.a);
  return pair.follow(pair.b);
}

export const kinds = (conflicts) => conflicts.map(({ name, kind }) => `${name} ${kind}`).sort();

/** Runs `work`, in which only the first `count` files can be replaced. */
export async function interrupted(count: number, work: () => Promise<unknown>): Promise<void> {
  const { renameSync } = fs;
  const interruption = new Error('interrupted');
  let left = count;
  fs.renameSync = (from, to) => {
    if (left-- <= 0) throw interruption;
    renameSync(from, to);
  };
  try {
    await work();
  } catch (error) {
    if (error !== interruption) throw error;
  } finally {
    fs.renameSync = renameSync;
  }
}
