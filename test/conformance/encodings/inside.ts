import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { examineSavedTables } from '../../../lib/commands/backup/saved-tables';
import { readRows } from '../../../lib/commands/backup/tables/rows';
import { setSelfCommand } from '../../../lib/host/programs/self';
import { Deadline } from '../../../lib/ocf/deadline';
import { noLog } from '../../../lib/ocf/log';
import { serverKinds } from '../../../lib/resources/database/engines';
import { provisionerFor } from '../../../lib/resources/database/provisioners';
import { dumpTools } from '../../../lib/resources/database/server-dumps';
import { querySiteTable, riskySettings } from '../../../lib/resources/database/server-kind';
import { ClientSession } from '../../../lib/resources/database/tables/client-session';
import { tableStores } from '../../../lib/resources/database/tables/stores';
import { parseConnection } from '../../../lib/xcat/cfgloc';
import type { ServerEngine } from '../../../lib/xcat/database-servers';
import { updateCells } from '../../../lib/xcat/references/change';
import { compiledProgram } from '../../unit/support';
import { pkglist } from './scenario';
import { type Installation, startServer } from './servers';

// scenario.ts runs this inside a throwaway root. It sends xcatha's SQL to a real server, and prints the result or error of each step.

const stop = new AbortController().signal;
const deadline = Deadline.in(600_000);
const context = { deadline, log: noLog, statementTimeoutMs: 60_000 };
const spec = { address: '127.0.0.1', clients: ['10.0.0.1'], password: 'secret' };
const results: Record<string, unknown> = {};

async function step(name: string, task: () => Promise<unknown>): Promise<void> {
  results[name] = (await task().catch(String)) ?? 'done';
}

/** Sends a statement as xCAT does, and returns the first column of its result. */
function asXcat(statement: string): string {
  const script = `use DBI; my $db = DBI->connect(split(/\\|/, "dbi:$ARGV[0]"), {RaiseError => 1});
    my $query = $db->prepare($ARGV[1]); $query->execute; exit unless $query->{NUM_OF_FIELDS};
    my $text = join ' ', sort map { $_->[0] } @{$query->fetchall_arrayref}; utf8::encode($text) if utf8::is_utf8($text); print $text`;
  return execFileSync('perl', ['-e', script, readFileSync('/etc/xcat/cfgloc', 'utf8'), statement], {
    encoding: 'utf8',
  });
}

async function setUp(engine: ServerEngine): Promise<void> {
  const provisioner = provisionerFor(engine);
  await step('rights', () => provisioner.rightsProblem(deadline));
  await step('file locations', async () => (await provisioner.fileLocations(deadline)).length > 0);
  await step('exists', () => provisioner.exists(deadline));
  await step('create', () => provisioner.create(spec, deadline));
  await step('admit', () => provisioner.admit(spec, deadline));
  await step('without access', () => provisioner.withoutAccess(['10.0.0.1', '10.0.0.2'], deadline));
  mkdirSync('/etc/xcat', { recursive: true });
  writeFileSync('/etc/xcat/cfgloc', provisioner.location(spec));
  await step('fill', async () => {
    asXcat(`CREATE TABLE site (${serverKinds[engine].keyColumn} VARCHAR(128) PRIMARY KEY, value TEXT)`);
    asXcat('CREATE TABLE linuximage (imagename VARCHAR(128) PRIMARY KEY, pkglist TEXT)');
    const site = { name: 'site', columns: ['key', 'value'], rows: [['master', '10.0.0.1']] };
    const images = { name: 'linuximage', columns: ['imagename', 'pkglist'], rows: [['gpu', pkglist]] };
    await provisioner.fill([site, images], spec, deadline, stop);
    return asXcat('SELECT pkglist FROM linuximage');
  });
  await step('change a cell', async () => {
    const change = { table: 'site', object: 'clustersite', attribute: 'master', found: '10.0.0.1', wanted: '10.0.0.9' };
    await updateCells('site', [change], deadline);
    return asXcat('SELECT value FROM site');
  });
}

async function monitor(engine: ServerEngine, connection): Promise<void> {
  const kind = serverKinds[engine];
  await step('monitor', () => querySiteTable(kind, connection, context));
  await step('text of an error', async () => {
    const { stderr } = await kind.query('SELECT * FROM missing', connection, context);
    return /missing/.test(stderr) && !/[?\ufffd]/.test(stderr) ? 'readable' : stderr;
  });
  await step('risky settings', () => riskySettings(kind, connection, context));
  await step('locks and mistakes', async () => {
    const questions = [kind.lockQuery(connection), kind.mistakesQuery ?? 'SELECT 1'];
    const answers = await Promise.all(questions.map((question) => kind.adminQuery(question, connection, context)));
    return answers.map(({ code, stderr }) => code && stderr);
  });
}

async function backUpAndRestore(engine: ServerEngine, connection): Promise<void> {
  const database = { directory: '/', connection };
  const [target, copy] = [mkdtempSync('/tmp/backup-'), mkdtempSync('/tmp/copy-')];
  const onMariadb = (statement: string) => engine === 'mariadb' && execFileSync('mariadb', ['-e', statement]);
  let dumps = [];
  onMariadb('CREATE ROLE operators');
  await step('backup', async () => {
    dumps = await dumpTools[engine].dump(target, stop);
  });
  await step('names of files', async () => {
    const pair = { database: engine, records: [], options: {} };
    const { rows, flaw } = await examineSavedTables({ ...database, pair, target, stop } as never);
    return rows.linuximage?.filter((row) => !row.disable).map((row) => row.pkglist) ?? flaw;
  });
  await step('restore --tables', async () => {
    asXcat("UPDATE linuximage SET pkglist = 'wrong'");
    asXcat("INSERT INTO linuximage VALUES ('new', 'later')");
    const store = tableStores[engine];
    const saved = await store.open(target, database, copy, stop);
    const [{ client, begin }] = store.transactions(['linuximage'], database, saved.encoding);
    const session = new ClientSession(client, stop);
    await session.execute([begin]);
    await store.save(database, copy, stop);
    const only = { column: 'imagename', values: new Set(['gpu', 'NEW']) };
    await session.execute(store.replace('linuximage', saved.byName.get('linuximage'), only));
    await session.execute(['COMMIT;\n']);
    await session.close();
    const before = await readRows(await store.open(copy, database, copy, stop), 'linuximage');
    return { before: before.length, after: asXcat('SELECT pkglist FROM linuximage') };
  });
  await step('drop', () => provisionerFor(engine).drop(deadline));
  await step('restore', async () => {
    onMariadb('DROP ROLE operators');
    const warnings = await dumpTools[engine].load(target, dumps, stop);
    // This fails unless it has come back as a role.
    onMariadb('GRANT operators TO xcatadmin@localhost');
    return { warnings, after: asXcat('SELECT pkglist FROM linuximage') };
  });
}

async function main(installation: Installation): Promise<void> {
  if (process.execPath !== '/node') throw new Error('this changes the local database server: run the test instead');
  setSelfCommand(compiledProgram);
  const server = await startServer(installation);
  await setUp(installation.engine);
  const connection = parseConnection(readFileSync('/etc/xcat/cfgloc', 'utf8'));
  await monitor(installation.engine, connection);
  await backUpAndRestore(installation.engine, connection);
  await server.stop();
  console.log(JSON.stringify(results));
}

main(JSON.parse(process.argv[2])).catch((error) => {
  console.error(error.message);
  process.exit(1);
});
