import { isActiveHere } from '../../changes/runner/membership';
import { Refusal } from '../../changes/runner/refusal';
import { attachmentPaths, type SetupContext, type StepRun } from '../../changes/runner/step';
import { readSecretLine } from '../../host/files/secret-file';
import { unitProcesses } from '../../host/programs/unit-processes';
import { startUnit, stopUnit } from '../../host/programs/units';
import { Deadline } from '../../ocf/deadline';
import { errorText } from '../../ocf/failure';
import type { FileLocation } from '../../resources/database/provision';
import { provisionerFor } from '../../resources/database/provisioners';
import { locationsText, unsharedFiles } from '../../resources/database/unshared-files';
import type { DatabaseEngine } from '../../xcat/layout';

const queryLimitMs = 60_000;
/** Generous, because a server may have a long log to replay. */
const serverLimitMs = 600_000;

/** Returns why the first node's database cannot be set up, or undefined. Changes nothing. */
export async function databaseProblem(context: SetupContext): Promise<string | undefined> {
  const problem = await rightsProblem(context);
  return problem ?? (context.journal.isDone('data') ? undefined : unsharedFilesProblem(context));
}

/** Returns a problem if the database has files outside the shared paths. Changes nothing. */
export async function unsharedFilesProblem(context: SetupContext): Promise<string | undefined> {
  const { database, engine, manifest } = context;
  // Before the copy, files on the shared directory count as outside too: the copy and the original would both write to them.
  const directory = manifest ? context.directory : undefined;
  const layout = { sharedPaths: attachmentPaths(context), directory, isLocal: !manifest || isActiveHere(context) };
  const outside: FileLocation[] = [];
  for (const each of new Set([engine, database])) {
    outside.push(...(await unsharedFiles({ ...layout, engine: each }, Deadline.in(queryLimitMs))));
  }
  if (outside.length === 0) return undefined;
  const advice = 'stop the database, move them into its data directory, and remove the setting or link';
  return `the database has files that would not move to the other node: ${locationsText(outside)}; ${advice}`;
}

/** Why the set-up cannot administer this node's database server. Undefined also if the server is stopped and cannot be asked. */
async function rightsProblem({ database }: SetupContext): Promise<string | undefined> {
  if (database === 'sqlite') return undefined;
  const provision = provisionerFor(database);
  const deadline = Deadline.in(queryLimitMs);
  const { unit } = await provision.before(deadline);
  return unitProcesses(unit).length > 0 ? provision.rightsProblem(deadline) : undefined;
}

/**
 * Checks a database server that was stopped when the plan was made. The server is started briefly, so that a problem shows while xCAT is
 * still running. Its unit is added to the step's `memo`, for a rollback after a kill.
 * @throws Error with the problem; Failure `unit-start`, `unit-stop`.
 */
export async function testStoppedServer<Memo extends { readonly testedUnit?: string }>(
  { context, note }: StepRun<Memo>,
  memo: Memo,
): Promise<void> {
  if (context.database === 'sqlite') return;
  const provision = provisionerFor(context.database);
  const deadline = Deadline.in(serverLimitMs);
  const { unit } = await provision.before(deadline);
  if (unitProcesses(unit).length > 0 || !(await provision.isInitialized(deadline))) return;
  await note({ ...memo, testedUnit: unit });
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

/**
 * Returns the password for xCAT's account on the database server that it migrates to: the first line of `file`, or else an environment
 * variable. It is never taken from the command line, which all users can see. @throws Refusal if it is missing or invalid.
 */
export function databasePassword(engine: DatabaseEngine, file: string | undefined): string {
  const variable = provisionerFor(engine)?.passwordVariable ?? '';
  const password = file === undefined ? process.env[variable] : firstLineOf(file);
  if (!password) {
    throw new Refusal([
      `${engine} needs a password for xCAT's account: give one with --database-password-file FILE, or in the variable ${variable}`,
    ]);
  }
  // This is xCAT's own rule (docs/xcat.md, section 3): other characters would break cfgloc and the programs that read it.
  if (!/^[A-Za-z0-9]+$/.test(password)) {
    throw new Refusal([
      `the password for xCAT's account in ${engine} may have letters and digits only: xCAT accepts no other characters`,
    ]);
  }
  return password;
}

function firstLineOf(file: string): string {
  try {
    return readSecretLine(file).trim();
  } catch (error) {
    throw new Refusal([`--database-password-file ${errorText(error)}`]);
  }
}
