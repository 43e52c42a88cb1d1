import { rmSync } from 'node:fs';
import {
  hostNodes,
  isActiveHere,
  isAwaitingNodes,
  mustRunXcatHere,
  possibleHosts,
} from '../../../changes/runner/membership';
import {
  plannedAddresses,
  type RemovalContext,
  type SetupContext,
  type Step,
  StepPlan,
  type StepRun,
} from '../../../changes/runner/step';
import { removeTemporaryFile, replaceFile, writeDurably } from '../../../host/files/atomic-file';
import { readLocalFile } from '../../../host/files/local-file';
import { databaseClients } from '../../../inspection/facts/database';
import { startXcatd, stopXcatd } from '../../../local-services';
import { Deadline } from '../../../ocf/deadline';
import type { DatabaseSpec, OriginalServerState, ServerProvisioner } from '../../../resources/database/provision';
import { provisionerFor } from '../../../resources/database/provisioners';
import { readTables } from '../../../resources/database/sqlite-migration';
import {
  cfglocFile,
  type DatabaseLocation,
  parseCfgloc,
  parseConnection,
  replaceCfglocHost,
} from '../../../xcat/cfgloc';
import type { DatabaseEngine } from '../../../xcat/layout';
import { createTables, tableNames } from '../../../xcat/tables';
import { databaseProblem, unsharedFilesProblem } from '../database-preflight';

const migrationMs = 1_800_000;
const serverRequestMs = 60_000;
/** Measured with xCAT 2.19 on two cores. Starting the servers takes the time, not copying rows. */
const duration = 'about half a minute, twice that on a busy host';

/** What the step notes for a removal. */
interface DatabaseMemo {
  readonly server: OriginalServerState;
  /** The set-up has made the database, its account and their access rules. */
  readonly created?: boolean;
  /** The hosts from which xCAT's account had access before. Set only if xCAT already used the server. */
  readonly hosts?: readonly string[];
}

/**
 * Migrates xCAT's tables to the requested database server, at the virtual address. The server runs on the copy, so no undo is needed: this
 * node's local database stays unchanged.
 */
export const databaseStep: Step<DatabaseMemo> = {
  id: 'database',
  name: "xCAT's database",
  title: ({ database: engine, address }) =>
    engine === 'sqlite' ? "xCAT's tables are in SQLite" : `xCAT's tables are in ${engine} at ${address.ip}`,

  async check(context) {
    if (context.mode === 'join') {
      const outside = context.isNew ? await unsharedFilesProblem(context) : undefined;
      return outside === undefined ? checkAccess(context) : StepPlan.impossible(outside);
    }
    if (context.journal.isDone('database') || !mustRunXcatHere(context)) return StepPlan.done('done by an earlier run');
    const refusal = context.journal.entry('database') ? undefined : await databaseProblem(context);
    if (refusal !== undefined) return StepPlan.impossible(refusal);
    const clients = await clientAddresses(context);
    if (context.engine !== context.database) {
      const plan = StepPlan.todo(
        ...provisionOf(context).plan(wantedOf(context, clients)),
        'create the tables; systemctl stop xcatd; copy the rows from SQLite and verify the row counts',
        `update ${cfglocFile}; systemctl start xcatd`,
        `takes ${duration}`,
      );
      return { ...plan, warnings: await editWarnings(context) };
    }
    if (context.database === 'sqlite') return StepPlan.done('/etc/xcat/*.sqlite');
    const { ip } = context.address;
    const { added, warnings } = await listenerChanges(context);
    const isReached =
      locationNow().host === ip && added.length + (await withoutAccess(context.database, clients)).length === 0;
    if (isReached) return { ...StepPlan.done(`${cfglocFile} has host=${ip}`), warnings };
    const listeners = [...new Set([ip, ...added])].join(', ');
    const plan = StepPlan.todo(
      `make ${context.database} listen on ${listeners}, and grant xCAT access from ${[ip, ...clients].join(', ')}`,
      `${cfglocFile}: host=${ip}; restart xcatd`,
    );
    return { ...plan, warnings: [...warnings, ...(await editWarnings(context))] };
  },

  async run(work) {
    const { context, memo, note } = work;
    if (context.mode === 'join') return extendAccess(context);
    const provision = provisionOf(context);
    const deadline = Deadline.in(migrationMs);
    const known = memo ?? { server: await provision.before(deadline) };
    await note(known);
    // cfgloc is written last, so after a killed run it shows whether the migration finished.
    const isThere = locationNow().engine === context.database;
    await putCfgloc(await (isThere ? listenOnVip : migrateTables)(work, known, deadline));
    await startXcatd(context.database);
  },
};

/** Creates the tables on the server and fills them from SQLite. Returns the new content of cfgloc. */
async function migrateTables(
  { context, note, progress, stop }: StepRun<DatabaseMemo>,
  initialMemo: DatabaseMemo,
  deadline: Deadline,
): Promise<string> {
  const provision = provisionOf(context);
  const wanted = wantedOf(context, await clientAddresses(context));
  const names = await tableNames(deadline);
  progress(`starting ${context.database}; the migration takes ${duration}`);
  await provision.start(initialMemo.server, deadline);
  if (!initialMemo.created && (await provision.exists(deadline))) {
    throw new Error(
      `${context.database} already has xCAT's database or account: drop them, or switch xCAT to them first`,
    );
  }
  await note({ ...initialMemo, created: true });
  await provision.listen(plannedAddresses(context), deadline);
  await provision.open(wanted, initialMemo.server, deadline);
  await provision.create(wanted, deadline);
  await createTables(names, provision.location(wanted), deadline, stop);
  // Stop xcatd, so that the old tables no longer change.
  await stopXcatd();
  await provision.fill(await readTables(names, deadline, stop), wanted, deadline, stop);
  return `${provision.location(wanted)}\n`;
}

/** Makes the server that xCAT already uses listen on the virtual address. Returns the new content of cfgloc. */
async function listenOnVip(
  { context, note }: StepRun<DatabaseMemo>,
  known: DatabaseMemo,
  deadline: Deadline,
): Promise<string> {
  const provision = provisionOf(context);
  const cfgloc = readLocalFile(cfglocFile) ?? '';
  const wanted = xcatAccountAccess(context.address.ip, await clientAddresses(context));
  await stopXcatd();
  await note({ ...known, hosts: known.hosts ?? (await provision.hosts(deadline)) });
  await provision.listen(plannedAddresses(context), deadline);
  await provision.open(wanted, known.server, deadline);
  await provision.admit(wanted, deadline);
  return replaceCfglocHost(cfgloc, wanted.address);
}

/**
 * During a removal, points xCAT at localhost for the database server, which stays on this node. cfgloc is changed last, so that a killed
 * run repeats this.
 */
export async function useLocalhost({ node, others, database, ip, virtual, journal }: RemovalContext): Promise<void> {
  const text = readLocalFile(cfglocFile);
  const provision = provisionerFor(database);
  if (text === undefined || provision === undefined || parseCfgloc(text).host !== ip) return;
  const deadline = Deadline.in(migrationMs / 3);
  // Service nodes keep their access.
  const nodes = (await databaseClients([node, ...others], deadline)).filter(({ kind }) => kind === 'node');
  const clients = nodes.flatMap(({ addresses }) => addresses);
  const wanted = { ...xcatAccountAccess(ip, clients), virtual: virtual.map((one) => one.ip) };
  const moved = journal.pastMemo<DatabaseMemo>('database');
  const hosts = moved?.created ? [] : moved?.hosts;
  // An upgrade may have given the server another unit since.
  const { unit } = await provision.before(deadline);
  await provision.localize(wanted, { ...moved?.server, unit }, hosts, deadline);
  await putCfgloc(replaceCfglocHost(text, 'localhost'));
}

/** Returns the `clients` that have no access to this node's server, or all of them if the query fails. */
function withoutAccess(database: DatabaseEngine, clients: readonly string[]): Promise<readonly string[]> {
  return provisionOf({ database })
    .withoutAccess(clients, Deadline.in(serverRequestMs))
    .catch(() => clients);
}

export function clientAddresses(context: SetupContext, deadline = Deadline.in(serverRequestMs)): Promise<string[]> {
  // While the group waits for the second host, no active node can admit that one, and the first start may be there.
  return addressesOfClients(isAwaitingNodes(context) ? possibleHosts(context) : hostNodes(context), deadline);
}

async function addressesOfClients(hosts: readonly string[], deadline: Deadline): Promise<string[]> {
  const clients = await databaseClients(hosts, deadline);
  return clients.flatMap(({ addresses }) => addresses);
}

/** The virtual addresses that the set-up adds to the server's listeners, or a warning if it cannot. Neither if the server is stopped. */
async function listenerChanges(context: SetupContext): Promise<{ added: string[]; warnings: string[] }> {
  const provision = provisionOf(context);
  const missing = await provision
    .missingListeners(plannedAddresses(context), Deadline.in(serverRequestMs))
    .catch(() => []);
  const advice = provision.manualListenSetting?.();
  if (advice === undefined || missing.length === 0) return { added: missing, warnings: [] };
  return { added: [], warnings: [`${context.database} does not listen on ${missing.join(', ')}: ${advice}`] };
}

/** What granting access would also change. Nothing if the query fails: the edit then fails too, and says why. */
async function editWarnings(context: SetupContext): Promise<string[]> {
  const warnings = provisionOf(context).editWarnings?.(Deadline.in(serverRequestMs));
  return (await warnings?.catch(() => undefined)) ?? [];
}

/** On the running management node: provides for service nodes and virtual addresses that were added since the set-up. */
async function checkAccess(context: SetupContext): Promise<StepPlan> {
  if (context.database === 'sqlite' || !isActiveHere(context)) return StepPlan.unneeded('they are in the shared data');
  const missing = await withoutAccess(context.database, await clientAddresses(context));
  const { added, warnings } = await listenerChanges(context);
  const plan = missing.length > 0 ? [`grant xCAT access to ${context.database} from ${missing.join(', ')}`] : [];
  if (missing.length > 0) warnings.push(...(await editWarnings(context)));
  if (added.length > 0) {
    plan.push(`make ${context.database} listen on ${added.join(', ')}`);
    warnings.push(
      `${context.database} listens on ${added.join(', ')} only from its next start: if service nodes need that, move the management node`,
    );
  }
  return { ...StepPlan.todoOr(plan, StepPlan.done('all nodes and service nodes have access')), warnings };
}

async function extendAccess(context: SetupContext): Promise<void> {
  await grantClientAccess(context.database, context.address.ip, hostNodes(context));
  if (context.database !== 'sqlite' && (await listenerChanges(context)).added.length > 0)
    await provisionOf(context).listen(plannedAddresses(context), Deadline.in(serverRequestMs));
}

/** Grants database access to those of the `hosts` and service nodes that lack it. This is not rolled back if the run fails later. */
export async function grantClientAccess(
  engine: DatabaseEngine,
  address: string,
  hosts: readonly string[],
): Promise<void> {
  if (engine === 'sqlite') return;
  const clients = await withoutAccess(engine, await addressesOfClients(hosts, Deadline.in(serverRequestMs)));
  if (clients.length > 0)
    await provisionerFor(engine).admit(xcatAccountAccess(address, clients), Deadline.in(serverRequestMs));
}

/** The access of xCAT's existing account, whose password is in cfgloc. @throws Error without one: a new account would get no password. */
export function xcatAccountAccess(address: string, clients: readonly string[] = []): DatabaseSpec {
  const { user, password } = parseConnection(readLocalFile(cfglocFile) ?? '');
  if (user === '')
    throw new Error(`${cfglocFile} names no account of the database: put back a copy that does, and run this again`);
  return { address, clients, password };
}

function locationNow(): DatabaseLocation {
  return parseCfgloc(readLocalFile(cfglocFile) ?? null);
}

/** Writes cfgloc, or deletes it if `text` is null. It contains a password, so it is never readable by others, even briefly. */
export async function putCfgloc(text: string | null, path = cfglocFile): Promise<void> {
  removeTemporaryFile(path);
  const now = readLocalFile(path) ?? null;
  if (text === now) return;
  if (text === null) return rmSync(path, { force: true });
  if (now === null) writeDurably(path, '', 0o600);
  await replaceFile(path, text, 0o600);
}

function provisionOf(context: Pick<SetupContext, 'database'>): ServerProvisioner {
  const provision = provisionerFor(context.database);
  if (provision === undefined) throw new Error(`xCAT's tables cannot be moved into ${context.database}`);
  return provision;
}

function wantedOf({ address, databasePassword = '' }: SetupContext, clients: readonly string[]): DatabaseSpec {
  return { address: address.ip, clients, password: databasePassword };
}
