import { filesOutside, locationsText } from '../database/outside-files';
import type { FileLocation } from '../database/provision';
import { provisionFor } from '../database/provisions';
import { unitProcesses } from '../host/programs/unit-processes';
import { startUnit, stopUnit } from '../host/programs/units';
import { Deadline } from '../ocf/deadline';
import { isActiveHere, type SetupContext } from '../steps/step';

const queryLimitMs = 60_000;
/** A server may have a long log to recover. */
const serverLimitMs = 600_000;

/** Why the set-up of the first node refuses its database, if it does. Changes nothing. */
export async function databaseProblem(context: SetupContext): Promise<string | undefined> {
  const problem = await rightsProblem(context);
  return problem ?? (context.journal.isDone('data') ? undefined : outsideFilesProblem(context));
}

/** Why the set-up refuses the database's files, if it does. Changes nothing. */
export async function outsideFilesProblem(context: SetupContext): Promise<string | undefined> {
  const { attachments, database, engine, manifest } = context;
  const sharedPaths = attachments.map(({ path }) => path);
  // Before the copy, files on the shared directory count as outside too: the copy and the original would both write to them.
  const directory = manifest ? context.directory : undefined;
  const layout = { sharedPaths, directory, isLocal: !manifest || isActiveHere(context) };
  const outside: FileLocation[] = [];
  for (const each of new Set([engine, database])) {
    outside.push(...(await filesOutside({ ...layout, engine: each }, Deadline.in(queryLimitMs))));
  }
  if (outside.length === 0) return undefined;
  const advice = 'stop the database, move them into its data directory, and remove the setting or link';
  return `the database has files that would not move to the other node: ${locationsText(outside)}; ${advice}`;
}

/** Why the set-up cannot administer this node's database server. Undefined also if the server is stopped and cannot be asked. */
async function rightsProblem({ database }: SetupContext): Promise<string | undefined> {
  if (database === 'sqlite') return undefined;
  const provision = provisionFor(database);
  const deadline = Deadline.in(queryLimitMs);
  const { unit } = await provision.before(deadline);
  return unitProcesses(unit).length > 0 ? provision.rightsProblem(deadline) : undefined;
}

/**
 * A stopped server could not be asked when the plan was made. It is started for a moment, so that a problem shows while xCAT still
 * runs. `beforeStart` lets the caller record the unit, for a rollback after a kill.
 * @throws Error with the problem; Failure `unit-start`, `unit-stop`.
 */
export async function testStoppedServer(
  context: SetupContext,
  beforeStart: (unit: string) => Promise<void>,
): Promise<void> {
  if (context.database === 'sqlite') return;
  const provision = provisionFor(context.database);
  const deadline = Deadline.in(serverLimitMs);
  const { unit } = await provision.before(deadline);
  if (unitProcesses(unit).length > 0 || !(await provision.isInitialized(deadline))) return;
  await beforeStart(unit);
  try {
    await startUnit(unit, deadline);
    const problem = await databaseProblem(context);
    if (problem !== undefined) throw new Error(problem);
  } finally {
    await stopTestedServer(unit);
  }
}

/** @throws Failure `unit-stop`. */
export function stopTestedServer(unit: string): Promise<void> {
  return stopUnit(unit, Deadline.in(serverLimitMs), serverLimitMs / 2);
}
