import { type Finding, shortListText, warning } from '../../../findings/finding';
import { uptimeSeconds } from '../../../host/clock';
import { failureCause, run, runOk } from '../../../host/programs/run';
import { selfCommand } from '../../../host/programs/self';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { loadState, runRecords, storeState } from '../../../host/run-state';
import type { ActionContext } from '../../../ocf/agent';
import { Deadline } from '../../../ocf/deadline';
import { errorText, succeeds, tryCall } from '../../../ocf/failure';
import { nodeAttributes, noValue, readAttribute, setAttribute } from '../../../pacemaker/node-attributes';
import { xcatdUnit } from '../../../xcat/layout';
import { openSavedState, type SavedState } from '../../saved-state/saved-state';
import { packagesStamp, readPackageRecord } from './record';

// When update.ts runs. A start runs it before xcatd, without xcatconfig and mknb, which would prolong the outage. The compare timer of
// the active node starts a unit for whatever remains.

const unit = 'xcatha-packages';
const limitMs = { start: 30_000, unit: 3600_000 };
/** After a failure, the next attempt waits this many times as long as the last one took. */
const pauseFactor = 10;

interface LastAttempt {
  readonly isUnfinished?: boolean;
  readonly problem?: string | undefined;
  /** In seconds after boot. */
  readonly retryAt?: number;
}

function lastAttempt(): LastAttempt {
  return loadState(runRecords.packageUpdate) ?? {};
}

/** Tells `status` on all nodes. Never throws. */
async function recordAttempt(attempt: LastAttempt): Promise<void> {
  const { problem } = attempt;
  if (problem !== undefined || lastAttempt().problem !== undefined)
    await succeeds(
      setAttribute(nodeAttributes.packagedFiles, problem ? Buffer.from(problem).toString('base64url') : noValue),
    );
  tryCall(() => storeState(runRecords.packageUpdate, attempt));
}

/** Whether this host's packages have changed since they were last compared with the shared files. @throws Failure `storage-*`. */
export async function isUpdateDue(savedState: SavedState): Promise<boolean> {
  const stamp = packagesStamp();
  return stamp !== '' && !(await readPackageRecord(savedState))?.stamps.includes(stamp);
}

/** Never throws. */
export async function updateBeforeXcatd(savedState: SavedState, { deadline, log }: ActionContext): Promise<void> {
  // The timer tries again if the storage fails.
  if (!(await isUpdateDue(savedState).catch(() => false))) return;
  const [program = '', ...args] = selfCommand(['packages', 'without-images']);
  const result = await run(program, args, { deadline: deadline.within(limitMs.start) });
  for (const line of result.stdout.split('\n').filter(Boolean)) log.info(line);
  if (result.code !== 0) await recordAttempt({ problem: failureCause(result) });
}

/** For the timer, while xcatd runs. @throws Failure `storage-*`. */
export async function updateInBackground(deadline: Deadline): Promise<void> {
  const savedState = unitProcesses(unit).length > 0 ? undefined : await openSavedState(undefined, deadline);
  if (!savedState) return;
  if (!(await isUpdateDue(savedState))) return recordAttempt({});
  const { isUnfinished, problem, retryAt = 0 } = lastAttempt();
  if (uptimeSeconds() < retryAt) return;
  await recordAttempt({ isUnfinished: true, problem: isUnfinished ? 'the last attempt was interrupted' : problem });
  const properties = [`PartOf=${xcatdUnit}.service`, 'Nice=10', `SyslogIdentifier=${unit}`];
  const options = [`--unit=${unit}`, '--collect', ...properties.map((property) => `--property=${property}`)];
  // Through env: under SELinux, systemd may not execute a file in a library directory.
  await runOk('systemd-run', [...options, '/usr/bin/env', ...selfCommand(['packages'])], { deadline }).catch(
    (error: unknown) => recordAttempt({ problem: errorText(error) }),
  );
}

/** The main function of the child process, and of the unit. Never throws. */
export async function updateMain(withScripts: boolean, say: (line: string) => void): Promise<void> {
  process.umask(0o022);
  const began = uptimeSeconds();
  const update = async () => {
    const savedState = await openSavedState(undefined, Deadline.in(limitMs.unit));
    return savedState ? (await import('./update.js')).updateSharedFiles(savedState, withScripts, say) : [];
  };
  const problems = await update().catch((error: unknown) => [errorText(error)]);
  if (problems.length === 0) return recordAttempt({});
  const problem = shortListText(problems);
  if (problem !== lastAttempt().problem) say(`not up to date: ${problem}`);
  await recordAttempt({ problem, retryAt: uptimeSeconds() + (uptimeSeconds() - began) * pauseFactor });
}

/** What the active `node` could not bring up to date. @throws Failure as runToEnd. */
export async function updateProblem(node: string | undefined, deadline: Deadline): Promise<Finding | undefined> {
  const text = node && (await readAttribute(nodeAttributes.packagedFiles, deadline)).get(node);
  if (!text) return undefined;
  return warning(
    `the shared data is older than xCAT's packages on ${node}: ${Buffer.from(text, 'base64url').toString()}`,
    `repair the cause; ${node} tries again by itself`,
  );
}
