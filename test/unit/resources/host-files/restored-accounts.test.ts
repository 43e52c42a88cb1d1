import { type Test, test } from 'tap';
import { Deadline } from '../../../../lib/ocf/deadline';
import { readAccountFiles } from '../../../../lib/resources/host-files/accounts/file-access';
import { parseAccounts } from '../../../../lib/resources/host-files/accounts/file-format';
import { accountsForNewHosts, rebuiltAccounts } from '../../../../lib/resources/host-files/restored-accounts';
import { follow, Host, joinedPair, kinds, type Pair } from './accounts/pair';

/** A restore on that host after the loss of the index. Returns the conflicts. */
async function restoreOn(pair: Pair, host: Host, backup) {
  const accounts = parseAccounts(await readAccountFiles(host.root, Deadline.in(30_000)));
  pair.saved = JSON.parse(JSON.stringify(rebuiltAccounts(backup, accounts, host.memory)));
  pair.last = undefined;
  return kinds(await pair.settle(host));
}

/** a is active. The pair has got `brief` and `later` since the backup. */
async function backedUpPair(t: Test) {
  const { pair, a, b } = await joinedPair(t, (host) => {
    host.addUser('cat', 1003);
    for (const user of ['alice', 'cat']) host.setMember('wheel', user);
  });
  const backup = pair.saved;
  a.addUser('brief', 1004);
  a.addUser('later', 1005);
  a.setPassword('bob', '$6$second');
  await follow(pair);
  return { pair, a, b, backup };
}

function revoke(host: Host): void {
  for (const user of ['alice', 'brief']) host.deleteUser(user);
  host.lock('bob');
  host.setMember('wheel', 'cat', false);
  host.setPassword('root', '$6$new');
}

const revoked = { users: ['bob', 'cat', 'later', 'root'], bob: '!$6$second', wheel: ['bob'], root: '$6$new' };

function accessOn(host: Host) {
  const [bob, root] = ['bob', 'root'].map(host.password);
  return { users: host.names('passwd').sort(), bob, wheel: host.members('wheel'), root };
}

const withoutTimes = (value) => JSON.parse(JSON.stringify(value).replace(/"\w{8}\.([\w-]{4})\b/g, '"$1'));
const formats = {
  'this release': (saved) => saved,
  '0.13.0': withoutTimes,
  'a release without accounts': () => undefined,
};

for (const [format, convert] of Object.entries(formats)) {
  for (const when of ['both hosts have merged', 'only it has saved', 'it has not saved'])
    test(`a restore from ${format} keeps what the restoring host has revoked, if ${when}`, async (t) => {
      const { pair, a, b, backup } = await backedUpPair(t);
      revoke(a);
      if (when !== 'it has not saved') await pair.settle(a);
      if (when === 'both hosts have merged') await pair.follow(b);
      t.strictSame(await restoreOn(pair, a, convert(backup)), []);
      t.strictSame(accessOn(a), revoked);
      await pair.follow(b);
      // Only a backup tells that root's password has been changed, and is not that of the installation.
      const root = convert(backup) ? revoked.root : b.password('root');
      t.strictSame(accessOn(b), { ...revoked, root });
    });

  test(`a restore from ${format} on a host that lags does not undo what the other has revoked`, async (t) => {
    const { pair, a, b, backup } = await backedUpPair(t);
    revoke(a);
    await pair.settle(a);
    await restoreOn(pair, b, convert(backup));
    await pair.follow(a);
    t.strictSame(accessOn(a), revoked);
    await pair.settle(a);
    await pair.follow(b);
    t.strictSame([accessOn(a), accessOn(b)], [revoked, revoked]);
  });
}

test('a host that was off at the time of the backup gets its accounts and locks', async (t) => {
  const { pair, a, b } = await joinedPair(t);
  a.addUser('new', 1003);
  a.lock('bob');
  await pair.settle(a);
  t.strictSame(await restoreOn(pair, b, pair.saved), []);
  t.strictSame([b.uid('new'), b.isLocked('bob')], ['1003', true]);
});

test("a restore does not give the pair the host's own account", async (t) => {
  const { pair, a, b } = await joinedPair(t, (host, isFirst) => isFirst || host.addUser('installer', 1010));
  await restoreOn(pair, b, pair.saved);
  await pair.follow(a);
  t.strictSame([a.uid('installer'), b.uid('installer')], [undefined, '1010']);
});

test('accounts that the restoring host has lost by damage are not deleted on the other', async (t) => {
  const { pair, a, b, backup } = await backedUpPair(t);
  const before = accessOn(b);
  for (const file of ['passwd', 'shadow']) a.write(file, `${a.read(file).split('\n')[0]}\n`);
  t.match((await restoreOn(pair, a, backup)).join(), 'user:alice lost');
  await pair.follow(b);
  t.strictSame(accessOn(b), before);
});

test("a new host gets the backup's accounts, and keeps root's password", async (t) => {
  const { pair, a } = await joinedPair(t);
  a.setPassword('root', '$6$old');
  await pair.settle(a);
  pair.saved = accountsForNewHosts(pair.saved);
  const host = new Host(a.root);
  t.strictSame(await pair.settle(host), []);
  t.strictSame([host.uid('alice'), host.password('root')], ['1001', '$6$first']);
});
