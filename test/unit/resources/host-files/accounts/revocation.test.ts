import { test } from 'tap';
import { follow, type Host, joinedPair, kinds, move, newPair } from './pair';

const expiry = (host: Host, user: string) => host.row('shadow', user)[7];

test('the passive host gets each kind of revocation, and asks only for what differs', async (t) => {
  const { pair, a, b } = await joinedPair(t, (host) => {
    host.addUser('carol', 1003);
    host.addUser('dave', 1004);
    host.setMember('wheel', 'carol');
  });
  t.strictSame(pair.fetched, []);
  a.deleteUser('bob');
  a.lock('alice');
  a.set('shadow', 'alice', 7, 1);
  a.setMember('wheel', 'carol', false);
  a.setPassword('root', '$6$second');
  t.strictSame(await follow(pair), []);
  t.strictSame(b.texts(), a.texts());
  const changed = ['group:bob', 'member:wheel:bob', 'member:wheel:carol', 'password:root', 'user:alice', 'user:bob'];
  t.strictSame(pair.fetched.toSorted(), changed);

  pair.kept.length = 0;
  t.equal((await pair.merge(b)).saved, pair.saved);
  t.strictSame(pair.kept, [], 'a start has nothing to install');
});

test('an earlier listing that was put back gives nobody access again', async (t) => {
  const { pair, a, b } = await newPair(t);
  a.setMember('wheel', 'alice');
  await pair.settle(a);
  const earlier = pair.saved;
  a.setMember('wheel', 'alice', false);
  await pair.settle(a);
  await t.rejects(pair.follow(b, earlier), /changed again/);
  t.strictSame(b.members('wheel'), ['bob']);
});

const locks: Record<string, [lock: (host: Host) => void, isLocked: (host: Host) => boolean]> = {
  'usermod -L': [(host) => host.lock('bob'), (host) => host.isLocked('bob')],
  'usermod -p *': [(host) => host.setPassword('bob', '*'), (host) => /^[!*]/.test(host.password('bob'))],
  'usermod -e 1': [(host) => host.set('shadow', 'bob', 7, 1), (host) => expiry(host, 'bob') === '1'],
  'usermod -s nologin': [
    (host) => host.set('passwd', 'bob', 6, '/sbin/nologin'),
    (host) => host.row('passwd', 'bob')[6] === '/sbin/nologin',
  ],
};

for (const [command, [lock, isLocked]] of Object.entries(locks)) {
  test(`${command} on the passive host outlasts a new password on the active one, is reported, and then moves`, async (t) => {
    const { pair, a, b } = await joinedPair(t);
    lock(b);
    a.setPassword('bob', '$6$new');
    t.strictSame(await follow(pair), ['user:bob']);
    t.strictSame((await pair.forecast(b)).locked, ['user:bob']);
    t.ok(isLocked(b));
    t.match(b.password('bob'), '$6$new');
    await move(pair);
    t.strictSame(await pair.follow(a), []);
    t.ok(isLocked(a));
  });

  test(`${command} on the active host is lifted there, and that moves`, async (t) => {
    const { pair, a, b } = await joinedPair(t);
    const before = a.texts();
    lock(a);
    await follow(pair);
    t.ok(isLocked(b));
    a.write('passwd', before[0]);
    a.write('shadow', before[1]);
    t.strictSame(await follow(pair), []);
    t.strictSame(b.texts(), before);
  });
}

test('the first password of a new account moves', async (t) => {
  const { pair, a, b } = await newPair(t, (host) => host.setPassword('bob', '!!'));
  a.setPassword('bob', '$6$new');
  await follow(pair);
  t.equal(b.password('bob'), '$6$new');
});

test('the passive host does not give back what the active one has revoked', async (t) => {
  const { pair, a, b } = await joinedPair(t);
  a.lock('bob');
  a.setMember('wheel', 'bob', false);
  a.deleteUser('alice');
  await follow(pair);
  b.setPassword('bob', '$6$new');
  b.setMember('wheel', 'bob');
  b.addUser('alice', 1001);
  t.strictSame(kinds(await move(pair)), ['group:alice own', 'user:alice own']);
  await pair.follow(a);
  for (const host of [a, b]) t.strictSame([host.password('bob'), host.members('wheel')], ['!$6$new', []]);
  t.equal(a.uid('alice'), undefined);
});

test('a deletion on the passive host stays, is reported, and waits for a choice', async (t) => {
  const { pair, a, b } = await joinedPair(t);
  b.deleteUser('bob');
  a.setPassword('bob', '$6$new');
  t.strictSame((await follow(pair)).toSorted(), ['group:bob', 'user:bob']);
  t.strictSame(kinds(await move(pair)), ['group:bob lost', 'user:bob lost']);
  await pair.follow(a);
  t.strictSame([a.uid('bob'), b.uid('bob')], ['1002', undefined]);
  t.strictSame(await pair.settle(b, { keepOwn: ['user:bob'] }), []);
  await pair.follow(a);
  t.strictSame(a.texts(), b.texts());
});

const withTwoIds = (host: Host, isFirst: boolean) => {
  host.addUser('ops', isFirst ? 1500 : 1501);
  host.setMember('wheel', 'ops');
};

for (const place of ['a', 'b']) {
  test(`with two ids, what is revoked while ${place} is active ends on both hosts`, async (t) => {
    const { pair, a, b } = await joinedPair(t, withTwoIds);
    const [active, passive] = place === 'a' ? [a, b] : [b, a];
    const spread = async () => {
      for (const _ of [1, 2]) await pair.settle(active);
      await pair.follow(passive);
    };
    await spread();
    t.strictSame([a.uid('ops'), b.uid('ops'), passive.members('wheel')], ['1500', '1501', ['bob', 'ops']]);
    active.lock('ops');
    await spread();
    t.ok(passive.isLocked('ops') && active.isLocked('ops'));
    active.setMember('wheel', 'ops', false);
    await spread();
    t.strictSame([a.members('wheel'), b.members('wheel')], [['bob'], ['bob']]);
    active.deleteUser('ops');
    await spread();
    t.strictSame([a.uid('ops'), b.texts()], [undefined, a.texts()]);
    t.strictSame(await pair.settle(passive), []);
  });
}

test('a host that has missed a deletion does not take the former account for the next one of that name', async (t) => {
  const { pair, a, b } = await joinedPair(t, withTwoIds);
  b.setMember('alice', 'ops');
  a.deleteUser('ops');
  await pair.settle(a);
  a.addUser('ops', 1600);
  await follow(pair);
  t.strictSame(b.texts(), a.texts());
});

test('with two ids, neither a password nor a new membership moves', async (t) => {
  const { pair, a, b } = await joinedPair(t, withTwoIds);
  const before = b.texts();
  a.setPassword('ops', '$6$new');
  a.setMember('alice', 'ops');
  await follow(pair);
  t.strictSame(b.texts(), before);
});

test('a deletion spares a system account of the same name', async (t) => {
  const { pair, a, b } = await joinedPair(t, (host, isFirst) => host.addUser('slurm', isFirst ? 1500 : 202));
  a.deleteUser('slurm');
  await follow(pair);
  t.equal(b.uid('slurm'), '202');
});

const withOwnRootPassword = (host: Host, isFirst: boolean) => host.setPassword('root', isFirst ? '$6$a' : '$6$b');

for (const place of ['a', 'b']) {
  test(`each host keeps root's first password, until it is changed while ${place} is active`, async (t) => {
    const { pair, a, b } = await joinedPair(t, withOwnRootPassword);
    const [active, passive] = place === 'a' ? [a, b] : [b, a];
    for (const host of [b, a, passive, active, active]) await pair.settle(host);
    await pair.follow(passive);
    t.strictSame([a.password('root'), b.password('root')], ['$6$a', '$6$b']);
    active.setPassword('root', '$6$new');
    t.strictSame(await pair.settle(active), []);
    await pair.follow(passive);
    t.equal(passive.password('root'), '$6$new');
  });
}

test("root's password moves at a start too, and the active node's wins", async (t) => {
  const { pair, a, b } = await newPair(t, withOwnRootPassword);
  a.setPassword('root', '$6$new');
  t.strictSame(await move(pair), []);
  t.equal(b.password('root'), '$6$new');
});

test("an empty password of root is not saved, and does not replace the other host's", async (t) => {
  const { pair, a, b } = await joinedPair(t);
  a.setPassword('root', '');
  await follow(pair);
  for (const host of [b, a, b]) await pair.settle(host);
  t.strictSame([a.password('root'), b.password('root')], ['', '$6$first']);
  await pair.settle(a);
  a.setPassword('root', '$6$new');
  await follow(pair);
  t.equal(b.password('root'), '$6$new');
});

test("a user's empty password ends the former one on the other host, and opens nothing there", async (t) => {
  const { pair, a, b } = await joinedPair(t);
  a.setPassword('bob', '');
  await follow(pair);
  await move(pair);
  await pair.follow(a);
  t.strictSame([a.password('bob'), b.password('bob')], ['', '!']);
});

test('when the saved accounts go back, as with a snapshot, what was revoked since stays revoked', async (t) => {
  const { pair, a, b } = await joinedPair(t, (host) => host.addUser('carol', 1003));
  const snapshot = pair.saved;
  a.deleteUser('carol');
  a.lock('alice');
  a.setMember('wheel', 'bob', false);
  a.setPassword('root', '$6$new');
  await follow(pair);
  const texts = a.texts();
  pair.saved = snapshot;
  pair.last = undefined;
  await pair.follow(b);
  t.strictSame(await pair.settle(b), []);
  await pair.follow(a);
  t.strictSame([a.texts(), b.texts()], [texts, texts]);
});

const withInstaller = (host: Host, isFirst: boolean) => {
  if (isFirst) return;
  host.addUser('installer', 1000);
  host.setMember('wheel', 'installer');
};

for (const [when, makePair] of Object.entries({ after: joinedPair, without: newPair })) {
  test(`an account that the joining host had stays there, ${when} a merge as the passive host`, async (t) => {
    const { pair, a, b } = await makePair(t, withInstaller);
    const before = [a.texts(), b.texts()];
    for (const _ of [1, 2]) {
      t.strictSame(kinds((await pair.forecast(b)).conflicts), ['group:installer own', 'user:installer own']);
      for (const host of [b, b, a]) await pair.settle(host);
      await pair.follow(b);
    }
    t.strictSame([a.texts(), b.texts()], before);
  });
}

test('the administrator adopts or removes such an account', async (t) => {
  for (const choice of ['keepOwn', 'takeSaved']) {
    const { pair, a, b } = await joinedPair(t, withInstaller);
    await move(pair);
    t.strictSame(await pair.settle(b, { [choice]: ['user:installer'] }), []);
    await pair.follow(a);
    t.strictSame(a.texts(), b.texts());
    t.strictSame(a.members('wheel'), choice === 'keepOwn' ? ['bob', 'installer'] : ['bob']);
  }
});

test('an account that is added to the passive host later moves at a takeover', async (t) => {
  const { pair, a, b } = await joinedPair(t, withInstaller);
  b.addUser('later', 1600);
  await follow(pair);
  await move(pair);
  await pair.follow(a);
  t.strictSame([a.uid('later'), a.uid('installer')], ['1600', undefined]);
});

test('a membership that only the joining host had stays there, and is named, until the administrator chooses', async (t) => {
  for (const choice of ['keepOwn', 'takeSaved']) {
    const { pair, a, b } = await joinedPair(t, (host, isFirst) => host.setMember('wheel', 'alice', !isFirst));
    t.match((await pair.forecast(b)).conflicts, [{ name: 'user:alice', reason: 'in group wheel only on this host' }]);
    for (const _ of [1, 2]) t.strictSame(kinds(await pair.settle(b)), ['user:alice own']);
    await pair.follow(a);
    t.strictSame([a.members('wheel'), b.members('wheel')], [['bob'], ['bob', 'alice']]);
    t.strictSame(await pair.settle(b, { [choice]: ['user:alice'] }), []);
    await pair.follow(a);
    t.strictSame([a.members('wheel').includes('alice'), a.texts()], [choice === 'keepOwn', b.texts()]);
  }
});

test("a new host's administrator stays, although the pair has once deleted another of that name", async (t) => {
  const { pair, a, b } = await newPair(t, (host, isFirst) => {
    host.addUser('admin', isFirst ? 1000 : 1700);
    host.setMember('wheel', 'admin');
  });
  a.deleteUser('admin');
  const before = b.texts();
  for (const _ of [1, 2]) await follow(pair);
  t.strictSame([kinds(await move(pair)), b.texts()], [['group:admin own', 'user:admin own'], before]);
});

for (const host of ['a joining host', 'a host that release 0.13.0 has compared']) {
  test(`the lock of ${host} may be outdated, so it is a conflict, and is not saved`, async (t) => {
    const { pair, a, b } = await newPair(t, (one) => one.lock('bob'));
    if (host.includes('0.13.0'))
      b.memory = { agreed: Object.fromEntries(pair.saved.entries.map(({ name, stamp }) => [name, stamp])) };
    a.setPassword('bob', '$6$bob');
    for (const _ of [1, 2]) await follow(pair);
    for (const _ of [1, 2]) t.strictSame(kinds(await pair.settle(b)), ['user:bob own']);
    await pair.follow(a);
    t.strictSame([a.isLocked('bob'), b.isLocked('bob')], [false, true]);
  });
}

test('with two ids, the removal of the hash moves as a lock, but an account that never had one locks nothing', async (t) => {
  for (const first of ['$6$ops', '!']) {
    const { pair, a, b } = await joinedPair(t, (host, isFirst) => {
      withTwoIds(host, isFirst);
      if (isFirst) host.setPassword('ops', first);
    });
    a.setPassword('ops', '*');
    await follow(pair);
    t.equal(b.isLocked('ops'), first !== '!');
  }
});

test("neither root's lock nor its expiry moves, and a new password opens a host that was installed with root locked", async (t) => {
  const { pair, a, b } = await joinedPair(t, (host, isFirst) => isFirst || host.lock('root'));
  a.set('shadow', 'root', 7, 1);
  a.setPassword('root', '$6$new');
  await follow(pair);
  a.lock('root');
  await follow(pair);
  await move(pair);
  t.strictSame([b.password('root'), expiry(b, 'root')], ['$6$new', '']);
});
