import type { ActionContext } from '../../../ocf/agent';
import type { Deadline } from '../../../ocf/deadline';
import { errorText, tryCall } from '../../../ocf/failure';
import { readLastRun, settleInChild, writeReport } from '../../host-files/report';

// The part of a start and a stop that concerns the files which move with the management node. It never fails either.

/** After this time xcatd starts anyway. It refuses the commands that use the files until a later run has installed them. */
const installMs = 30_000;
const saveMs = 20_000;

export async function installHostFiles({ deadline, log }: ActionContext): Promise<void> {
  tryCall(() => writeReport({ unsettled: [], isUnchecked: true }));
  const failure = await settleInChild('start', deadline.within(installMs));
  if (failure) log.warning(`the management node's files and accounts are not installed yet: ${failure}`);
}

/** @throws Error. */
export async function saveHostFiles(deadline: Deadline): Promise<void> {
  const failure = await settleInChild('save', deadline.within(saveMs));
  if (failure) throw new Error(failure);
}

/**
 * Starts xcatd with `start`. If files have arrived in /opt/xcat, `trial` comes first, and if that fails, this host gets its own files back:
 * broken code must not take it down too. @throws as `start`.
 */
export async function startWithArrivedCode<T>(
  trial: () => Promise<T>,
  start: () => Promise<T>,
  { deadline, log }: ActionContext,
): Promise<T> {
  if (!readLastRun()?.hasUntestedCode) return start();
  try {
    const result = await trial();
    await settleInChild('accept', deadline.within(installMs));
    return result;
  } catch (error) {
    log.warning(
      `putting this host's own files back, because xcatd does not start with those that arrived: ${errorText(error)}`,
    );
    await settleInChild('put-back', deadline.within(installMs));
    return start();
  }
}
