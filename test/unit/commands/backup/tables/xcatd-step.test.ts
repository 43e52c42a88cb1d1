import tap, { type Test, test } from 'tap';
import { findingText } from '../../../../../lib/findings/finding';
import { Failure } from '../../../../../lib/ocf/failure';

const never = new AbortController().signal;

/** A node whose xcatd fails until it is restarted. Each test sets it anew. */
const newNode = () => ({
  /** The services that the cluster's resources run here. */
  started: ['xcatd', 'tftp'],
  running: new Set(['xcatd', 'xcatha-tftp']),
  isActive: true,
  isStopPlanned: false,
  isXcatdBroken: true,
  isFlashRunning: false,
  hasOtherTftpOptions: false,
  /** What the cluster does when the restore reaches a point for the first time. */
  events: {} as Record<string, () => void>,
  /** What the restore has changed, and said. */
  acts: [] as string[],
  output: '',
});
let node = newNode();

function reach(point: string): void {
  const event = node.events[point];
  delete node.events[point];
  event?.();
}

function stopServices(): void {
  Object.assign(node, { started: [], running: new Set() });
}

function leave(): void {
  stopServices();
  node.isActive = false;
}

function restart(unit: string): void {
  reach(`restart ${unit}`);
  node.running.add(unit);
  node.acts.push(`restart ${unit}`);
}

const lib = '../../../../../lib';
const replacing = (modules: Record<string, object>) =>
  Object.fromEntries(
    Object.entries(modules).map(([name, parts]) => [`${lib}/${name}.js`, { ...require(`${lib}/${name}`), ...parts }]),
  );
const processesOf = (unit: string) => (node.running.has(unit) ? [1] : []);
const mocks = replacing({
  'commands/backup/running-pair': { heldClaim: async () => (node.isActive ? 'first start' : undefined) },
  'commands/backup/tables/start-advice': { startAdvice: async () => 'start it' },
  'host/network/ports': { listeningPorts: () => ({ heldBy: () => true }) },
  'host/programs/unit-processes': { unitProcesses: processesOf },
  'host/programs/units': {
    async restartUnit(unit: string) {
      restart(unit);
      node.isXcatdBroken = false;
    },
    stopAndResetUnits: async ([unit]: string[]) => node.running.delete(unit),
  },
  'host/storage/storage': { sharedStorage: () => ({ remove: async () => node.acts.push('finish') }) },
  'ocf/deadline': { sleep: async () => reach('cache') },
  'ocf/failure': { Failure },
  'pacemaker/access': { queryCib: async () => ({}), waitForIdleCluster: async () => reach('idle') },
  'pacemaker/fencing/node-state': { isUnmanaged: async () => false },
  'pacemaker/planned-stops': { stopsBefore: async () => (node.isStopPlanned ? [] : undefined) },
  'resources/saved-state/saved-site': {
    async saveSite() {
      reach('save');
      node.acts.push('save');
    },
  },
  'resources/services/started-services': {
    startedState: { all: () => [{ services: node.started.map((name) => ({ name })) }], resources: () => [] },
    cacheSiteTable: async (site: object) => ({ site }),
    forgetSite: () => node.acts.push('forget'),
  },
  'resources/services/tftp': {
    hasXcatdOtherOptions: () => node.hasOtherTftpOptions,
    updateTftp: async () => restart('xcatha-tftp'),
  },
  'resources/services/xcatd/requests': { isFlashRunning: () => node.isFlashRunning },
  'resources/services/xcatd/service': {
    isXcatdStarting: () => false,
    xcatdProblem: () => undefined,
    xcatdProcesses: () => processesOf('xcatd'),
  },
  'resources/services/xcatd/site-faults': { siteFault: async () => reach('site fault') },
  'xcat/working-site': {
    async readWorkingSite() {
      if (node.isXcatdBroken || !node.running.has('xcatd')) throw new Failure('service-down', 'no answer');
      reach('answer');
      return { xcatdPort: 3001, installPort: 3002 };
    },
  },
});
const { xcatdStep } = tap.mockRequire(`${lib}/commands/backup/tables/xcatd-step.js`, mocks);
const { TableReplacement } = tap.mockRequire(`${lib}/commands/backup/tables/replacement.js`, mocks);

/** Runs the last step of a restore that has changed site.tftpdir. */
async function runStep(state: Partial<typeof node>): Promise<void> {
  node = { ...newNode(), ...state };
  const context = new TableReplacement({
    path: '/backup',
    backup: { created: '2026-01-01T03:00:00.000Z' },
    pair: { node: 'mn1', database: 'sqlite' },
    database: { directory: '/shared' },
    claim: 'first start',
    selection: { only: { tables: 'site' } },
    difference: { tables: [{ name: 'site', keys: { changed: ['tftpdir'] } }] },
  });
  const say = (message: string) => {
    node.output += `${findingText(message)}\n`;
  };
  await xcatdStep.run({ context, say, warn: say, stop: never });
}

function rejectsAsMoved(t: Test, state: Partial<typeof node>) {
  const message =
    /or moved meanwhile; the tables are restored.*active node.*restore \/backup --tables --only-tables site/;
  return t.rejects(runStep(state), message);
}

test('on a node that stays active, xcatd is restarted if it fails, and the settings are adopted', async (t) => {
  await runStep({});
  t.strictSame(node.acts, ['restart xcatd', 'save', 'restart xcatha-tftp', 'finish']);
});

test('xcatd is not restarted while rflash runs', async (t) => {
  await t.rejects(runStep({ isFlashRunning: true }), /the tables are restored, but xcatd does not work/);
  t.match(node.output, 'not restarting xcatd, because rflash is running');
  t.strictSame(node.acts, ['finish']);

  await runStep({ isFlashRunning: true, isXcatdBroken: false, hasOtherTftpOptions: true });
  t.match(node.output, /other options .* but rflash is running/);
  t.strictSame(node.acts, ['save', 'restart xcatha-tftp', 'finish']);
});

test('nothing is started or saved once the group has left', async (t) => {
  for (const state of [
    { started: [], running: new Set<string>(), isActive: false },
    { events: { cache: leave } },
    { events: { 'site fault': leave } },
    { events: { answer: leave }, isXcatdBroken: false },
    { events: { answer: leave }, isXcatdBroken: false, hasOtherTftpOptions: true },
  ]) {
    await rejectsAsMoved(t, state);
    t.strictSame(node.acts, []);
  }
});

test('nothing is started or saved while the group is leaving', async (t) => {
  for (const state of [
    { started: [], events: { idle: leave } },
    { events: { cache: stopServices, idle: leave } },
    { events: { answer: stopServices, idle: leave }, isXcatdBroken: false },
    { isStopPlanned: true, events: { idle: leave } },
    { isStopPlanned: true, events: { idle: leave }, isXcatdBroken: false },
  ]) {
    await rejectsAsMoved(t, state);
    t.strictSame(node.acts, []);
  }
});

test("what the agent's stop has overtaken is undone", async (t) => {
  for (const unit of ['xcatd', 'xcatha-tftp']) {
    await rejectsAsMoved(t, { events: { [`restart ${unit}`]: leave } });
    t.strictSame([...node.running], [], unit);
  }
  await rejectsAsMoved(t, { events: { save: leave }, isXcatdBroken: false });
  t.strictSame(node.acts, ['save', 'forget']);
});

test('after a restart of the resource on this node, the step begins again', async (t) => {
  const start = () => Object.assign(node, { started: ['xcatd'], running: new Set(['xcatd']), isXcatdBroken: false });
  await runStep({ events: { cache: stopServices, idle: start } });
  t.strictSame(node.acts, ['save', 'finish']);
});

test('a resource that was stopped stays stopped, and the restore is complete', async (t) => {
  const message = /xcatd does not run, because xcat-services is not started: start it/;
  await t.rejects(runStep({ events: { cache: stopServices } }), message);
  t.strictSame(node.acts, ['finish']);

  await runStep({ started: [], running: new Set() });
  t.match(node.output, message, 'it is only a warning if the plan has said so');
  t.strictSame(node.acts, ['finish']);
});

test('an xcatd that the cluster has not started is neither restarted nor adopted', async (t) => {
  await runStep({ started: [], isXcatdBroken: false });
  t.strictSame(node.acts, ['finish']);
  await t.rejects(runStep({ started: [] }), /xcatd does not work/);
  t.strictSame(node.acts, ['finish']);
});

test('a stop that stays planned ends the step, and leaves the restore unfinished', async (t) => {
  await t.rejects(runStep({ isStopPlanned: true }), /keeps stopping xcat-services.*run this restore again/);
  t.strictSame(node.acts, []);
});
