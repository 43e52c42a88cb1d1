import { chmodSync, existsSync, rmSync, statSync } from 'node:fs';
import { deflateSync } from 'node:zlib';
import { test } from 'tap';
import { summarizeHost, summarizeSaved } from '../../../../../lib/resources/host-files/accounts/summary';
import { joinedPair, move, newPair, Pair } from './pair';

const reasons = (conflicts) => conflicts.map(({ name, kind, reason }) => `${name} ${kind}: ${reason}`);

test('edits on the active node are forecast, move, and leave both hosts with the same files', async (t) => {
  const { pair, a, b } = await newPair(t);
  a.deleteUser('bob');
  a.addUser('carol', 1002);
  a.setMember('wheel', 'carol');
  a.set('gshadow', 'alice', 2, 'carol');
  a.setPassword('alice', '$6$new');
  a.setPassword('root', '$6$second');
  chmodSync(b.path('shadow'), 0o640);
  await pair.settle(a);
  t.strictSame(await pair.forecast(b), {
    added: ['group:carol', 'user:carol'],
    changed: ['user:alice', 'user:root', 'group:wheel', 'group:alice'],
    deleted: ['group:bob', 'user:bob'],
    conflicts: [],
    locked: [],
    users: new Set(['root', 'alice', 'carol']),
    groups: new Set(['root', 'wheel', 'alice', 'carol']),
  });
  t.strictSame(await pair.settle(b), []);
  t.strictSame(b.texts(), a.texts());
  t.equal(statSync(b.path('shadow')).mode & 0o777, 0o640);
  t.strictSame(pair.kept, ['gshadow', 'group', 'shadow', 'passwd'].map(b.path));
  t.ok(pair.logged.includes('deleted user bob, as on the management node'));
});

test('without a change, nothing is written and the same objects are returned', async (t) => {
  const { pair, a } = await newPair(t);
  for (const isContinuing of [true, false]) {
    const { saved, memory } = await pair.merge(a, { isContinuing });
    t.equal(saved, pair.saved);
    t.equal(memory, a.memory);
  }
  t.strictSame([pair.kept, pair.logged], [[], []]);
});

test('an edit on the passive host moves only if the hosts had agreed and the management node has no edit', async (t) => {
  const { pair, a, b } = await newPair(t, (host) => host.addUser('carol', 1003));
  b.setPassword('carol', 'never agreed');
  await pair.follow(b);
  for (const user of ['alice', 'bob', 'root']) b.setPassword(user, 'passive');
  a.setPassword('bob', 'active');
  t.strictSame(await move(pair), []);
  await pair.settle(a);
  t.strictSame(['alice', 'bob', 'carol', 'root'].map(a.password), ['passive', 'active', '$6$carol', 'passive']);
  t.strictSame(b.texts(), a.texts());
});

test('a version that a host took without recording it is not mistaken for its own edit', async (t) => {
  const { pair, a, b } = await newPair(t);
  await pair.follow(b);
  a.setPassword('alice', 'temporary');
  a.setMember('wheel', 'alice');
  await pair.settle(a);
  await pair.merge(b);
  await pair.settle(a);
  a.setPassword('alice', '$6$alice');
  a.setMember('wheel', 'alice', false);
  await move(pair);
  t.strictSame([b.password('alice'), b.members('wheel')], ['$6$alice', ['bob']]);
});

test('changes to different members on each host both survive', async (t) => {
  const { pair, a, b } = await newPair(t, (host) => host.addUser('carol', 1003));
  await pair.follow(b);
  a.setMember('wheel', 'alice');
  b.setMember('wheel', 'bob', false);
  b.setMember('wheel', 'carol');
  await move(pair);
  t.strictSame(b.members('wheel'), ['carol', 'alice']);
});

test('a deleted account stays deleted although the other host has changed it, but the active node can create it again', async (t) => {
  const { pair, a, b } = await newPair(t);
  await pair.follow(b);
  b.set('passwd', 'bob', 2, 1777);
  b.setMember('alice', 'bob');
  a.deleteUser('bob');
  await move(pair);
  t.strictSame(b.texts(), a.texts());
  await pair.settle(a);
  a.addUser('bob', 1002);
  await pair.settle(a);
  await pair.settle(b);
  t.strictSame([b.uid('bob'), b.members('wheel')], ['1002', []]);
});

test("renamed and renumbered accounts move, and the host's own user follows its group", async (t) => {
  const { pair, a, b } = await joinedPair(t);
  b.addUser('own', 1500, 1001);
  for (const file of ['passwd', 'shadow']) a.set(file, 'bob', 0, 'robert');
  a.setMember('wheel', 'bob', false);
  a.set('passwd', 'alice', 2, 2001);
  a.renumberGroup('alice', 2001);
  t.strictSame(await move(pair), []);
  t.strictSame(['bob', 'robert', 'alice'].map(b.uid), [undefined, '1002', '2001']);
  t.equal(b.row('passwd', 'own')[3], '2001');
  t.strictSame(b.inconsistencies(), []);
});

test("taking changes saves nothing, but the host's own user is saved with its group's new name", async (t) => {
  const { pair, a, b } = await joinedPair(t, (host) => host.addGroup('staff', 2000));
  a.addUser('carol', 1003);
  a.deleteUser('bob');
  await pair.settle(a);
  t.equal((await pair.merge(b)).saved, pair.saved);
  t.strictSame(b.texts(), a.texts());

  await pair.settle(a);
  b.addUser('dave', 1004, 2000);
  for (const file of ['group', 'gshadow']) a.set(file, 'staff', 0, 'crew');
  t.strictSame(await move(pair), []);
  t.equal(pair.saved.entries.find(({ name }) => name === 'user:dave').group, 'crew');
});

test('a name with two ids changes neither side until the administrator chooses', async (t) => {
  const { pair, a, b } = await newPair(t);
  a.addUser('carol', 1003, 10);
  a.setMember('alice', 'carol');
  b.addUser('carol', 1500, 10);
  b.setMember('wheel', 'carol');
  const before = [a.texts(), b.texts()];
  const expected = ['user:carol clash: user carol has UID 1500 on this host, but has UID 1003 on the management node'];
  t.strictSame(reasons(await move(pair)), expected);
  t.strictSame(reasons(await pair.settle(b)), expected);
  t.strictSame(await pair.settle(a), []);
  t.strictSame([a.texts(), b.texts()], before);
  t.strictSame(await pair.settle(b, { keepOwn: ['user:carol'] }), []);
  t.strictSame(await pair.settle(a), []);
  t.equal(a.uid('carol'), '1500');
});

test('an id with two names holds both accounts and the users of a clashing group, until one is deleted', async (t) => {
  const { pair, a, b } = await joinedPair(t);
  a.addUser('carol', 1003);
  a.addUser('dave', 1004, 1003);
  a.setMember('wheel', 'dave');
  b.addUser('own', 1003);
  const before = b.texts();
  t.strictSame(reasons(await move(pair)), [
    'group:carol clash: GID 1003 is group own on this host, but group carol on the management node',
    'user:carol clash: UID 1003 is user own on this host, but user carol on the management node',
    'user:dave clash: user dave needs the group carol, which is missing or differs on this host',
  ]);
  t.strictSame(b.texts(), before);
  b.deleteUser('own');
  t.strictSame(await pair.settle(b), []);
  t.strictSame(b.texts(), a.texts());
});

test('two names that the management node has for one id are no conflict', async (t) => {
  const { pair, a, b } = await newPair(t);
  a.addUser('alias', 1001, 1001);
  t.strictSame(await move(pair), []);
  t.strictSame(b.texts(), a.texts());
});

test("a deleted group stays while it is the primary group of the host's own user", async (t) => {
  const { pair, a, b } = await joinedPair(t);
  b.addUser('own', 1500, 1002);
  a.deleteUser('bob');
  t.strictSame(reasons(await move(pair)), [
    'group:bob clash: group bob is deleted on the management node, but is the primary group of user own on this host',
  ]);
  t.strictSame([b.uid('bob'), b.inconsistencies()], [undefined, []]);
  t.strictSame(await pair.settle(a), []);
  t.equal(a.row('group', 'bob'), undefined);
});

test('system accounts are only reported, but their groups get ordinary users by name', async (t) => {
  const { pair, a, b } = await newPair(t, (host) => host.addUser('old', 900));
  a.deleteUser('old');
  a.addUser('munge', 990, 10);
  a.setMember('alice', 'munge');
  a.addGroup('docker', 980);
  b.addGroup('docker', 970);
  a.addUser('carol', 1003, 980);
  a.setMember('docker', 'alice');
  const conflicts = await move(pair);
  t.strictSame(
    conflicts.map(({ name, kind, files }) => [name, kind, files]),
    [
      ['group:docker', 'system', ['/etc/group']],
      ['user:munge', 'system', ['/etc/passwd', '/etc/shadow']],
    ],
  );
  t.strictSame([b.uid('old'), b.uid('munge'), b.row('passwd', 'carol')[3]], ['900', undefined, '970']);
  t.strictSame([b.members('docker'), b.inconsistencies()], [['alice'], []]);
  await pair.settle(b);
  t.strictSame(await pair.settle(a).then((found) => found.map(({ name }) => name).sort()), ['group:old', 'user:old']);
  t.strictSame(a.members('alice'), ['munge']);
});

test('an ordinary account clashes with a system account of its name', async (t) => {
  const { pair, a, b } = await newPair(t);
  a.addUser('slurm', 1003, 10);
  b.addUser('slurm', 202, 10);
  t.match(await move(pair), [{ name: 'user:slurm', kind: 'clash' }]);
  t.equal(b.uid('slurm'), '202');
});

test("an account in only one host's range of ordinary ids moves, and so does its deletion", async (t) => {
  const { pair, a, b } = await newPair(t);
  a.write('login.defs', '#UID_MAX 5\r\nUID_MAX\t\t90000\r\n GID_MAX 90000 # raised\r\n');
  a.addUser('carol', 64_000);
  await move(pair);
  t.strictSame(b.texts(), a.texts());
  await pair.settle(b);
  await pair.settle(a);
  a.deleteUser('carol');
  await move(pair);
  t.equal(b.uid('carol'), undefined);
});

test('an ignored account does not move, and is not taken for deleted when it is no longer ignored', async (t) => {
  const { pair, a, b } = await newPair(t);
  a.addUser('carol', 1003, 10);
  a.setMember('alice', 'carol');
  await pair.settle(a);
  pair.ignored = ['user:carol'];
  const before = b.texts();
  t.strictSame(await pair.settle(b), []);
  t.strictSame(b.texts(), before);
  pair.ignored = [];
  await pair.settle(b);
  t.strictSame(b.texts(), a.texts());
});

test('comments, NIS lines and bytes that are not UTF-8 stay, and a missing gshadow is not created', async (t) => {
  const { pair, a, b } = await newPair(t);
  const before = b.read('passwd');
  b.write('passwd', `# caf\xe9\n${before}\n-eve::::::\n+`);
  rmSync(b.path('gshadow'));
  a.addUser('carol', 1003);
  a.set('passwd', 'carol', 4, 'Ren\xe9e');
  a.setMember('wheel', 'from-ldap');
  a.set('gshadow', 'alice', 2, 'bob');
  await move(pair);
  t.equal(b.read('passwd'), `# caf\xe9\n${before}\ncarol:x:1003:1003:Ren\xe9e:/home/carol:/bin/bash\n-eve::::::\n+\n`);
  t.equal(b.read('group'), a.read('group'));
  t.notOk(existsSync(b.path('gshadow')));
  const texts = a.texts();
  await pair.settle(b);
  await pair.settle(a);
  t.strictSame(a.texts(), texts);
});

test('a file that was cut short anywhere is never saved as a deletion', async (t) => {
  const { pair, a } = await newPair(t, (host) => host.setMember('bob', 'alice'));
  for (const file of ['passwd', 'shadow', 'group', 'gshadow']) {
    const text = a.read(file);
    const saved = [];
    for (let length = 0; length < text.length - 1; length++) {
      a.write(file, text.slice(0, length));
      const result = await pair.merge(a).catch(() => undefined);
      if (result?.saved.entries.some(({ isDeleted }) => isDeleted)) saved.push(text.slice(0, length));
    }
    a.write(file, text);
    t.strictSame(saved, [], file);
  }
});

test('a takeover repairs a shadow file that has lost lines', async (t) => {
  const { pair, a, b } = await newPair(t);
  await pair.follow(b);
  b.remove('bob', 'shadow', 'gshadow');
  await move(pair);
  t.strictSame(b.texts(), a.texts());
});

test('the summaries of 10,000 users have no hashes, and are small', async (t) => {
  const pair = new Pair(t.testdir());
  const lines = (line) => Array.from({ length: 10_000 }, (_, index) => line(`user${index}`, 2000 + index)).join('\n');
  pair.a.append(
    'passwd',
    lines((name, id) => `${name}:x:${id}:${id}::/home/${name}:/bin/bash`),
  );
  pair.a.append(
    'shadow',
    lines((name) => `${name}:$6$${name}:20000:0:99999:7:::`),
  );
  pair.a.append(
    'group',
    lines((name, id) => `${name}:x:${id}:`),
  );
  pair.a.append(
    'gshadow',
    lines((name) => `${name}:!::`),
  );
  await pair.settle(pair.a);
  for (const summary of [summarizeSaved(pair.saved), await summarizeHost(pair.a.memory, pair.a.root)]) {
    const text = JSON.stringify(summary);
    t.notOk(text.includes('$6$'));
    t.ok(deflateSync(text).length < 400_000, `${deflateSync(text).length} bytes`);
  }
});
