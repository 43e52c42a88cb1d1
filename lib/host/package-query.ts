import { statSync } from 'node:fs';
import type { Deadline } from '../ocf/deadline';
import { Failure } from '../ocf/failure';
import { uptimeSeconds } from './clock';
import { allProcesses, processStartTime, procText, programName } from './programs/processes';
import { callerVariable, type RunOptions, requireOutput, runOk } from './programs/run';

// With Berkeley DB, as on EL8, even a query of rpm takes locks in the database. One that is killed leaves them, and every later rpm or dnf
// may then wait for ever. On SIGTERM it releases them.

const queryLimitMs = 20_000;
/** A query that is this old has ignored SIGTERM. */
const stuckSeconds = 60;

/** How a package manager's query is run. @throws Failure `command-timeout` while an earlier one hangs, so that they do not pile up. */
export function queryOptions(program: string, deadline: Deadline): RunOptions {
  const limits = { deadline, timeoutMs: queryLimitMs };
  if (program !== 'rpm') return limits;
  const stuck = allProcesses().find(isStuckQuery);
  if (stuck !== undefined)
    throw new Failure('command-timeout', `rpm --query does not answer: process ${stuck} still waits for its database`);
  return { ...limits, mustNotBeKilled: true };
}

function isStuckQuery(pid: number): boolean {
  if (programName(pid) !== 'rpm' || !procText(`${pid}/cmdline`).includes('--queryformat=')) return false;
  const age = uptimeSeconds() - (processStartTime(pid) ?? Number.POSITIVE_INFINITY);
  return age > stuckSeconds && procText(`${pid}/environ`).includes(`${callerVariable}=`);
}

/** Returns the output of a query to dpkg-query or rpm, whose format prints something for each package. @throws Failure as runForOutput. */
export async function queryPackages(program: string, words: readonly string[], deadline: Deadline): Promise<string> {
  const result = await runOk(program, words, queryOptions(program, deadline));
  // A host may also have the other family's manager, without any package.
  const ownManager = statSync('/var/lib/dpkg/status', { throwIfNoEntry: false })?.size ? 'dpkg-query' : 'rpm';
  return (program === ownManager ? requireOutput(result) : result).stdout;
}
