import {
  type GroupOptions,
  type GroupOptionTexts,
  givenParameters,
  optionProblems,
  resourceDefinitions,
} from '../cluster/configuration/resources';
import { trimSlash } from '../host/files/paths';
import { takeLock } from '../host/lock';
import { prefixLength } from '../host/network/ip-address';
import { useSeparateProcessGroups } from '../host/programs/run';
import { Deadline } from '../ocf/deadline';
import { Failure } from '../ocf/failure';
import { ReturnCode } from '../ocf/return-codes';
import { pacemakerRuns } from '../pacemaker/installation';
import type { Direction, FailoverOptions, FailoverPlan } from './plan';
import { planWithPacemaker } from './with-pacemaker';
import { planWithoutPacemaker } from './without-pacemaker';

/** Failures that end a failover before it has changed anything: somebody else was faster. */
export const changedNothing: readonly string[] = ['move-under-way', 'already-there'];

export const lockFile = '/run/xcatha-failover.lock';
const lookMs = 60_000;

/**
 * Finds the way that a failover takes on this node. It may have another node probed, and changes nothing else.
 * @throws Failure as byCluster and byHand.
 */
export async function planFailover(direction: Direction, options: FailoverOptions = {}): Promise<FailoverPlan> {
  const deadline = Deadline.in(lookMs);
  return pacemakerRuns()
    ? planWithPacemaker(direction, deadline, options)
    : planWithoutPacemaker(direction, deadline, options);
}

/** Keeps a second failover off this node while `work` runs. @throws Failure `locked`, `not-root` (4). */
export async function withFailoverLock<T>(work: () => Promise<T>): Promise<T> {
  if (process.getuid?.() !== 0) {
    throw new Failure('not-root', 'this command moves the management node: run it as root', ReturnCode.permission);
  }
  const release = takeLock(lockFile);
  useSeparateProcessGroups();
  try {
    return await work();
  } finally {
    release();
  }
}

/** What is wrong with the texts of options that are the set-up's own, and may all be left out here. */
export function givenOptionProblems(texts: GroupOptionTexts): { option: keyof GroupOptions; problem: string }[] {
  return optionProblems(texts).filter(({ text }) => text !== undefined);
}

/**
 * What was given here otherwise than in the set-up: a failover moves the management node that there is, it makes no other
 * one. A parameter that the set-up has left to the agents agrees with anything.
 */
export function conflictingOptions(texts: GroupOptionTexts, parameters: FailoverPlan['parameters']): string[] {
  const options: GroupOptions = { ...texts, ip: texts.ip ?? '', directory: texts.directory ?? '' };
  const found = resourceDefinitions.flatMap((definition) =>
    givenParameters(definition, options).flatMap(({ name, value }) => {
      const set = parameters[definition.name]?.[name] ?? definition.parameters[name]?.default;
      if (set === undefined || plain(name, set) === plain(name, value)) return [];
      return [`${value} was given, but the management node has ${name} ${set}`];
    }),
  );
  return [...new Set(found)];
}

/** One spelling of what can be written in several ways. */
function plain(parameter: string, value: string): string {
  if (parameter === 'cidr_netmask') return String(prefixLength(value));
  return parameter === 'directory' ? trimSlash(value) : value;
}
