import { existsSync } from 'node:fs';
import { test } from 'tap';
import { follow, type Host, joinedPair, move, newPair } from './pair';

test("the members on a group's further lines move, and stay on their lines", async (t) => {
  const { pair, a, b } = await joinedPair(t, (host) => {
    host.addUser('carol', 1003);
    host.append('group', 'wheel:x:10:alice\nwheel:x:11:other');
  });
  const wheel = (host: Host) => host.read('group').match(/^wheel.*/gm);
  a.write('group', a.read('group').replace('wheel:x:10:alice', 'wheel:x:10:alice,carol'));
  await move(pair);
  await pair.settle(a);
  for (const host of [a, b])
    t.strictSame(wheel(host), ['wheel:x:10:bob', 'wheel:x:10:alice,carol', 'wheel:x:11:other']);
  a.write('group', a.read('group').replace('wheel:x:10:alice,', 'wheel:x:10:'));
  await follow(pair);
  t.strictSame(wheel(b), ['wheel:x:10:bob', 'wheel:x:10:carol', 'wheel:x:11:other']);
});

test('the short lines that shadow-utils accepts are read, and one that it skips stops nothing', async (t) => {
  const { pair, a, b } = await joinedPair(t);
  a.append('group', 'hpc:x:2000');
  a.append('gshadow', 'hpc:!::');
  a.append(
    'passwd',
    'old:x:1003:2000::/home/old:/bin/sh\nolder:x:1004:2000::/home/older:/bin/sh\nnonsense\nx:x:y:0:::',
  );
  a.append('shadow', 'old:$6$old:1:0:9:7::\nolder:$6$older:1:0:9');
  b.append('group', 'nonsense');
  await follow(pair);
  t.match(b.read('group'), /^nonsense\nhpc:x:2000:\n$/m);
  t.match(b.read('shadow'), 'old:$6$old:1:0:9:7:::\nolder:$6$older:1:0:9::::\n');
  t.strictSame(b.names('passwd'), ['root', 'alice', 'bob', 'old', 'older']);
  const before = a.texts();
  t.strictSame([await move(pair), await pair.settle(a), a.texts()], [[], [], before]);
});

test("ids above UID_MAX are ordinary, apart from nobody and systemd's ranges", async (t) => {
  const { pair, a, b } = await joinedPair(t);
  for (const id of [999, 60_000, 60_001, 61_000, 64_055, 65_534, 65_536, 70_001, 1_500_000, 4_294_967_294])
    a.addUser(`u${id}`, id);
  await follow(pair);
  t.strictSame(b.names('passwd').slice(3), ['u60000', 'u61000', 'u65536', 'u70001', 'u1500000']);
});

test('the ranges of subuid and subgid arrive, change and go with their account', async (t) => {
  const { pair, a, b } = await joinedPair(t, (host) => {
    host.write('subuid', 'root:1000000:9\nalice:100000:10\n1002:200000:10\n');
    host.write('subgid', 'alice:100000:10\n');
  });
  a.deleteUser('bob');
  a.addUser('carol', 1003);
  a.write('subuid', 'root:1000000:9\nalice:100000:10\ncarol:300000:10\ncarol:400000:10\n');
  a.write('subgid', 'carol:300000:10\n');
  await follow(pair);
  for (const file of ['subuid', 'subgid']) t.equal(b.read(file), a.read(file));
});

test('a host without subuid gets none, and does not erase the ranges', async (t) => {
  const { pair, a, b } = await newPair(t, (host, isFirst) => {
    for (const file of isFirst ? ['subuid', 'subgid'] : []) host.write(file, 'bob:100000:10\n');
  });
  await pair.follow(b);
  await move(pair);
  b.setPassword('bob', '$6$new');
  await pair.settle(b);
  await pair.follow(a);
  t.strictSame(
    [existsSync(b.path('subuid')), a.read('subuid'), a.password('bob')],
    [false, 'bob:100000:10\n', '$6$new'],
  );
});

test('what release 0.13.0 has stored is merged, and nothing is taken for a lock, a loss or a gift', async (t) => {
  const { pair, a, b } = await newPair(t, (host) => {
    host.addUser('far', 70_001, 10);
    host.setPassword('alice', '!');
    for (const file of ['subuid', 'subgid']) host.write(file, 'bob:100000:10\n');
  });
  // It knew neither subIds nor ordinary ids above UID_MAX, and its stamps had no order and no marks.
  const entries = pair.saved.entries.map(({ subIds, ...entry }) => ({
    ...(entry.name === 'user:far' ? { name: entry.name, id: entry.id, isSystem: true } : entry),
    stamp: 'AAAAAAAA',
  }));
  pair.saved = { entries, unsettled: [] };
  for (const host of [a, b])
    host.memory = { agreed: Object.fromEntries(entries.map(({ name }) => [name, 'AAAAAAAA'])) };
  b.addUser('installer', 1000);
  a.setPassword('alice', '$6$new');
  a.lock('far');
  t.strictSame(await follow(pair), []);
  t.strictSame([b.password('alice'), b.isLocked('far'), b.read('subuid')], ['$6$new', true, 'bob:100000:10\n']);
  await move(pair);
  await pair.follow(a);
  t.equal(a.uid('installer'), undefined);
});

test('a host that takes over from release 0.13.0 does not save its version of an account above UID_MAX', async (t) => {
  const { pair, a, b } = await newPair(t, (host) => host.addUser('far', 70_001, 10));
  const asSystem = ({ name, id, stamp }) => ({ name, id, stamp, isSystem: true });
  pair.saved = {
    unsettled: [],
    entries: pair.saved.entries.map((one) => (one.name === 'user:far' ? asSystem(one) : one)),
  };
  a.setPassword('far', '$6$new');
  for (const _ of [1, 2]) t.match(await pair.settle(b), [{ name: 'user:far', kind: 'own' }]);
  await pair.follow(a);
  t.equal(a.password('far'), '$6$new');
});

test("subordinate ids that a new user shares with one of the host's own are logged", async (t) => {
  const { pair, a } = await joinedPair(t, (host, isFirst) => {
    if (!isFirst) for (const [index, name] of ['installer', 'apart'].entries()) host.addUser(name, 1500 + index);
    for (const file of ['subuid', 'subgid']) host.write(file, isFirst ? '' : 'installer:100:10\napart:115:10\n');
  });
  a.addUser('carol', 1003);
  a.write('subuid', 'carol:105:10\n');
  await follow(pair);
  const lines = pair.logged.filter((line) => line.includes('subordinate'));
  t.strictSame(
    [lines.length, lines[0].startsWith('user installer now shares subordinate ids with user carol')],
    [1, true],
  );
});
