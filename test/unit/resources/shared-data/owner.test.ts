import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { uptimeSeconds } from '../../../../lib/host/clock';
import { setSelfCommand } from '../../../../lib/host/programs/self';
import { SharedStorage } from '../../../../lib/host/storage/storage';
import { Deadline } from '../../../../lib/ocf/deadline';
import { takeOwnership } from '../../../../lib/resources/shared-data/claim';
import {
  actionOwnerId,
  nodeOwnerId,
  type OwnerRecord,
  readOwner,
  releaseOwnership,
  renewOwnership,
  requireOwnership,
} from '../../../../lib/resources/shared-data/owner';
import { manifestFile, readManifest } from '../../../../lib/xcat/records/manifest';
import { fakeClock } from '../../fake-clock';
import { compiledProgram, failureFrom, recordingLog } from '../../support';

const me = nodeOwnerId('mn1');
const other: OwnerRecord = { node: 'mn2', boot: 'another boot', claim: 'c', state: 'held' };

/** Creates a shared directory with an optional owner record, and helpers that act on it as mn1. */
function fixture(t: Test, record?: unknown) {
  const directory = t.testdir({ shared: { '.xcatha': {} }, state: {} });
  process.env.HA_RSCTMP = join(directory, 'state');
  setSelfCommand(compiledProgram);
  const shared = join(directory, 'shared');
  const file = join(shared, '.xcatha', 'owner.json');
  const write = (value: unknown) => writeFileSync(file, typeof value === 'string' ? value : JSON.stringify(value));
  if (record !== undefined) write(record);
  const log = recordingLog();
  const deadline = () => Deadline.in(20_000);
  return {
    clock: fakeClock(t),
    log,
    write,
    shared,
    read: () => JSON.parse(readFileSync(file, 'utf8')) as OwnerRecord,
    take: (ownerTimeoutMs: number, limit = deadline()) => takeOwnership(shared, me, ownerTimeoutMs, limit, log),
    renew: () => renewOwnership(shared, me, deadline()),
    release: () => releaseOwnership(shared, me, deadline()),
  };
}

test('data without an owner is taken at once, and the record names node and boot', async (t) => {
  const { take, read } = fixture(t);
  await take(60_000);
  t.match(read(), { node: 'mn1', boot: me.boot, state: 'held' });
});

test('data is taken at once if its record is released, from an earlier boot of this node, or invalid', async (t) => {
  const earlier = { ...other, node: 'mn1' };
  for (const record of [{ ...other, state: 'released' }, earlier, '{"claim":"c"}']) {
    const { take, read } = fixture(t, record);
    await take(60_000);
    t.match(read(), { node: 'mn1', boot: me.boot, state: 'held' }, JSON.stringify(record));
  }
});

test("data is taken once the owner's heartbeat is unchanged for owner_timeout, by the local clock", async (t) => {
  const { take, read, log, clock } = fixture(t, other);
  await take(800);
  t.equal(clock.now(), 800);
  t.equal(read().node, 'mn1');
  t.match(log.lines.at(-1), /^warning: taking .* over from mn2: its heartbeat has not changed for 0.8 s$/);
});

test('data is not taken while its owner is alive, and the error names the owner', async (t) => {
  const { take, read, shared, clock } = fixture(t, other);
  const heartbeat = join(shared, '.xcatha', 'owner.alive.mn2');
  writeFileSync(heartbeat, '7');
  clock.after(500, () => writeFileSync(heartbeat, '8'));
  const failure = await failureFrom(() => take(3000));
  t.equal(failure.id, 'owned');
  t.match(failure.message, /is owned by node mn2, which is alive/);
  t.equal(read().node, 'mn2', 'nothing was written');
});

test('a pause of the storage does not count towards owner_timeout', async (t) => {
  const { take, read, shared, clock } = fixture(t, other);
  const heartbeat = join(shared, '.xcatha', 'owner.alive.mn2');
  writeFileSync(heartbeat, '7');
  const { read: readShared } = SharedStorage.prototype;
  // One read waits for 40 s, and is answered just before the owner's blocked write.
  t.capture(SharedStorage.prototype, 'read', async function (path: string) {
    if (clock.now() === 1000) await Deadline.in(40_000).sleep(40_000);
    return readShared.call(this, path);
  });
  clock.after(41_500, () => writeFileSync(heartbeat, '8'));
  await t.rejects(take(30_000, Deadline.in(170_000)), { id: 'owned' });
  t.equal(read().node, 'mn2');
});

test('a start by the cluster keeps waiting for a live owner, which may be about to release', async (t) => {
  const { shared, write, read, log, clock } = fixture(t, other);
  const heartbeat = join(shared, '.xcatha', 'owner.alive.mn2');
  for (let ms = 1000; ms < 40_000; ms += 1000) clock.after(ms, () => writeFileSync(heartbeat, `${ms}`));
  const take = () => takeOwnership(shared, actionOwnerId('mn1'), 5000, Deadline.in(20_000), log);
  const failure = await failureFrom(take);
  t.equal(failure.id, 'owned');
  t.match(failure.message, /is owned by node mn2, which is alive/);
  t.ok(clock.now() > 15_000, 'it fails only near the deadline');
  t.ok(clock.now() < 20_000, 'it fails before the deadline');
  clock.after(3000, () => write({ ...other, state: 'released' }));
  await take();
  t.match(read(), { node: 'mn1', byCluster: true });
});

test('a new claim in the record shows that the owner is alive', async (t) => {
  const { take, write, clock } = fixture(t, other);
  clock.after(500, () => write({ ...other, claim: 'd' }));
  t.equal((await failureFrom(() => take(3000))).id, 'owned');
});

test('data is taken as soon as the owner releases it during the wait', async (t) => {
  const { take, read, write, clock } = fixture(t, other);
  clock.after(1000, () => write({ ...other, state: 'released' }));
  await take(5000);
  t.equal(clock.now(), 1000);
  t.equal(read().node, 'mn1');
});

test('a start fails without waiting if its timeout is shorter than owner_timeout', async (t) => {
  const { take, read } = fixture(t, other);
  const failure = await failureFrom(() => take(30_000));
  t.equal(failure.id, 'owned');
  t.match(failure.message, /mn2, and the start timeout is shorter than the owner_timeout of 30 s/);
  t.equal(read().node, 'mn2');
});

test('a renewal changes only the heartbeat', async (t) => {
  const { take, renew, read, shared } = fixture(t);
  await take(1000);
  const before = read();
  const sequence = () => readFileSync(join(shared, '.xcatha', 'owner.alive.mn1'), 'utf8');
  const first = sequence();
  while (uptimeSeconds() <= Number(first)) await new Promise(setImmediate); // it ticks every 10 ms
  await renew();
  t.match(first, /^[0-9.]{14}\n$/);
  t.not(sequence(), first);
  t.equal(sequence().length, first.length, 'the length is constant, so it can be overwritten in place');
  t.strictSame(read(), before);
});

test("a takeover removes the previous owner's heartbeat file, so its next renewal fails with owner-lost", async (t) => {
  const { take, renew, shared } = fixture(t);
  await take(1000);
  await takeOwnership(shared, nodeOwnerId('mn2'), 50, Deadline.in(20_000), recordingLog());
  const failure = await failureFrom(renew);
  t.equal(failure.id, 'owner-lost');
  t.match(failure.message, /is held by node mn2, expected held by mn1/);
  t.notOk(existsSync(join(shared, '.xcatha', 'owner.alive.mn1')));
});

test('the owner detects a changed or removed record, and a removed heartbeat file', async (t) => {
  const { take, write, shared, renew } = fixture(t);
  await take(1000);
  const required = () => requireOwnership(shared, me, Deadline.in(20_000));
  await required();
  write(other);
  t.equal((await failureFrom(required)).id, 'owner-lost');
  rmSync(join(shared, '.xcatha', 'owner.json'));
  t.match((await failureFrom(required)).message, /is gone/);
  write({ ...me, claim: 'c', state: 'held' });
  rmSync(join(shared, '.xcatha', 'owner.alive.mn1'));
  t.match((await failureFrom(renew)).message, /is held by node mn1, but its heartbeat file was removed/);
});

test('a renewal fails with owner-lost unless this node holds the record in this boot', async (t) => {
  const cases = [
    [other, /is held by node mn2, expected held by mn1/],
    [{ ...other, node: 'mn1' }, /is held by node mn1/],
    [{ ...me, claim: 'c', state: 'released' }, /is released by node mn1/],
    [undefined, /is gone/],
  ] as const;
  for (const [record, reason] of cases) {
    const { renew, shared } = fixture(t, record);
    const failure = await failureFrom(renew);
    t.equal(failure.id, 'owner-lost');
    t.match(failure.message, reason);
    const now = await readOwner(shared, Deadline.in(20_000));
    t.strictSame(now, record);
  }
});

test("a release frees this node's record and leaves another node's unchanged", async (t) => {
  const { take, release, read } = fixture(t);
  await take(1000);
  await release();
  t.match(read(), { node: 'mn1', state: 'released' });
  await release();
  const foreign = fixture(t, other);
  await foreign.release();
  t.strictSame(foreign.read(), other);
  await fixture(t).release();
});

test('a release deletes the record if it cannot be rewritten', async (t) => {
  const { take, release, shared } = fixture(t);
  await take(60_000);
  const records = join(shared, '.xcatha');
  const node = existsSync('/etc/machine-id') ? readFileSync('/etc/machine-id', 'utf8').trim() : '';
  // A non-empty directory blocks the path of the temporary file.
  mkdirSync(join(records, `.new-owner.json-${node || 'node'}`, 'full'), { recursive: true });
  await release();
  t.notOk(existsSync(join(records, 'owner.json')));
});

test('readManifest distinguishes valid, absent, unfinished and invalid manifests', async (t) => {
  const { shared } = fixture(t);
  const deadline = () => Deadline.in(20_000);
  t.equal(await readManifest(shared, deadline()), undefined);
  const manifest = {
    layout: 1,
    set: 'a-set',
    database: 'sqlite',
    xcatVersion: '2.17',
    paths: ['/install'],
  } as const;
  await manifestFile(shared).write(manifest, deadline());
  t.strictSame(await readManifest(shared, deadline()), manifest);
  await manifestFile(shared).write({ ...manifest, unfinishedOn: 'mn1' }, deadline());
  t.equal(await readManifest(shared, deadline()), undefined, 'an unfinished manifest counts as absent');
  t.match(await manifestFile(shared).read(deadline()), manifest, "the set-up's own agents can still read it");
  const file = join(shared, '.xcatha', 'manifest.json');
  for (const text of ['{"layout":2,"set":"a-set"}', 'no JSON', '{"layout":1}']) {
    writeFileSync(file, text);
    t.equal((await failureFrom(() => readManifest(shared, deadline()))).id, 'bad-manifest', text);
  }
  mkdirSync(join(shared, 'plain'));
  t.equal(await readManifest(join(shared, 'plain', 'absent'), deadline()), undefined);
});
