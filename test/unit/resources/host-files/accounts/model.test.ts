import { deepStrictEqual, ok } from 'node:assert';
import fc from 'fast-check';
import { test } from 'tap';
import { type Host, interrupted, Pair } from './pair';

const users = ['alice', 'bob', 'carol', 'ops'];
const edit = fc.record({
  action: fc.constantFrom('add', 'delete', 'password', 'lock', 'wheel', 'renumber', 'root', 'empty root'),
  user: fc.constantFrom(...users),
  isOnActive: fc.constantFrom(true, true, false),
});
/** A merge is interrupted after 0 to 4 files, or before the host notes what it has merged (5), or not at all. */
const merge = fc.record({ action: fc.constantFrom('move', 'follow'), steps: fc.integer({ min: 0, max: 10 }) });
const history = fc.array(fc.oneof({ arbitrary: edit, weight: 3 }, { arbitrary: merge, weight: 2 }), {
  maxLength: 30,
  size: 'max',
});

/** What the hosts must have, as far as edits on the active node determine it. */
class Model {
  readonly pair: Pair;
  active: Host;
  /** By user, the UID, which is undefined after a deletion. */
  readonly uids = new Map<string, string | undefined>();
  /** The last value from the active node, and those that the passive host has set since. Hashes are without their lock. */
  readonly passwords = new Map<string, string[]>();
  readonly inWheel = new Map<string, boolean[]>();
  /** What the active node has revoked, and not given again. */
  readonly locked = new Set<string>();
  readonly outOfWheel = new Set<string>();
  /**
   * The users that a passive host has deleted or locked, or changed before its first merge. Also those that it may
   * seem to have deleted or locked because its merge was interrupted.
   */
  readonly doubtful = new Set<string>();
  /** The passwords that an administrator has given root, and those of them that the active node has replaced. */
  readonly rootPasswords = new Set(['$6$a', '$6$b']);
  readonly formerRootPasswords = new Set<string>();
  /** The hosts on which an administrator has emptied it. */
  readonly emptied = new Set<Host>();
  /** ops has another id on each host, until it is deleted. */
  hasTwoIds = true;
  private serial = 2000;

  constructor(directory: string) {
    this.pair = new Pair(directory);
    const { a, b } = this.pair;
    this.active = a;
    for (const host of [a, b]) {
      host.addUser('alice', 1001);
      host.addUser('ops', host === a ? 1500 : 1501);
      host.setMember('wheel', 'ops');
      host.setPassword('root', host === a ? '$6$a' : '$6$b');
    }
    b.addUser('installer', 1000);
    this.noteUser('alice');
  }

  get passive(): Host {
    return this.active === this.pair.a ? this.pair.b : this.pair.a;
  }

  private noteUser(name: string) {
    this.uids.set(name, this.active.uid(name));
    this.passwords.set(name, [this.active.password(name)]);
    this.inWheel.set(name, [false]);
    this.locked.delete(name);
    this.outOfWheel.delete(name);
    if (name === 'ops') this.hasTwoIds = false;
  }

  private editRoot(action: string, host: Host) {
    const hash = action === 'root' ? `root${this.serial++}` : '';
    if (host === this.active && hash) for (const former of this.rootPasswords) this.formerRootPasswords.add(former);
    host.setPassword('root', hash);
    if (hash) this.rootPasswords.add(hash);
    else this.emptied.add(host);
  }

  async editActive(action: string, name: string) {
    const host = this.active;
    const id = this.serial++;
    if (action.endsWith('root')) this.editRoot(action, host);
    else if ((action === 'add') === (host.uid(name) !== undefined)) return;
    // To add a user that is held as lost, or to renumber one with two ids, is to settle a conflict.
    else if (action === 'add' && (this.uids.get(name) || (name === 'ops' && this.hasTwoIds))) return;
    else if (action === 'renumber' && name === 'ops' && this.hasTwoIds) return;
    // To a host that has never merged, ops is an account of its own, which is only reported.
    else if (name === 'ops' && !this.passive.memory.apart) return;
    else this.editUser(action, name, id);
    await this.settle(host);
  }

  private editUser(action: string, name: string, id: number) {
    const host = this.active;
    if (action === 'add' || action === 'delete') {
      if (action === 'add') host.addUser(name, id);
      else host.deleteUser(name);
      this.noteUser(name);
    } else if (action === 'wheel') {
      const isMember = !host.members('wheel').includes(name);
      host.setMember('wheel', name, isMember);
      this.inWheel.set(name, [isMember]);
      this.outOfWheel[isMember ? 'delete' : 'add'](name);
    } else if (action === 'lock') {
      if (!host.isLocked(name)) this.locked.add(name);
      host.lock(name);
    } else if (action === 'password') {
      host.setPassword(name, `hash${id}`);
      this.passwords.set(name, [`hash${id}`]);
      this.locked.delete(name);
    } else {
      host.set('passwd', name, 2, id);
      host.renumberGroup(name, id);
      this.uids.set(name, String(id));
    }
  }

  editPassive(action: string, name: string) {
    const host = this.passive;
    const id = this.serial++;
    if (action.endsWith('root')) this.editRoot(action, host);
    if (action === 'add') host.addUser(`own${id}`, id);
    if (host.uid(name) === undefined || host.inconsistencies().length > 0 || (name === 'ops' && this.hasTwoIds)) return;
    if (action === 'delete') host.deleteUser(name);
    if (action === 'lock') host.lock(name);
    if (action === 'delete' || action === 'lock' || !host.memory.apart) this.doubtful.add(name);
    if (action === 'password') {
      host.setPassword(name, `hash${id}`);
      this.passwords.get(name)?.push(`hash${id}`);
    }
    if (action === 'wheel') {
      const isMember = !host.members('wheel').includes(name);
      host.setMember('wheel', name, isMember);
      this.inWheel.get(name)?.push(isMember);
    }
  }

  async merge(action: string, steps: number) {
    const host = this.passive;
    const { memory } = host;
    const work = () => (action === 'move' ? this.pair.merge(host) : this.pair.follow(host));
    if (steps <= 5) {
      for (const name of users) if (this.uids.get(name) === undefined || this.locked.has(name)) this.doubtful.add(name);
      await this.keepingWhatIsUnknown(host, () => interrupted(steps === 5 ? Infinity : steps, work));
      host.memory = memory;
    } else if (action === 'move') {
      await this.settle(host);
      this.active = host;
    } else {
      await this.keepingWhatIsUnknown(host, work);
      this.assertUsers(host, (await this.pair.forecast(host)).conflicts);
    }
    await this.settle(this.active);
  }

  private async keepingWhatIsUnknown(host: Host, work: () => Promise<unknown>) {
    const ownUsers = host.names('passwd').filter((name) => /^(own|installer)/.test(name));
    await work();
    for (const name of ownUsers) ok(host.uid(name) && host.password(name), `${name} is lost`);
    deepStrictEqual(this.pair.a.uid('installer'), undefined);
    const hash = host.password('root');
    ok(host.uid('root') === '0' && (hash ? this.rootPasswords.has(hash) : this.emptied.has(host)), 'root gets in');
  }

  async settle(host: Host) {
    const forecast = this.pair.saved && this.pair.last !== host ? await this.pair.forecast(host) : undefined;
    await this.keepingWhatIsUnknown(host, async () => {
      const conflicts = await this.pair.settle(host);
      if (forecast) deepStrictEqual([forecast.conflicts, forecast.users], [conflicts, new Set(host.names('passwd'))]);
      this.assertUsers(host, conflicts);
    });
  }

  /** After a whole merge. */
  private assertUsers(host: Host, conflicts: readonly { name: string; kind: string }[]) {
    const isInWheel = (name: string) => host.members('wheel').includes(name);
    for (const [name, uid] of this.uids) if (!uid) deepStrictEqual(host.uid(name), undefined, `${name} is back`);
    for (const name of this.locked) ok(!host.uid(name) || host.isLocked(name), `${name} is unlocked`);
    for (const name of this.outOfWheel) ok(!isInWheel(name), `${name} is in wheel again`);
    ok(!this.formerRootPasswords.has(host.password('root')), "root's former password works");

    const isExpected = ({ name, kind }) =>
      /:(root|installer|own\d+)$/.test(name) ||
      (name.endsWith(':ops') && this.hasTwoIds) ||
      (kind !== 'clash' && this.doubtful.has(name.split(':')[1]));
    deepStrictEqual(
      conflicts.filter((one) => !isExpected(one)),
      [],
    );
    if (conflicts.some(({ name, kind }) => kind !== 'clash' && users.includes(name.split(':')[1]))) return;
    deepStrictEqual(host.inconsistencies(), []);
    for (const [name, uid] of this.uids) {
      deepStrictEqual(host.uid(name), uid, `the UID of ${name}`);
      if (uid === undefined) continue;
      ok(this.passwords.get(name).includes(host.password(name).replace('!', '')), `the password of ${name}`);
      ok(!host.isLocked(name) || this.locked.has(name) || this.doubtful.has(name), `${name} is locked out`);
      ok(this.inWheel.get(name).includes(isInWheel(name)), `${name} in wheel`);
    }
  }
}

test('under edits on both hosts, merges and crashes, nobody who was revoked gets in, root does, and nothing unknown is lost', async (t) => {
  const directory = t.testdir();
  const property = fc.property(history, async (events) => {
    const model = new Model(directory);
    await model.settle(model.active);
    for (const event of events) {
      if ('steps' in event) await model.merge(event.action, event.steps);
      else if (event.isOnActive) await model.editActive(event.action, event.user);
      else model.editPassive(event.action, event.user);
    }
    for (const action of ['follow', 'move', 'follow', 'move']) await model.merge(action, 10);
  });
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 100, includeErrorInReport: true }));
});
