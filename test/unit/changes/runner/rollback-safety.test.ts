import fs from 'node:fs';
import { type Test, test } from 'tap';
import { agent } from '../../../../agents/xcat-shareddata';
import { Refusal } from '../../../../lib/changes/runner/refusal';
import { rollbackProblem } from '../../../../lib/changes/runner/rollback-safety';
import { performSteps } from '../../../../lib/changes/runner/runner';
import { type Step, StepPlan } from '../../../../lib/changes/runner/step';
import { restorePlan, setupOrRestorePlan } from '../../../../lib/commands/backup/restore/plan';
import { rollBack } from '../../../../lib/commands/setup/setup';
import { Journal, type StepId } from '../../../../lib/journal/journal';
import { startedState } from '../../../../lib/resources/services/started-services';
import { machine, type Program } from '../../agents/machine';
import { runAsSetup } from '../../agents/trial';
import { cibText, sectionOf } from '../../cluster/sources';
import { options, recordingReporter, sampleContext } from '../../commands/setup/samples';
import { recordOf } from '../../releases/recorded';

const journalFile = '/var/lib/xcatha/journal.json';
const manifestFile = '/shared/.xcatha/manifest.json';
const ownerFile = '/shared/.xcatha/owner.json';
const table = '/shared/etc/xcat/site.sqlite';
const registered = cibText(sectionOf(recordOf('4ca9e03', 'resources.xml'), 'resources'));
const restore = { path: '/backups/one', shares: [], kept: [], records: [] };
/** As every release claims the data for an agent. */
const claim = { node: 'mn1', boot: 'this-boot', claim: 'c', state: 'held', byCluster: true };

interface Interruption {
  readonly owner: object | undefined;
  /** The steps that were begun after the files. */
  readonly steps?: readonly StepId[];
  readonly manifest?: object;
  readonly isRegistered?: boolean;
  readonly runsServices?: boolean;
  readonly programs?: Readonly<Record<string, Program>>;
}

/** A node whose restore was killed after it had extracted the files. */
function interrupted(t: Test, state: Interruption) {
  const { owner, steps = [], manifest = { unfinishedOn: 'mn1' }, isRegistered = true } = state;
  const place = { directory: '/shared', node: 'mn1' };
  const entries = [
    { step: 'data', state: 'done', memo: { ...place, running: [], moved: [] } },
    { step: 'restore-files', state: 'done', memo: { ...place, placed: ['/etc/xcat'] } },
    ...steps.map((step) => ({ step, state: 'begun' })),
  ];
  const run = { layout: 1, options: { ...options, restore }, mode: 'create', node: 'mn1', set: 'set-1' };
  const files = {
    [journalFile]: JSON.stringify({ ...run, state: 'running', entries, past: [] }),
    [manifestFile]: JSON.stringify({ layout: 1, set: 'set-1', database: 'sqlite', paths: [], ...manifest }),
    ...(owner && { [ownerFile]: JSON.stringify(owner) }),
    ...(isRegistered && { '/var/lib/pacemaker/cib/cib.xml': registered }),
    [table]: 'work',
  };
  const rm: Program = (args) => void fs.rmSync(args.at(-1) ?? '', { force: true, recursive: true });
  const mkdir: Program = (args) => void fs.mkdirSync(args.at(-1) ?? '', { recursive: true });
  const mv: Program = ([, from = '', to = '']) => void fs.renameSync(from, to);
  const node = machine(t, { files, programs: { rm, mkdir, mv, rmdir: () => undefined, ...state.programs } });
  if (state.runsServices) t.capture(startedState, 'all', () => [{}]);
  return node;
}

const finished = {};
const used: Readonly<Record<string, Interruption>> = {
  'Pacemaker has started it, before the run had attached it': { owner: claim },
  'Pacemaker runs services on it': { owner: claim, steps: ['links'], runsServices: true },
  'Pacemaker has stopped it again': { owner: { ...claim, state: 'released' }, steps: ['links'] },
  'its node has crashed since': { owner: { ...claim, boot: 'earlier' }, steps: ['links'] },
  'the other node runs it': { owner: { ...claim, node: 'mn2' }, steps: ['links', 'deactivate'], manifest: finished },
  'it was activated without Pacemaker': { owner: { ...claim, byCluster: undefined }, manifest: finished },
  'a stop on a full disk has removed the owner record': { owner: undefined },
  'the owner record cannot be read': {
    owner: claim,
    programs: { cat: () => ({ code: 1, stderr: 'Input/output error' }) },
  },
};

for (const [what, state] of Object.entries(used)) {
  test(`a rollback of the data is refused, and changes nothing, if ${what}`, async (t) => {
    const node = interrupted(t, state);
    const before = node.files();
    await t.rejects(rollBack(setupOrRestorePlan, recordingReporter()), Refusal);
    t.strictSame(node.files(), before);
  });
}

test('a run that has registered the group is not rolled back, although the cluster has not claimed the data yet', async (t) => {
  const problem = async (t: Test, isRegistered: boolean) => {
    interrupted(t, { owner: { ...claim, state: 'released', bySetup: true }, manifest: finished, isRegistered });
    const journal = Journal.read() as Journal;
    await journal.note('register', { admitsNode: true });
    return rollbackProblem(journal);
  };
  await t.test('the rollback is refused if the group was registered', async (t) =>
    t.match(await problem(t, true), /may already run the management node on mn1/),
  );
  await t.test('the rollback is allowed if the cluster refused the registration', async (t) =>
    t.equal(await problem(t, false), undefined),
  );
});

const unused: Readonly<Record<string, Interruption>> = {
  'only the run has claimed the data': { owner: { ...claim, state: 'released', bySetup: true }, steps: ['links'] },
  'an earlier release was killed before it attached the data': { owner: { ...claim, byCluster: undefined } },
  'an earlier release was killed with the data attached': { owner: claim, steps: ['links'] },
  'the cluster has no group yet': { owner: { ...claim, state: 'released' }, manifest: finished, isRegistered: false },
};

for (const [what, state] of Object.entries(unused)) {
  test(`a rollback removes the manifest and then the files if ${what}`, async (t) => {
    const node = interrupted(t, state);
    t.equal(await rollBack(setupOrRestorePlan, recordingReporter()), true);
    const removals = node.changes().filter((change) => /^(re)?move .*(manifest.json|etc\/xcat)$/.test(change));
    t.match(removals, [`remove ${manifestFile}`, 'move /shared/etc/xcat']);
    t.notOk(node.files()[table]);
  });
}

test('a rollback keeps a copy of the files if the run has already attached them', async (t) => {
  const copies = async (t: Test, owner: object) => {
    const node = interrupted(t, { owner: { ...owner, bySetup: true } });
    await rollBack(setupOrRestorePlan, recordingReporter());
    return Object.keys(node.files()).filter((path) => path.endsWith('/site.sqlite'));
  };
  await t.test('a copy is kept if the files were attached', async (t) =>
    t.match(await copies(t, claim), [/^\/shared\/.xcatha\/kept\/restore-\d+\/etc\//]),
  );
  await t.test('no copy is kept if the files were not attached yet', async (t) =>
    t.strictSame(await copies(t, { ...claim, byCluster: undefined }), []),
  );
});

test("a rollback leaves the files that another node's restore has put there since", async (t) => {
  const node = interrupted(t, { owner: { ...claim, node: 'mn2', bySetup: true }, manifest: { unfinishedOn: 'mn2' } });
  await rollBack(setupOrRestorePlan, recordingReporter());
  t.hasProps(node.files(), [table, manifestFile]);
});

test('a resumed run that fails does not roll back data that the cluster has used, although it has claimed it again', async (t) => {
  const node = interrupted(t, { owner: claim });
  const failing: Step = {
    ...{ id: 'policy', name: 'the policy', title: () => 'the policy', check: async () => StepPlan.todo() },
    async run() {
      fs.writeFileSync(ownerFile, JSON.stringify({ ...claim, bySetup: true }));
      throw new Error('xcatd does not answer');
    },
  };
  const done = restorePlan.filter(({ id }) => id === 'data' || id === 'restore-files');
  const checked = [
    ...done.map((step) => ({ step, finding: StepPlan.done('') })),
    { step: failing, finding: StepPlan.todo() },
  ];
  const context = sampleContext(journalFile, { journal: Journal.read() as Journal });
  const run = performSteps(checked, context, recordingReporter(), new AbortController().signal);
  await t.rejects(
    run,
    /xcatd does not answer; not rolled back: .* to finish, run xcatha-setup restore \/backups\/one;/,
  );
  await t.rejects(rollBack(setupOrRestorePlan, recordingReporter()), Refusal);
  t.equal(node.files()[table], 'work');

  fs.rmSync('/shared', { recursive: true });
  t.equal(
    await rollBack(setupOrRestorePlan, recordingReporter()),
    true,
    'once the data has been moved away, it is rolled back',
  );
});

test('a resumed restore does not overwrite tables that the cluster has used', async (t) => {
  interrupted(t, { owner: claim });
  const step = restorePlan.find(({ id }) => id === 'restore-database');
  const context = sampleContext(journalFile, { journal: Journal.read() as Journal, options: { ...options, restore } });
  t.match(await step?.check(context), { state: 'impossible', problems: [{ evidence: /would overwrite its tables/ }] });
  fs.writeFileSync(ownerFile, JSON.stringify({ ...claim, bySetup: true }));
  t.match(await step?.check(context), { state: 'todo' });
});

test('a rollback is allowed after the set-up has claimed the data, but not after Pacemaker has', async (t) => {
  const node = interrupted(t, { owner: undefined, manifest: finished });
  const parameters = { directory: '/shared', links: '/etc/xcat' };
  await node.run(agent, 'start', parameters);
  await node.run(agent, 'stop', parameters);
  await t.rejects(rollBack(setupOrRestorePlan, recordingReporter()), Refusal);
  await runAsSetup(agent, 'start', parameters);
  await runAsSetup(agent, 'stop', parameters);
  t.equal(await rollBack(setupOrRestorePlan, recordingReporter()), true);
});
