import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { Interrupted, Refusal, SetupFailure } from '../../../../lib/changes/runner/refusal';
import { checkPlan, hasWork, performPlan, performRemoval, performSteps } from '../../../../lib/changes/runner/runner';
import { type RemovalContext, type RemovalStep, type Step, StepPlan } from '../../../../lib/changes/runner/step';
import { describeError } from '../../../../lib/commands/cli/errors';
import { problem, toError } from '../../../../lib/findings/finding';
import { render } from '../../../../lib/findings/render';
import { Journal, type StepId } from '../../../../lib/journal/journal';
import { recordingReporter, sampleContext } from '../../commands/setup/samples';

/** A step that records its run and undo in `events`. */
function fakeStep(id: StepId, events: string[], changes: Partial<Step> = {}): Step {
  return {
    id,
    name: `the ${id}`,
    title: () => `${id} is so`,
    check: async () => StepPlan.todo(`do ${id}`),
    run: async ({ note }) => {
      await note({ id });
      events.push(`run ${id}`);
    },
    undo: async ({ memo }) => {
      events.push(`undo ${id} ${JSON.stringify(memo)}`);
    },
    ...changes,
  };
}

const never = new AbortController().signal;

test('pending steps run in order, and the others are skipped', async (t) => {
  const events: string[] = [];
  const context = sampleContext(join(t.testdir(), 'journal.json'));
  const steps = [
    fakeStep('vip', events),
    fakeStep('attributes', events, { check: async () => StepPlan.done('names are set') }),
    fakeStep('database', events, { check: async () => StepPlan.unneeded('no need') }),
    fakeStep('data', events),
  ];
  const reporter = recordingReporter();
  await performPlan(await checkPlan(steps, context), context, reporter, never);
  t.same(events, ['run vip', 'run data']);
  t.same(
    reporter.said.filter((line) => line.startsWith('end')),
    ['end passed', 'end already names are set', 'end unneeded no need', 'end passed'],
  );
  t.match(reporter.said.at(-2), /^begin 3\/3 /, 'an unneeded step is not counted');
  t.notOk(Journal.read(join(t.testdirName, 'journal.json'))?.unfinished);
});

test('one impossible step refuses the whole plan, and all problems are reported at once', async (t) => {
  const events: string[] = [];
  const context = sampleContext(join(t.testdir(), 'journal.json'));
  const steps = [
    fakeStep('vip', events),
    fakeStep('data', events, { check: async () => StepPlan.impossible('no room', 'no rights') }),
    fakeStep('register', events, { check: async () => StepPlan.impossible('no fencing') }),
  ];
  await t.rejects(checkPlan(steps, context), new Refusal(['no room', 'no rights', 'no fencing']));
  const blind = fakeStep('vip', [], { check: () => Promise.reject(new Error('cannot read table site')) });
  await t.rejects(
    checkPlan([blind], context),
    new Refusal(['cannot read table site']),
    'a check that throws is also a refusal',
  );
  t.same(events, []);
});

test('a plan without work changes nothing, not even the journal', async (t) => {
  const context = sampleContext(join(t.testdir(), 'journal.json'));
  const checked = await checkPlan([fakeStep('vip', [], { check: async () => StepPlan.done('there') })], context);
  t.equal(hasWork(checked), false);
  await performPlan(checked, context, recordingReporter(), never);
  t.notOk(existsSync(join(t.testdirName, 'journal.json')));
});

test('a failed step and all earlier steps are undone in reverse order from their memos', async (t) => {
  const events: string[] = [];
  const context = sampleContext(join(t.testdir(), 'journal.json'));
  const broken = fakeStep('data', events, {
    run: async ({ note }) => {
      await note({ half: true });
      throw new Error('disk full');
    },
  });
  const steps = [fakeStep('vip', events), fakeStep('attributes', events), broken, fakeStep('policy', events)];
  const failure = await performPlan(await checkPlan(steps, context), context, recordingReporter(), never).catch(
    (error: unknown) => error,
  );
  t.type(failure, SetupFailure);
  t.match(failure, { message: 'failed at data is so: disk full' });
  t.strictSame(failure.leftovers, []);
  t.same(events, [
    'run vip',
    'run attributes',
    'undo data {"half":true}',
    'undo attributes {"id":"attributes"}',
    'undo vip {"id":"vip"}',
  ]);
  t.notOk(existsSync(join(t.testdirName, 'journal.json')), 'nothing is left to undo');
});

test('nothing is undone if all steps succeed and only the last journal write fails', async (t) => {
  const events: string[] = [];
  const path = join(t.testdir(), 'journal.json');
  const context = sampleContext(path);
  const checked = await checkPlan([fakeStep('vip', events)], context);
  const reporter = {
    ...recordingReporter(),
    end: () => {
      rmSync(path);
      mkdirSync(join(path, 'in the way'), { recursive: true });
    },
  };
  await t.rejects(
    performPlan(checked, context, reporter, never),
    /^all steps finished, but the journal cannot be written: .*run the same command again$/,
  );
  t.same(events, ['run vip']);
});

test('a step no longer counts as done once its undo has begun', async (t) => {
  const path = join(t.testdir(), 'journal.json');
  const states: unknown[] = [];
  const undo = async () => void states.push(Journal.read(path)?.entry('vip')?.state);
  const steps = [fakeStep('vip', [], { undo }), fakeStep('data', [], { run: () => Promise.reject(Error('no room')) })];
  const context = sampleContext(path);
  await t.rejects(performPlan(await checkPlan(steps, context), context, recordingReporter(), never), /no room/);
  t.strictSame(states, ['begun']);
});

test('a failed undo is reported and stays in the journal, and the other steps are still undone', async (t) => {
  const events: string[] = [];
  const path = join(t.testdir(), 'journal.json');
  const context = sampleContext(path);
  const stuck = fakeStep('attributes', events, {
    undo: async () => {
      throw new Error('no way');
    },
  });
  const broken = fakeStep('data', events, {
    run: async () => {
      throw new Error('disk full');
    },
  });
  const checked = await checkPlan([fakeStep('vip', events), stuck, broken], context);
  const failure = await performPlan(checked, context, recordingReporter(), never).catch((error: unknown) => error);
  t.match(failure, { leftovers: ['not rolled back: the attributes: no way'] });
  t.ok(events.includes('undo vip {"id":"vip"}'));
  t.same(
    Journal.read(path)?.entries.map((entry) => entry.step),
    ['attributes'],
  );
});

test('an interruption between steps keeps the completed steps for the next run', async (t) => {
  const events: string[] = [];
  const path = join(t.testdir(), 'journal.json');
  const context = sampleContext(path);
  const stop = new AbortController();
  const first = fakeStep('vip', events, {
    run: async () => {
      events.push('run vip');
      stop.abort();
    },
  });
  const checked = await checkPlan([first, fakeStep('data', events)], context);
  const error = await performPlan(checked, context, recordingReporter(), stop.signal).catch(
    (thrown: unknown) => thrown,
  );
  t.type(error, Interrupted);
  t.match(error, { doneSteps: ['the vip'] });
  t.same(events, ['run vip']);
  t.equal(Journal.read(path)?.unfinished, true);
});

test('an interruption within a step undoes only that step', async (t) => {
  const events: string[] = [];
  const path = join(t.testdir(), 'journal.json');
  const context = sampleContext(path);
  const stop = new AbortController();
  const copying = fakeStep('data', events, {
    run: async ({ note }) => {
      await note({ half: true });
      stop.abort();
      throw new Error('rsync was killed');
    },
  });
  const checked = await checkPlan([fakeStep('vip', events), copying], context);
  await t.rejects(performPlan(checked, context, recordingReporter(), stop.signal), { name: 'Interrupted' });
  t.same(events, ['run vip', 'undo data {"half":true}']);
  t.same(
    Journal.read(path)?.entries.map((entry) => entry.step),
    ['vip'],
  );
});

test('an interruption within a step without an undo keeps its memo for the next run', async (t) => {
  const path = join(t.testdir(), 'journal.json');
  const context = sampleContext(path);
  const stop = new AbortController();
  const { undo: _none, ...moving } = fakeStep('database', [], {
    run: async ({ note }) => {
      await note({ created: true });
      stop.abort();
      throw new Error('the server hangs');
    },
  });
  const checked = await checkPlan([fakeStep('vip', []), moving], context);
  await t.rejects(performPlan(checked, context, recordingReporter(), stop.signal), { name: 'Interrupted' });
  t.match(Journal.read(path)?.entry('database'), { state: 'begun', memo: { created: true } });
});

test('a removal undoes nothing: it stops at the failed step, and the next run resumes there', async (t) => {
  const context = sampleContext(join(t.testdir(), 'journal.json')) as unknown as RemovalContext;
  const isDone = new Set<string>();
  let disk = 'full';
  const part = (id: string): RemovalStep => ({
    id,
    title: () => `${id} is so`,
    check: async () => (isDone.has(id) ? StepPlan.done('by an earlier run') : StepPlan.todo(`do ${id}`)),
    run: async () => {
      if (id === 'copy' && disk === 'full') throw new Error('disk full');
      isDone.add(id);
    },
  });
  const parts = [part('group'), part('copy'), part('leave')];
  const first = performRemoval(await checkPlan(parts, context), context, recordingReporter(), never);
  await t.rejects(first, { message: /^failed at: copy is so: disk full; fix the cause and run the command again/ });
  t.same([...isDone], ['group']);
  disk = 'free';
  const reporter = recordingReporter();
  await performRemoval(await checkPlan(parts, context), context, reporter, never);
  t.same(
    reporter.said.filter((line) => line.startsWith('end')),
    ['end already by an earlier run', 'end passed', 'end passed'],
  );
  const stopped = performRemoval(await checkPlan(parts, context), context, reporter, AbortSignal.abort());
  await t.rejects(stopped, { message: 'interrupted: run the command again to continue' });
});

test('the command of a finding that a step throws stands alone on its line', async (t) => {
  const fail = () => Promise.reject(toError(problem('it has not stopped', ['see why', { command: 'crm_mon -1rf' }])));
  const context = sampleContext(join(t.testdir(), 'journal.json'));
  const todo = (...steps: Step[]) => steps.map((step) => ({ step, finding: StepPlan.todo('do') }));
  const broken = fakeStep('data', [], { run: fail });
  const plainly = fakeStep('data', [], { run: () => Promise.reject(new Error('disk full')) });
  for (const [name, work] of Object.entries({
    plan: () => checkPlan([fakeStep('vip', [], { check: fail })], context),
    'set-up': () => performPlan(todo(broken), context, recordingReporter(), never),
    'without a rollback': () => performSteps(todo(broken), context, recordingReporter(), never, false),
    removal: () => performRemoval(todo(broken), context, recordingReporter(), never),
    rollback: () =>
      performPlan(todo(fakeStep('vip', [], { undo: fail }), plainly), context, recordingReporter(), never),
  })) {
    const { messages } = describeError(await work().catch((error: unknown) => error));
    t.match(messages.flatMap((one) => render(one)).join('\n'), /has not stopped\n.*see why:\n +crm_mon -1rf$/m, name);
  }
});
