import { deepStrictEqual, equal, ok } from 'node:assert/strict';
import { type Test, test } from 'tap';
import { Random } from '../../../campaign/random';
import { agreedPair, keptCopies, read, write } from './pair';

// Random edits on both hosts, moves, and crashes at any step of a save or a start. FILES_SEEDS=200 tries more sequences.

const seeds = Number(process.env.FILES_SEEDS ?? 6);
const stepsPerSeed = 50;
const paths = ['/srv/a', '/srv/b', '/opt/xcat/c.pm'];
const other = (host: string) => (host === 'mn1' ? 'mn2' : 'mn1');

async function liveRandomly(t: Test, seed: number): Promise<void> {
  const random = new Random(String(seed));
  const pick = <T>(items: readonly T[]) => items[random.between(0, items.length - 1)];
  const pair = await agreedPair(t, Object.fromEntries(paths.map((path) => [path, 'first'])));
  let active = 'mn1';
  let unsettled: string[] = [];
  /** The model: the texts that an active host has had outside a conflict, and the last one that it is known to have saved. */
  const had = new Set(['first']);
  let latest = paths.map(read);

  const noteActive = () => {
    for (const path of paths) if (!unsettled.includes(path)) had.add(read(path) ?? '');
  };
  /** Runs a step on the active host. Whatever it replaces must be known and kept. */
  const settle = async (occasion: string, steps?: number) => {
    const before = paths.map(read);
    const reported = await pair.settle(occasion, steps);
    for (const [at, path] of paths.entries()) {
      const text = before[at];
      if (text === undefined || text === read(path)) continue;
      ok(had.has(text), `${path} had the unknown text ${text}`);
      ok(keptCopies(path).includes(text), `${text} is not kept`);
    }
    return reported;
  };
  const save = async () => {
    unsettled = await settle('save');
    noteActive();
    latest = paths.map((path, at) => (unsettled.includes(path) ? latest[at] : read(path)));
  };
  const takeOver = async (host: string) => {
    active = host;
    pair.on(host);
    unsettled = await settle('start');
    await save();
  };

  const actions = {
    async edit(step: number) {
      write(pick(paths), pick([`text ${step}`, `text ${step}`, undefined]));
      await save();
    },
    async editOnPassive(step: number) {
      write(pair.on(other(active)) && pick(paths), pick([`text ${step}`, `text ${step}`, undefined]));
      pair.on(active);
    },
    async move() {
      const conflicts = (await pair.compare()).conflicts.map(({ name }) => name);
      const [expected, wasUnsettled] = [latest, unsettled];
      const own = paths.map((path) => read(pair.on(other(active)) && path));
      await takeOver(other(active));
      const isNew = (path: string) => !wasUnsettled.includes(path);
      deepStrictEqual(unsettled.filter(isNew).sort(), conflicts.sort(), 'the forecast is right');
      for (const [at, path] of paths.entries()) ok([expected[at], own[at]].includes(read(path)));
      const isFollowing = (at: number) => own[at] === undefined || own[at] === expected[at];
      for (const [at, path] of paths.entries())
        if (isFollowing(at)) equal(read(path), expected[at], `${path} has moved`);
    },
    async crashInSave(step: number) {
      write(pick(paths), `text ${step}`);
      noteActive();
      await settle('save', random.between(0, 20));
      pair.reboot();
      await takeOver(pick(['mn1', 'mn2']));
      await pair.compare();
    },
    async crashInStart() {
      pair.on(other(active));
      await settle('start', random.between(0, 25));
      pair.reboot();
      await takeOver(pick(['mn1', 'mn2']));
    },
    async keepOwn() {
      if (unsettled[0] === undefined) return;
      await pair.choose('keep', unsettled[0]);
      await save();
    },
  };
  for (let step = 0; step < stepsPerSeed; step++)
    await pick([...Object.values(actions), actions.edit, actions.move])(step);
}

for (let seed = 1; seed <= seeds; seed++)
  test(`no unknown version is overwritten or lost, with seed ${seed}`, (t) => t.resolves(liveRandomly(t, seed)));
