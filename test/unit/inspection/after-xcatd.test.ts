import { type Test, test } from 'tap';
import { runCheck } from '../../../lib/commands/check/inspect';
import { valueOrSkip } from '../../../lib/inspection/fact';
import { Deadline } from '../../../lib/ocf/deadline';
import { readSeveralTables } from '../../../lib/xcat/references/rows';
import { machine } from '../agents/machine';
import { checkById, goodFacts } from '../commands/check/samples';

const lib = '../../../lib';

/** Loads a module of lib/, with some functions of other modules replaced. */
function load(t: Test, module: string, replaced: Record<string, object>) {
  const mocks = Object.entries(replaced).map(([path, functions]) => [
    `${lib}/${path}`,
    { ...require(`${lib}/${path}`), ...functions },
  ]);
  return t.mockRequire(`${lib}/${module}`, Object.fromEntries(mocks));
}

/** Stands for work that needs `ms`, and takes its deadline as the last argument. */
function needing(ms: number, result: unknown) {
  return async (...args: unknown[]) => {
    if ((args.at(-1) as Deadline).remaining() < ms) throw new Error('timed out');
    return result;
  };
}

/** Stands for a request that xcatd answers at the last moment. */
function answeredLate(result: unknown) {
  return async (deadline: Deadline) => {
    // A mocked module has its own copy of Deadline, whose sleep takes real time.
    await Deadline.in(deadline.remaining()).sleep(deadline.remaining());
    return result;
  };
}

/** The questions of an active node, on which each piece of work that follows a request to xcatd needs `ms`. */
function queriesWith(t: Test, answered: (result: unknown) => (deadline: Deadline) => unknown, ms: number) {
  const settings = { directory: '/shared', ip: '10.0.0.100', database: 'postgresql', attachments: [], extraVips: [] };
  const readTables = (names: string[], limit: () => Deadline) =>
    (names.includes('servicenode') ? answered({}) : needing(ms, {}))(limit());
  const { factQueries } = load(t, 'inspection/queries', {
    'xcat/attached-data': { dataSetInUse: () => ({ directory: '/shared' }) },
    'inspection/facts/settings': { configuredSettings: () => settings },
    'inspection/facts/shared-directory': { storageFacts: () => ({ records: [] }) },
    'host/network/addresses': { nicAddresses: () => [] },
    'xcat/remote-xcatd': { askRemoteXcatd: () => ({ engine: 'Pg', host: settings.ip }) },
    'host/programs/unit-processes': { unitProcesses: () => [4711] },
    'xcat/table-cache': { tableCache: () => readTables },
    'xcat/client': { serviceNodes: answered(['sn1']) },
    'host/names/resolver': { resolveHosts: needing(ms, ['10.0.0.3']) },
    'inspection/facts/host-addresses': { readAddressing: needing(ms, {}) },
    'xcat/references/boot-files': { findBootFiles: needing(ms, []) },
    'inspection/facts/obsolete-addresses': { obsoleteAddresses: needing(ms, []) },
    'inspection/facts/unshared-paths': { unsharedPaths: needing(ms, []) },
    'xcat/files/missing': { missingFiles: needing(ms, []) },
    'resources/database/provisioners': { provisionerFor: () => ({ withoutAccess: needing(ms, []) }) },
  });
  machine(t, {});
  return () => factQueries(Deadline.in(600_000));
}

const facts = ['addressing', 'bootFiles', 'deadAddresses', 'outside', 'missingFiles', 'serviceNodes', 'withoutAccess'];

test('work that follows a late answer of xcatd still has time', async (t) => {
  const queries = queriesWith(t, answeredLate, 5000);
  for (const name of facts) await t.resolves(queries()[name]().then(valueOrSkip), name);
  t.strictSame(await queries().serviceNodes(), { known: [{ name: 'sn1', fault: undefined }] });
});

test('that time is limited', async (t) => {
  const queries = queriesWith(t, answeredLate, 30_000);
  for (const name of facts.filter((one) => one !== 'serviceNodes'))
    t.match(await queries()[name](), { why: 'timed out' }, name);
  t.match(await queries().serviceNodes(), { known: [{ name: 'sn1', fault: /timed out$/, unanswered: 'lookup' }] });
});

test('after a prompt answer, the work has all the time that is left', async (t) => {
  const queries = queriesWith(t, (result) => async () => result, 300_000);
  for (const name of facts) await t.resolves(queries()[name]().then(valueOrSkip), name);
  t.strictSame(await queries().serviceNodes(), { known: [{ name: 'sn1', fault: undefined }] });
});

test('all tables are read from an xcatd that keeps answering', async (t) => {
  let elapsedMs = 0;
  const readTable = async (_table: string, deadline: Deadline) => {
    const rows = await needing(10_000, [])(deadline);
    await Deadline.in(10_000).sleep(10_000);
    elapsedMs += 10_000;
    return rows;
  };
  const { tableFacts } = load(t, 'inspection/facts/xcat', {
    'host/programs/unit-processes': { unitProcesses: () => [4711] },
  });
  const { tableCache } = load(t, 'xcat/table-cache', {
    'xcat/client': { readTable, runXcat: async () => ({ stdout: '' }) },
  });
  machine(t, {});
  const tables = await tableFacts(tableCache(), Deadline.in(60_000));
  t.strictSame(tables.servicenode, []);
  t.ok(elapsedMs > 60_000, 'although they take longer than the deadline');
});

test('no further table is requested after one has failed', async (t) => {
  const requested: string[] = [];
  const read = async (table: string) => {
    requested.push(table);
    if (table === 'site') throw new Error('locked');
    await new Promise(setImmediate);
    return [];
  };
  await t.rejects(readSeveralTables(['site', 'hosts', 'mac', 'ipmi', 'policy'], read), /locked/);
  await new Promise(setImmediate);
  t.strictSame(requested, ['site', 'hosts', 'mac', 'ipmi']);
});

test('check completes the exit reasons after xcatd has used up its time', async (t) => {
  const { gatherSiteFacts } = load(t, 'commands/check/inspect', {
    'inspection/fact': { runQueries: () => answeredLate({})(Deadline.in(600_000)) },
    'commands/check/full-exit-reasons': { withFullExitReasons: needing(5000, 'completed') },
  });
  machine(t, {});
  t.equal(await gatherSiteFacts(), 'completed');
});

test('the names in the tables are resolved after a late answer of xcatd', async (t) => {
  const { managedAddresses } = load(t, 'readiness/managed-addresses', {
    'host/names/resolver': { resolveHosts: needing(1, ['10.5.0.1']) },
  });
  machine(t, {});
  const readTables = (_names, limit) => needing(5000, { ipmi: [{ node: 'n1', bmc: 'n1-bmc' }] })(limit());
  t.equal(await managedAddresses(readTables, false, Deadline.in(0)), undefined, 'the timer keeps to its deadline');
  const found = await managedAddresses(readTables, true, Deadline.in(0));
  t.strictSame(found?.['ipmi.bmc'], ['10.5.0.1']);
});

test('without the list of service nodes, nobody says that all have access to the database', async (t) => {
  const refused: string[] = [];
  const { clientsWithoutAccess } = load(t, 'inspection/facts/database', {
    'xcat/client': { serviceNodes: () => Promise.reject(new Error('xcatd has not answered')) },
    'pacemaker/corosync': { corosyncNodes: () => [{ name: 'mn2' }] },
    'host/names/resolver': { resolveHosts: async () => ['10.0.0.2'] },
    'resources/database/provisioners': { provisionerFor: () => ({ withoutAccess: async () => refused }) },
  });
  const find = () => clientsWithoutAccess('postgresql', Deadline.in(60_000));
  await t.rejects(find(), /xcatd has not answered/);
  refused.push('10.0.0.2');
  const known = await find();
  t.match(known, [{ name: 'mn2' }], 'a cluster node without access is still found');

  const good = await goodFacts();
  const failed = { why: 'it failed' };
  const stateWith = (changed: object) => {
    const facts = { ...good, settings: { ...good.settings, database: 'postgresql' }, ...changed } as typeof good;
    return runCheck(checkById('database-clients').judge, facts).severity;
  };
  t.equal(stateWith({ tables: failed, withoutAccess: failed }), 'skipped');
  t.equal(stateWith({ tables: failed, withoutAccess: { known } }), 'problem');
  t.equal(stateWith({ withoutAccess: failed }), 'unknown');
});

test('a client whose name does not resolve is not said to have access to the database', async (t) => {
  const { clientsWithoutAccess } = load(t, 'inspection/facts/database', {
    'xcat/client': { serviceNodes: async () => ['sn1', 'sn2'] },
    'host/names/resolver': { resolveHosts: async ([name]) => (name === 'sn1' ? ['10.0.0.51'] : []) },
    'resources/database/provisioners': { provisionerFor: () => ({ withoutAccess: async () => [] }) },
  });
  const withoutAccess = { known: await clientsWithoutAccess('postgresql', Deadline.in(60_000)) };
  const good = await goodFacts();
  const facts = { ...good, settings: { ...good.settings, database: 'postgresql' }, withoutAccess };
  t.match(runCheck(checkById('database-clients').judge, facts), { severity: 'unknown', evidence: /resolve: sn2$/ });
});
