import { deepStrictEqual, ok } from 'node:assert';
import fc from 'fast-check';
import { test } from 'tap';
import { type Host, interrupted, Pair } from './pair';

const users = ['alice', 'bob', 'carol'];
const user = fc.constantFrom(...users);
const edit = fc.record({
  action: fc.constantFrom('add', 'delete', 'password', 'wheel', 'renumber', 'root'),
  user,
  isOnActive: fc.constantFrom(true, true, false),
});
/** A move is interrupted after 0 to 4 files, or after the management node's accounts are stored (5), or not at all. */
const move = fc.record({ action: fc.constant('move'), steps: fc.integer({ min: 0, max: 8 }) });
const learn = fc.constant({ action: 'learn' });
const history = fc.array(fc.oneof({ arbitrary: edit, weight: 6 }, { arbitrary: move, weight: 3 }, learn), {
  maxLength: 30,
  size: 'max',
});

/** What the management node must have, as far as edits on the active node determine it. */
class Model {
  readonly pair: Pair;
  active: Host;
  /** By user, the UID, which is undefined after a deletion. */
  readonly uids = new Map<string, string | undefined>();
  /** The last value from the active node, and those that the passive host has set since. */
  readonly passwords = new Map<string, string[]>();
  readonly inWheel = new Map<string, boolean[]>();
  readonly rootPasswords = new Set(['$6$first']);
  private serial = 2000;

  constructor(directory: string) {
    this.pair = new Pair(directory);
    this.active = this.pair.a;
    for (const host of [this.pair.a, this.pair.b]) host.addUser('alice', 1001);
    this.noteUser('alice');
  }

  get passive(): Host {
    return this.active === this.pair.a ? this.pair.b : this.pair.a;
  }

  private noteUser(name: string, host = this.active) {
    this.uids.set(name, host.uid(name));
    this.passwords.set(name, [host.password(name)]);
    this.inWheel.set(name, [host.members('wheel').includes(name)]);
  }

  async editActive(action: string, name: string) {
    const host = this.active;
    const id = this.serial++;
    if (action === 'root') host.setPassword('root', `root${id}`);
    else if ((action === 'add') === (host.uid(name) !== undefined)) return;
    else if (action === 'add') host.addUser(name, id);
    else if (action === 'delete') host.deleteUser(name);
    else if (action === 'password') host.setPassword(name, `hash${id}`);
    else if (action === 'wheel') host.setMember('wheel', name, !host.members('wheel').includes(name));
    else {
      host.set('passwd', name, 2, id);
      host.renumberGroup(name, id);
    }
    if (action === 'wheel') this.inWheel.set(name, [host.members('wheel').includes(name)]);
    else if (action === 'password' || action === 'renumber') this.passwords.set(name, [host.password(name)]);
    else if (action !== 'root') this.noteUser(name);
    if (action === 'renumber') this.uids.set(name, host.uid(name));
    await this.settle(host);
  }

  editPassive(action: string, name: string) {
    const host = this.passive;
    const id = this.serial++;
    if (action === 'root') host.setPassword('root', `root${id}`);
    if (action === 'add') host.addUser(`own${id}`, id);
    if (host.uid(name) === undefined || host.inconsistencies().length > 0) return;
    if (action === 'delete') host.deleteUser(name);
    if (action === 'password') {
      host.setPassword(name, `hash${id}`);
      this.passwords.get(name).push(`hash${id}`);
    }
    if (action === 'wheel') {
      const isMember = !host.members('wheel').includes(name);
      host.setMember('wheel', name, isMember);
      this.inWheel.get(name).push(isMember);
    }
  }

  async move(steps: number) {
    const host = this.passive;
    if (steps <= 4) {
      await this.keepingWhatIsUnknown(host, () => interrupted(steps, () => this.pair.merge(host)));
    } else {
      const { agreed } = host;
      await this.settle(host);
      if (steps === 5) host.agreed = agreed;
      else this.active = host;
    }
    await this.settle(this.active);
  }

  private async keepingWhatIsUnknown(host: Host, work: () => Promise<unknown>) {
    const ownUsers = host.names('passwd').filter((name) => name.startsWith('own'));
    const root = host.password('root');
    await work();
    for (const name of ownUsers) ok(host.uid(name) && host.password(name), `${name} is lost`);
    ok(host.password('root') === root || this.rootPasswords.has(root), "root's unknown password is lost");
    ok(host.uid('root') && host.password('root'));
  }

  async settle(host: Host) {
    const forecast = this.pair.saved && this.pair.last !== host ? await this.pair.forecast(host) : undefined;
    await this.keepingWhatIsUnknown(host, async () => {
      const conflicts = await this.pair.settle(host);
      deepStrictEqual(
        conflicts.filter(({ name }) => name !== 'user:root'),
        [],
      );
      if (conflicts.length === 0) this.rootPasswords.add(host.password('root'));
      if (forecast) deepStrictEqual([forecast.conflicts, forecast.users], [conflicts, new Set(host.names('passwd'))]);
    });
    deepStrictEqual(host.inconsistencies(), []);
    for (const [name, uid] of this.uids) {
      deepStrictEqual(host.uid(name), uid, `the UID of ${name}`);
      if (uid === undefined) continue;
      ok(this.passwords.get(name).includes(host.password(name)), `the password of ${name}`);
      ok(this.inWheel.get(name).includes(host.members('wheel').includes(name)), `${name} in wheel`);
    }
    for (const name of host.names('passwd').filter((name) => name.startsWith('own'))) this.noteUser(name, host);
  }
}

test('under edits on both hosts, moves and crashes, no deleted account comes back and nothing unknown is lost', async (t) => {
  const directory = t.testdir();
  const property = fc.property(history, async (events) => {
    const model = new Model(directory);
    await model.settle(model.active);
    for (const event of events) {
      if (event.action === 'move') await model.move(event.steps);
      else if (event.action === 'learn') await model.pair.learn(model.passive);
      else if (event.isOnActive) await model.editActive(event.action, event.user);
      else model.editPassive(event.action, event.user);
    }
    await model.move(8);
    await model.move(8);
  });
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 100, includeErrorInReport: true }));
});
