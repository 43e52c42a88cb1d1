import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { uptimeSeconds } from '../../../lib/host/clock';
import { setSelfCommand } from '../../../lib/host/programs/self';
import { Deadline } from '../../../lib/ocf/deadline';
import { takeOwnership } from '../../../lib/shared-data/claim';
import {
  claimant,
  claimantFor,
  type OwnerRecord,
  readOwner,
  releaseOwnership,
  renewOwnership,
  requireOwnership,
} from '../../../lib/shared-data/owner';
import { manifestFile, readManifest } from '../../../lib/xcat/records/manifest';
import { fakeClock } from '../fake-clock';
import { compiledProgram, failureFrom, recordingLog } from '../support';

const me = claimant('mn1');
const other: OwnerRecord = { node: 'mn2', boot: 'another boot', claim: 'c', state: 'held' };

/** A shared directory, owned or not, and what can be done there in the name of mn1. */
function scene(t: Test, record?: unknown) {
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
  const { take, read } = scene(t);
  await take(60_000);
  t.match(read(), { node: 'mn1', boot: me.boot, state: 'held' });
});

test('taken at once too: released by another node, held by this node in an earlier life, not readable', async (t) => {
  const earlier = { ...other, node: 'mn1' };
  for (const record of [{ ...other, state: 'released' }, earlier, '{"claim":"c"}']) {
    const { take, read } = scene(t, record);
    await take(60_000);
    t.match(read(), { node: 'mn1', boot: me.boot, state: 'held' }, JSON.stringify(record));
  }
});

test("taken after the owner has been silent for its timeout, by this node's own clock", async (t) => {
  const { take, read, log, clock } = scene(t, other);
  await take(800);
  t.equal(clock.now(), 800);
  t.equal(read().node, 'mn1');
  t.match(log.lines.at(-1), /^warning: taking .* over from mn2: its heartbeat has not changed for 0.8 s$/);
});

test('refused, naming the owner, while it is alive', async (t) => {
  const { take, read, shared, clock } = scene(t, other);
  const sign = join(shared, '.xcatha', 'owner.alive.mn2');
  writeFileSync(sign, '7');
  clock.after(500, () => writeFileSync(sign, '8'));
  const failure = await failureFrom(() => take(3000));
  t.equal(failure.id, 'owned');
  t.match(failure.message, /is owned by node mn2, which is alive/);
  t.equal(read().node, 'mn2', 'nothing was written');
});

test('a start by the cluster watches an owner that lives on: it may be letting go', async (t) => {
  const { shared, write, read, log, clock } = scene(t, other);
  const sign = join(shared, '.xcatha', 'owner.alive.mn2');
  for (let ms = 1000; ms < 40_000; ms += 1000) clock.after(ms, () => writeFileSync(sign, `${ms}`));
  const take = () => takeOwnership(shared, claimantFor('mn1'), 5000, Deadline.in(20_000), log);
  const failure = await failureFrom(take);
  t.equal(failure.id, 'owned');
  t.match(failure.message, /is owned by node mn2, which is alive/);
  t.ok(clock.now() > 15_000, 'refused only when its time is nearly over');
  t.ok(clock.now() < 20_000, 'and before it is');
  clock.after(3000, () => write({ ...other, state: 'released' }));
  await take();
  t.match(read(), { node: 'mn1', byCluster: true });
});

test('a record that another claim replaced is alive too', async (t) => {
  const { take, write, clock } = scene(t, other);
  clock.after(500, () => write({ ...other, claim: 'd' }));
  t.equal((await failureFrom(() => take(3000))).id, 'owned');
});

test('an owner that releases while it is watched is followed at once', async (t) => {
  const { take, read, write, clock } = scene(t, other);
  clock.after(1000, () => write({ ...other, state: 'released' }));
  await take(5000);
  t.equal(clock.now(), 1000);
  t.equal(read().node, 'mn1');
});

test('no watch is begun that the start has no time for', async (t) => {
  const { take, read } = scene(t, other);
  const failure = await failureFrom(() => take(30_000));
  t.equal(failure.id, 'owned');
  t.match(failure.message, /mn2, and the start timeout is shorter than the owner_timeout of 30 s/);
  t.equal(read().node, 'mn2');
});

test('renewing moves the sequence number and nothing else', async (t) => {
  const { take, renew, read, shared } = scene(t);
  await take(1000);
  const before = read();
  const sequence = () => readFileSync(join(shared, '.xcatha', 'owner.alive.mn1'), 'utf8');
  const first = sequence();
  while (uptimeSeconds() <= Number(first)) await new Promise(setImmediate); // it ticks every 10 ms
  await renew();
  t.match(first, /^[0-9.]{14}\n$/);
  t.not(sequence(), first);
  t.equal(sequence().length, first.length, 'it is written over the one before');
  t.strictSame(read(), before);
});

test('who takes the data over takes the sign of life of the owner before away: that one knows what it has lost', async (t) => {
  const { take, renew, shared } = scene(t);
  await take(1000);
  await takeOwnership(shared, claimant('mn2'), 50, Deadline.in(20_000), recordingLog());
  const failure = await failureFrom(renew);
  t.equal(failure.id, 'owner-lost');
  t.match(failure.message, /is held by node mn2, expected held by mn1/);
  t.notOk(existsSync(join(shared, '.xcatha', 'owner.alive.mn1')));
});

test('a record that somebody else changed is found by who reads it', async (t) => {
  const { take, write, shared, renew } = scene(t);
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

test('what is not ours, or not ours any more, is not renewed', async (t) => {
  const cases = [
    [other, /is held by node mn2, expected held by mn1/],
    [{ ...other, node: 'mn1' }, /is held by node mn1/],
    [{ ...me, claim: 'c', state: 'released' }, /is released by node mn1/],
    [undefined, /is gone/],
  ] as const;
  for (const [record, reason] of cases) {
    const { renew, shared } = scene(t, record);
    const failure = await failureFrom(renew);
    t.equal(failure.id, 'owner-lost');
    t.match(failure.message, reason);
    const now = await readOwner(shared, Deadline.in(20_000));
    t.strictSame(now, record);
  }
});

test("releasing gives free what is ours and leaves what is another's", async (t) => {
  const { take, release, read } = scene(t);
  await take(1000);
  await release();
  t.match(read(), { node: 'mn1', state: 'released' });
  await release();
  const foreign = scene(t, other);
  await foreign.release();
  t.strictSame(foreign.read(), other);
  await scene(t).release();
});

test('where no record can be written it is taken away: that is as good as released', async (t) => {
  const { take, release, shared } = scene(t);
  await take(60_000);
  const records = join(shared, '.xcatha');
  const node = existsSync('/etc/machine-id') ? readFileSync('/etc/machine-id', 'utf8').trim() : '';
  // What cannot be removed stands where the new record would be written.
  mkdirSync(join(records, `.new-owner.json-${node || 'node'}`, 'full'), { recursive: true });
  await release();
  t.notOk(existsSync(join(records, 'owner.json')));
});

test('the manifest is read as it was written; none, and one of another version, are told apart', async (t) => {
  const { shared } = scene(t);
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
  t.equal(await readManifest(shared, deadline()), undefined, 'a set-up is still at work on it');
  t.match(await manifestFile(shared).read(deadline()), manifest, 'where its agents try it');
  const file = join(shared, '.xcatha', 'manifest.json');
  for (const text of ['{"layout":2,"set":"a-set"}', 'no JSON', '{"layout":1}']) {
    writeFileSync(file, text);
    t.equal((await failureFrom(() => readManifest(shared, deadline()))).id, 'bad-manifest', text);
  }
  mkdirSync(join(shared, 'plain'));
  t.equal(await readManifest(join(shared, 'plain', 'absent'), deadline()), undefined);
});
