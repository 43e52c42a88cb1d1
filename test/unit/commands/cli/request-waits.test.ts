import { Command } from 'commander';
import { type Test, test } from 'tap';
import * as deadlines from '../../../../lib/ocf/deadline';
import * as requests from '../../../../lib/resources/services/xcatd/requests';
import { fakeClock } from '../../fake-clock';

// That a run of xcatha-setup which stops xcatd waits for its requests. failover/running-requests.test.ts has the wait itself.

const lib = '../../../../lib';
const flash = { count: 1, oldest: [{ pid: 1, title: 'rflash to cn1', began: 0 }] };

const changed = (path: string, exports: object) => ({
  [`${lib}/${path}`]: { ...require(`${lib}/${path}`), ...exports },
});

/** Runs commands on mn2 while mn1 is active. A wait ends at once. `events` has the steps that have run, and the messages. */
function pair(t: Test, stopping: object, options: object = {}) {
  fakeClock(t);
  const site = { events: [] as string[], isBusy: true, afterCopy: () => {}, stop: new AbortController() };
  const step = (id: string, more: object, effect = () => {}) => ({
    id,
    title: () => id,
    check: async () => ({ state: 'todo', plan: [id], ...more }),
    run: async () => {
      site.events.push(id);
      effect();
    },
  });
  const steps = [step('copy', {}, () => site.afterCopy()), step('stop', stopping)];
  const runner = require(`${lib}/changes/runner/runner`);
  const context = { node: 'mn2', records: [], others: [], paths: [], newShares: [], newNetmasks: [], address: {} };
  const prepared = async () => ({
    context: { ...context, options, journal: {}, registered: { shares: [] } },
    checked: await runner.checkPlan(steps, {}),
    notes: [],
  });
  const terminal = { write: () => {} };
  class Session {
    stdout = terminal;
    stderr = terminal;
    say = (message) => site.events.push(message.evidence ?? message);
    syslog = () => {};
    outlive = () => {};
    close = async () => {};
    catchInterruptions = () => site.stop.signal;
  }
  const mocks = {
    [`${lib}/commands/cli/session`]: { Session },
    [`${lib}/ocf/deadline`]: deadlines,
    [`${lib}/resources/services/xcatd/requests`]: {
      ...requests,
      publishedRequests: async () => (site.isBusy ? flash : requests.noRequests),
    },
    ...changed('pacemaker/installation', { pacemakerRuns: () => true }),
    ...changed('cluster/state/status', { readClusterStatus: async () => ({ activeNode: 'mn1' }) }),
    ...changed('changes/runner/runner', { performPlan: runner.performPlainSteps }),
    ...changed('changes/runner/membership', { isSecondHostUnknown: () => true, isAwaitingNodes: () => false }),
    ...changed('commands/setup/setup', { prepareSetup: prepared, hasNoComputeNodes: () => false }),
    ...changed('commands/cli/json', { planAsJson: () => '', runAsJson: () => '' }),
  };
  const { ChangeRunner } = t.mockRequire(`${lib}/commands/cli/change-runner`, mocks);
  const { performSetup } = t.mockRequire(`${lib}/commands/cli/setup-changes`, mocks);
  const setUp = async (flags: object = { yes: true }) => {
    await ChangeRunner.run('xcatha-setup', flags, (driver) => performSetup(driver, options));
    const code = process.exitCode ?? 0;
    process.exitCode = 0;
    return code;
  };
  return { site, setUp };
}

for (const stopping of [{ stopsServices: true }, { stopsXcatd: true }]) {
  for (const flags of [{ yes: true }, { json: true }]) {
    test(`a plan with ${Object.keys(stopping)} is refused before its first step, also with --${Object.keys(flags)}`, async (t) => {
      const { site, setUp } = pair(t, stopping);
      t.equal(await setUp(flags), 2);
      t.equal(site.events.length, 2);
      t.match(site.events, [
        /^waiting up to 600 s: mn1 .*rflash/,
        /still running .*ruin a BMC; try again later, or end/,
      ]);
    });
  }
}

test('a request that begins during the copy keeps xcatd from being stopped', async (t) => {
  const { site, setUp } = pair(t, { stopsServices: true });
  site.isBusy = false;
  site.afterCopy = () => {
    site.isBusy = true;
  };
  t.equal(await setUp(), 1);
  t.match(site.events, ['copy', /failed at: stop: .*still running .*rflash/]);
});

test('an interrupted wait changes nothing', async (t) => {
  const { site, setUp } = pair(t, { stopsServices: true });
  site.stop.abort();
  t.equal(await setUp(), 2);
  t.match(site.events, [/^waiting/, /^interrupted/]);
});

test('an idle pair, a plan that leaves xcatd running, and a restore do not wait', async (t) => {
  const idle = pair(t, { stopsServices: true });
  idle.site.isBusy = false;
  const others = [{}, { stopsServices: true, stopsXcatd: false }].map((stopping) => pair(t, stopping));
  for (const { site, setUp } of [idle, ...others, pair(t, { stopsXcatd: true }, { restore: {} })]) {
    t.equal(await setUp(), 0);
    t.strictSame(site.events, ['copy', 'stop']);
  }
});

test('a dry run does not wait', async (t) => {
  const { site, setUp } = pair(t, { stopsServices: true });
  t.equal(await setUp({ dryRun: true, json: true }), 0);
  t.strictSame(site.events, []);
});

/** Whether each change of a subcommand would wait, if its plan stops xcatd, or has `finding` instead. */
async function waitsOf(t: Test, words: string[], finding: object = { stopsXcatd: true }): Promise<boolean[]> {
  const waits: boolean[] = [];
  const checked = [{ step: { id: 'stop', title: () => 'stop' }, finding: { state: 'todo', plan: [], ...finding } }];
  const context = { others: [], paths: [], attachments: [], request: {}, registered: { shares: [] } };
  const driver = {
    session: {},
    exclusively: (work) => work(),
    carryOut: async ({ awaitsRequests = false }) => waits.push(awaitsRequests),
  };
  const mocks = {
    ...changed('commands/cli/change-runner', { ChangeRunner: { run: (_name, _flags, command) => command(driver) } }),
    ...changed('changes/runner/runner', { checkPlan: async () => checked }),
    [`${lib}/commands/setup/setup`]: {
      closeFinishedRun: () => {},
      requireUndoable: () => {},
      unfinishedSteps: () => (words[0] === 'rollback' ? ['the data'] : undefined),
    },
    [`${lib}/commands/setup/after-removal`]: { manualCleanupWarnings: async () => [] },
    [`${lib}/commands/setup/removal`]: {
      prepareRemoval: async (_log, { withoutStorage }) => ({ ...context, withoutStorage }),
      dataLossLines: () => [],
    },
    [`${lib}/commands/setup/retire/plan`]: { prepareRetirement: async () => ({ context, checked }) },
  };
  const program = new Command();
  t.mockRequire(`${lib}/commands/cli/remove`, mocks).addRemoveCommands(program);
  t.mockRequire(`${lib}/commands/cli/retire`, mocks).addRetireCommand(program);
  await program.parseAsync(words, { from: 'user' });
  return waits;
}

test('remove and retire wait if they stop xcatd, but not a rollback, nor a removal after the loss of the storage', async (t) => {
  for (const command of ['remove', 'retire']) {
    t.strictSame(await waitsOf(t, [command]), [true], command);
    t.strictSame(await waitsOf(t, [command], {}), [false], command);
  }
  t.strictSame(await waitsOf(t, ['rollback']), [false]);
  t.strictSame(await waitsOf(t, ['remove', '--without-storage']), [false]);
});
