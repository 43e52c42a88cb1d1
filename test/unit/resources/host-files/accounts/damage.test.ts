import { test } from 'tap';
import { follow, type Host, joinedPair, move } from './pair';

const names = (count: number) => Array.from({ length: count }, (_, index) => `user${index}`);
const withUsers = (count: number, gid?: number) => (host: Host) => {
  for (const [index, name] of names(count).entries()) host.addUser(name, 2000 + index, gid);
};

function cut(host: Host, lines: number, ...files: string[]): void {
  for (const file of files) host.write(file, `${host.read(file).split('\n').slice(0, lines).join('\n')}\n`);
}

const damages: Record<string, [prepare: (host: Host) => void, damage: (host: Host) => void]> = {
  'passwd and shadow lose their last two users': [withUsers(2), (host) => cut(host, 3, 'passwd', 'shadow')],
  'passwd and shadow lose ten users of one group': [withUsers(10, 10), (host) => cut(host, 3, 'passwd', 'shadow')],
  'passwd is cut, and shadow is sorted': [
    (host) => host.addUser('adam', 2000),
    (host) => {
      cut(host, 3, 'passwd');
      host.write('shadow', `${host.read('shadow').trim().split('\n').sort().join('\n')}\n`);
    },
  ],
  'shadow is cut': [withUsers(1), (host) => cut(host, 3, 'shadow')],
  'group and gshadow are cut': [withUsers(1), (host) => cut(host, 4, 'group', 'gshadow')],
  'a line of passwd loses a field': [
    withUsers(1),
    (host) => host.write('passwd', host.read('passwd').replace(':/home/user0', '')),
  ],
  'ten users are deleted at once': [withUsers(10), (host) => names(10).map((name) => host.deleteUser(name))],
};

for (const [title, [prepare, damage]] of Object.entries(damages)) {
  test(`if ${title}, that is held and reported, while other changes move`, async (t) => {
    const { pair, a, b } = await joinedPair(t, prepare);
    b.lock('alice');
    const expected = b.texts();
    b.setPassword('alice', '$6$alice');
    damage(a);
    a.lock('alice');
    const damaged = a.texts();
    for (const _ of [1, 2]) t.strictSame(new Set((await pair.settle(a)).map(({ kind }) => kind)), new Set(['lost']));
    await pair.follow(b);
    t.strictSame([a.texts(), b.texts()], [damaged, expected]);

    await pair.settle(a, { takeSaved: ['/etc/passwd'] });
    t.strictSame([await pair.settle(a), a.inconsistencies()], [[], []]);
    t.strictSame(a.names('passwd').sort(), b.names('passwd').sort());
  });
}

test('a deletion that is held moves once it is confirmed', async (t) => {
  const { pair, a, b } = await joinedPair(t, withUsers(12));
  for (const name of ['bob', ...names(12)]) a.deleteUser(name);
  await follow(pair);
  t.strictSame(await pair.settle(a, { keepOwn: ['/etc/passwd'] }), []);
  await pair.follow(b);
  t.strictSame([b.names('passwd'), b.texts()], [['root', 'alice'], a.texts()]);
});

test('a deletion that is held is still reported after a takeover, and is not undone', async (t) => {
  const { pair, a } = await joinedPair(t, withUsers(12));
  for (const name of names(12)) a.deleteUser(name);
  await move(pair);
  t.equal((await pair.follow(a)).length, 24);
  t.equal(a.uid('user0'), undefined);
});

test('a system group that damage has taken keeps its members on the other host, and is never made up', async (t) => {
  const { pair, a, b } = await joinedPair(t);
  a.remove('wheel', 'group');
  await follow(pair);
  t.strictSame(b.members('wheel'), ['bob']);
  t.match(await pair.settle(a, { takeSaved: ['/etc/passwd'] }), [{ name: 'group:wheel', kind: 'lost' }]);
  t.equal(a.row('group', 'wheel'), undefined);
  await pair.settle(a, { keepOwn: ['/etc/passwd'] });
  await follow(pair);
  t.strictSame(b.members('wheel'), []);
});

test('the report ends when the files are repaired by hand', async (t) => {
  const { pair, a } = await joinedPair(t, withUsers(3));
  const [passwd, shadow] = a.texts();
  cut(a, 1, 'passwd', 'shadow');
  await pair.settle(a);
  a.write('passwd', passwd);
  a.write('shadow', shadow);
  t.strictSame(await pair.settle(a), []);
  t.notOk(pair.saved.entries.some(({ isDeleted }) => isDeleted));
  t.strictSame(pair.saved.lost, []);
});

test('nine deletions at once move, and so does a single user that an editor has removed', async (t) => {
  const { pair, a, b } = await joinedPair(t, withUsers(9));
  for (const name of names(9)) a.deleteUser(name);
  t.strictSame(await pair.settle(a), []);
  a.remove('bob', 'passwd', 'shadow');
  await follow(pair);
  t.strictSame(b.names('passwd'), ['root', 'alice']);
});

test('the next active node reports a deletion that was held, until the accounts are deleted there or kept', async (t) => {
  const { pair, a, b } = await joinedPair(t, withUsers(10, 10));
  const stillOpen = async () => (await pair.merge(b)).stillOpen.length;
  for (const name of names(10)) a.deleteUser(name);
  await move(pair);
  await pair.settle(b);
  t.equal(await stillOpen(), 10);
  b.deleteUser('user0');
  await pair.settle(b);
  t.equal(await stillOpen(), 9);
  await pair.settle(b, { keepOwn: ['/etc/passwd'] });
  t.strictSame([await stillOpen(), b.uid('user1')], [0, '2001']);
});
