import { errorToRefusal, refuse } from '../../../changes/runner/refusal';
import type { Reporter } from '../../../changes/runner/reporter';
import { type CheckedStep, checkPlan, performSteps } from '../../../changes/runner/runner';
import type { Step } from '../../../changes/runner/step';
import { type RetiredItems, staleSharesByNode } from '../../../cluster/state/retired';
import {
  retireListenersStep,
  retireReferencesStep,
  retireServicesStep,
  retireSshStep,
} from '../../../features/extra-vips/retire';
import type { RetireFacts } from '../../../features/feature';
import { retirableOptions } from '../../../features/features';
import { finalCopyStep, preCopyStep, unsharePathsStep } from '../../../features/shares/retire';
import { retireUnitsStep } from '../../../features/units/retire';
import { Failure } from '../../../ocf/failure';
import type { Log } from '../../../ocf/log';
import { printable } from '../../../ocf/parameters';
import type { Options } from '../../../options';
import { optionKey } from '../read-options';
import { retirementPreflight } from './context';
import { journalWithoutRetired, startStep, stopStep, unregisterStep, updateRecordsStep } from './steps';

/**
 * The steps of `xcatha-setup retire`. Those before `unregister` can be rolled back. The other host runs the same steps afterwards, and finds
 * only its own part left to do.
 */
export const retirementPlan: readonly Step<unknown, RetireFacts>[] = [
  preCopyStep,
  retireReferencesStep,
  retireServicesStep,
  stopStep,
  finalCopyStep,
  unregisterStep,
  unsharePathsStep,
  retireUnitsStep,
  startStep,
  retireListenersStep,
  retireSshStep,
  updateRecordsStep,
];

interface PreparedRetirement {
  readonly context: RetireFacts;
  /** The steps that apply, each with what it would do. */
  readonly checked: readonly CheckedStep<Step<unknown, RetireFacts>>[];
}

/** Checks everything and returns the plan, without changing anything. @throws Refusal. */
export async function prepareRetirement(given: Options, log: Log): Promise<PreparedRetirement> {
  const context = await retirementPreflight(given, log).catch((error: unknown) => {
    throw error instanceof Failure ? errorToRefusal(error) : error;
  });
  refuse(...unknownValues(context));
  return { context, checked: await checkPlan(retirementPlan, context) };
}

/**
 * Refuses a value that is mistyped. A host that runs the command second cannot tell, since the cluster no longer has any of them. That is
 * a passive one, or one that was made active to get the data.
 */
function unknownValues(context: RetireFacts): string[] {
  const { request, cluster, journal, isActive } = context;
  const { cib, node } = cluster;
  const outdated = staleSharesByNode(cib)[node] ?? [];
  if (!isActive || journal.unfinished || request.shares.some((path) => outdated.includes(path))) return [];
  const earlier = journal.pastMemos<RetiredItems>('retire-records');
  return retirableOptions.flatMap(({ option, registered, leftOver }) => {
    const present = registered(cib);
    const known = [...present, ...(leftOver?.(context) ?? []), ...earlier.flatMap((one) => one[option])];
    const flag = `--${optionKey(option)}`;
    return request[option]
      .filter((value) => !known.includes(value))
      .map((value) => `the pair has no ${flag} "${printable(value)}"; it has ${present.join(', ') || 'none'}`);
  });
}

/** @throws as performPlan. */
export async function performRetirement(
  { context, checked }: PreparedRetirement,
  reporter: Reporter,
  signal: AbortSignal,
): Promise<void> {
  await performSteps(checked, context, reporter, signal);
  const { options, past } = journalWithoutRetired(context);
  await context.journal.completeWith(options, [
    ...past,
    { step: 'retire-records', state: 'done', memo: context.request },
  ]);
}
