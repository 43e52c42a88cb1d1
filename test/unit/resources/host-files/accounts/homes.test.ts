import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { homeOwner } from './home-owner';
import { follow, type Host, joinedPair, move } from './pair';

const home = (host: Host, path = 'ann') => join(host.root, 'home', path);

function withAnn(host: Host): void {
  host.addUser('ann', homeOwner, 10);
  mkdirSync(home(host), { recursive: true });
  writeFileSync(home(host, 'ann/key'), 'secret');
}

/** As `userdel -r`. */
function removeAnn(host: Host): void {
  host.deleteUser('ann');
  rmSync(home(host), { recursive: true });
}

for (const [role, merge] of Object.entries({ passive: follow, starting: move })) {
  test(`a ${role} host sets aside the home that was removed with its account`, async (t) => {
    const { pair, a, b } = await joinedPair(t, withAnn);
    removeAnn(a);
    a.addUser('new', homeOwner, 10);
    await merge(pair);
    const aside = home(b, '.xcatha-removed');
    t.strictSame([readdirSync(home(b, '')), statSync(aside).mode & 0o777], [['.xcatha-removed'], 0o700]);
    t.equal(readFileSync(join(aside, readdirSync(aside)[0], 'key'), 'utf8'), 'secret');
    t.match(pair.logged.join('\n'), `the home directory of user ann is kept as ${aside}/ann.`);
  });
}

test("a host that has missed the deletion sets aside the former user's home, and not the next one's", async (t) => {
  const { pair, a, b } = await joinedPair(t, withAnn);
  removeAnn(a);
  await pair.settle(a);
  withAnn(a);
  await follow(pair);
  t.notOk(existsSync(home(b)));
  mkdirSync(home(b));
  a.setPassword('ann', '$6$new');
  await follow(pair);
  a.deleteUser('ann');
  await follow(pair);
  t.ok(existsSync(home(b)));
});

const kept: Record<string, (a: Host, b: Host) => void> = {
  'the active node has kept it': (a) => mkdirSync(home(a)),
  'another user lives in it': (_, b) => b.append('passwd', 'guest:x:900:10::/home/ann/guest:/bin/sh'),
  'it belongs to someone else': (_, b) => b.set('passwd', 'ann', 2, 3456),
  'it is on network storage': (_, b) => {
    rmSync(home(b), { recursive: true });
    mkdirSync(join(b.root, 'nfs/ann'), { recursive: true });
    symlinkSync('../nfs/ann', home(b));
  },
};

for (const [title, change] of Object.entries(kept)) {
  test(`the home of a deleted account stays if ${title}`, async (t) => {
    const { pair, a, b } = await joinedPair(t, withAnn);
    removeAnn(a);
    change(a, b);
    await follow(pair);
    t.strictSame([b.uid('ann'), existsSync(home(b))], [undefined, true]);
  });
}
