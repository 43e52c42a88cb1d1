import {
  type GroupOptions,
  givenParameters,
  type RawGroupOptions,
  resourceDefinitions,
  vip,
} from '../../cluster/configuration/resources';
import { trimSlash } from '../../host/files/paths';
import { withLock } from '../../host/lock';
import { kernelNicName, splitAlias } from '../../host/network/interfaces';
import { prefixLength } from '../../host/network/ip-address';
import { locks } from '../../host/run-state';
import { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { pacemakerRuns } from '../../pacemaker/installation';
import type { FailoverAction, FailoverOptions, FailoverPlan } from './plan';
import { planWithPacemaker } from './with-pacemaker';
import { planWithoutPacemaker } from './without-pacemaker';

/** Failures that occur before a failover has changed anything, because somebody else moved the group first. */
export const lostRaceFailureIds: readonly string[] = ['move-under-way', 'already-there'];

const planningMs = 60_000;

/**
 * Plans a failover, with or without Pacemaker. It changes nothing.
 * @throws Failure as planWithPacemaker and planWithoutPacemaker.
 */
export async function planFailover(
  direction: FailoverAction,
  options: FailoverOptions = {},
  isTested = false,
): Promise<FailoverPlan> {
  const deadline = Deadline.in(planningMs);
  return pacemakerRuns()
    ? planWithPacemaker(direction, deadline, options, isTested)
    : planWithoutPacemaker(direction, deadline, options);
}

/** Runs `work` while holding this node's failover lock. @throws Failure `locked`, `not-root` (4). */
export async function withFailoverLock<T>(work: () => Promise<T>): Promise<T> {
  if (process.getuid?.() !== 0) {
    throw new Failure('not-root', 'this command moves the management node: run it as root');
  }
  return withLock(locks.failover, work);
}

/**
 * Describes the given options that differ from the configured parameters; a failover never reconfigures the management node. A parameter
 * that is not set and has no default matches any value.
 */
export function conflictingOptions(texts: RawGroupOptions, parameters: FailoverPlan['parameters']): string[] {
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

/** Gives --nic the configured name if both are names of one interface of this node. The set-up accepts an alternative name too. */
export async function withConfiguredNic(
  options: RawGroupOptions,
  parameters: FailoverPlan['parameters'],
): Promise<RawGroupOptions> {
  const configured = parameters[vip.name]?.nic;
  if (options.nic === undefined || configured === undefined) return options;
  const deadline = Deadline.in(planningMs);
  const kernelName = (name: string) => kernelNicName(splitAlias(name).nic, deadline);
  const isSame = (await kernelName(options.nic)) === (await kernelName(configured));
  return isSame ? { ...options, nic: configured } : options;
}

/** Normalises a parameter value for comparison. */
function plain(parameter: string, value: string): string {
  if (parameter === 'cidr_netmask') return String(prefixLength(value));
  if (parameter === 'nic') return splitAlias(value).nic;
  return parameter === 'directory' ? trimSlash(value) : value;
}
