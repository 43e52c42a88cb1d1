import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import {
  removeSelinuxPolicyStep,
  selinuxLabelsStep,
  selinuxPolicyStep,
} from '../../../lib/commands/setup/steps/selinux';
import { findingText } from '../../../lib/findings/finding';
import { sampleContext } from '../commands/setup/samples';
import { equivalences, selinuxHost } from './host';

const siteRules = '# ours\n/srv/tftp\t/tftpboot\n';

function setUp(t: Test, choices = {}, changes = {}) {
  const host = selinuxHost(t, choices);
  const directory = host.at('shared');
  const attachments = [{ path: '/install', source: `${directory}/install` }];
  const context = sampleContext(host.at('journal.json'), { directory, attachments, ...changes });
  const io = { progress: () => {}, say: () => {}, warn: t.fail, stop: new AbortController().signal };
  let memo: unknown;
  const note = async (noted) => {
    memo = noted;
  };
  return {
    ...host,
    context,
    run: (step, warn = io.warn) => step.run({ ...io, warn, context, memo: undefined, note }),
    undo: () => selinuxPolicyStep.undo({ ...io, memo }),
    stateOf: async (step) => (await step.check(context)).state,
    rules: () => readFileSync(equivalences, 'utf8'),
  };
}

test("the set-up installs the module and the equivalences once, and a removal leaves only the site's", async (t) => {
  const { context, run, stateOf, rules, labelOf, hasModule } = setUp(t);
  writeFileSync(equivalences, siteRules);
  t.notOk(removeSelinuxPolicyStep.applies(context));
  t.equal(await stateOf(selinuxPolicyStep), 'todo');
  await run(selinuxPolicyStep);
  t.equal(rules(), `${siteRules}${context.directory} /\n${context.directory}/srv/tftp /tftpboot\n`);
  t.equal(labelOf('lib/xcatha/xcatha'), 'xcatha_exec_t');
  t.equal(await stateOf(selinuxPolicyStep), 'done');
  t.ok(removeSelinuxPolicyStep.applies(context));
  await run(removeSelinuxPolicyStep);
  await run(removeSelinuxPolicyStep);
  t.strictSame([hasModule(), rules(), labelOf('lib/xcatha/xcatha')], [false, siteRules, 'lib_t']);
  t.notOk(removeSelinuxPolicyStep.applies(context));
});

test('a later set-up repairs only what is missing, and replaces the module of another release', async (t) => {
  const { run, stateOf, setLabel, started } = setUp(t);
  await run(selinuxPolicyStep);
  const installations = () => started.filter((command) => command.startsWith('semodule --install')).length;
  const faults = {
    'the equivalence': () => writeFileSync(equivalences, ''),
    "the equivalence for a site's new rule": () => appendFileSync(equivalences, '/data /var/lib\n'),
    "the program's label": () => setLabel('lib/xcatha', 'lib_t'),
    'the module': () => writeFileSync('/var/lib/xcatha/xcatha.cil', '; older'),
  };
  for (const [name, make] of Object.entries(faults)) {
    make();
    t.equal(await stateOf(selinuxPolicyStep), 'todo', name);
    await run(selinuxPolicyStep);
    t.equal(await stateOf(selinuxPolicyStep), 'done', name);
    t.equal(installations(), name === 'the module' ? 2 : 1);
  }
});

test("the site's equivalences in the shared directory still apply, and its file contexts there are named", async (t) => {
  const { context, run, rules } = setUp(t);
  const { directory } = context;
  writeFileSync(equivalences, `${directory}/pg /var/lib/pgsql\n`);
  writeFileSync(
    equivalences.replace(/subs$/, 'local'),
    `${directory}/apps(/.*)?  u:r:a_t:s0\n${directory}2  u:r:a_t:s0\n`,
  );
  t.match((await selinuxPolicyStep.check(context)).warnings.map(findingText), [/apps\(\/\.\*\)\? will no longer/]);
  await run(selinuxPolicyStep);
  t.equal(rules(), `${directory} /\n${directory}/pg /var/lib/pgsql\n`);
});

test('a policy that refuses the module fails the set-up, but not on a permissive host', async (t) => {
  await t.test('enforcing', (t) => t.rejects(setUp(t, { acceptsModule: false }).run(selinuxPolicyStep), /to resolve/));
  await t.test('permissive', async (t) => {
    const warnings: string[] = [];
    await setUp(t, { acceptsModule: false, mode: 'permissive' }).run(selinuxPolicyStep, (text) => warnings.push(text));
    t.match(warnings, [/must stay permissive.*to resolve/]);
  });
});

test('a rollback removes the module only if its own run has brought it', async (t) => {
  const { run, undo, hasModule } = setUp(t);
  await run(selinuxPolicyStep);
  await undo();
  t.notOk(hasModule());
  await run(selinuxPolicyStep);
  await run(selinuxPolicyStep);
  await undo();
  t.ok(hasModule());
});

test('a pair that was set up without labels gets them, also on a permissive host', async (t) => {
  const { context, run, stateOf, put, labelOf } = setUp(t, { mode: 'permissive' }, { manifest: {} });
  put({ 'shared/install/postscripts/syslog': 'unlabeled_t' });
  t.ok(selinuxPolicyStep.applies(context) && selinuxLabelsStep.applies(context));
  await run(selinuxPolicyStep);
  t.equal(await stateOf(selinuxLabelsStep), 'todo');
  await run(selinuxLabelsStep);
  t.equal(labelOf('shared/install/postscripts/syslog'), 'public_content_t');
  t.equal(await stateOf(selinuxLabelsStep), 'done');
});

test('a host without SELinux has neither step', async (t) => {
  const { context } = setUp(t, { mode: 'disabled' });
  t.strictSame([selinuxPolicyStep.applies(context), selinuxLabelsStep.applies(context)], [false, false]);
});

test('storage without labels is refused only on a new host that enforces', async (t) => {
  const withoutLabels = { mountOptions: 'rw' };
  const byOption = { filesystem: { device: '/dev/sdb', type: 'xfs', options: 'noatime,context=u:r:var_t:s0' } };
  const setUpBefore = { journal: { pastMemo: () => ({}) } };
  const cases = [
    ['by its mount', withoutLabels, {}, 'impossible'],
    ['by --mount-options', {}, byOption, 'impossible'],
    ['permissive', { ...withoutLabels, mode: 'permissive' }, {}, 'todo'],
    ['set up before', withoutLabels, setUpBefore, 'todo'],
  ] as const;
  for (const [name, choices, changes, state] of cases) {
    await t.test(name, async (t) => {
      const { context } = setUp(t, choices, changes);
      const plan = await selinuxPolicyStep.check(context);
      t.equal(plan.state, state);
      const said = (plan.problems ?? plan.warnings).map(findingText);
      t.equal(said.join().includes('cannot hold SELinux labels'), name !== 'permissive');
      t.notOk(selinuxLabelsStep.applies(context));
    });
  }
});
