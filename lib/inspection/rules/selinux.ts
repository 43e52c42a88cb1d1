import { type Finding, mergeFindings, ok, problem, shortListText, unknown } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import type { SelinuxMode } from '../../host/selinux/mode';
import { type Check, takeoverCheck } from '../check';
import { type Fact, valueOrSkip } from '../fact';
import type { HostPolicy, SharedLabels } from '../facts/selinux';
import type { Facts } from '../queries';

export type SelinuxFacts = Pick<Facts, 'selinuxMode' | 'hostPolicy' | 'sharedLabels'>;

export const selinuxCheck: Check = takeoverCheck(
  'selinux',
  'the host and the shared data have what SELinux needs',
  (facts, user) => {
    const mode = valueOrSkip(facts.selinuxMode);
    if (mode === 'disabled') return ok('SELinux is disabled');
    // The readiness test hears of the shared data from the active node.
    const faults = user === 'readiness' ? hostFaults(mode, facts.hostPolicy) : selinuxFaults(facts);
    return mergeFindings(ok(`SELinux is ${mode}`), ...faults);
  },
  { notReadyIf: ['unknown', 'problem'] },
);

/** What this host, and the shared data that it sees, lack for SELinux. */
export function selinuxFaults({ selinuxMode, hostPolicy, sharedLabels }: SelinuxFacts): Finding[] {
  if (!('known' in selinuxMode)) return [unknown(selinuxMode.why)];
  const mode = selinuxMode.known;
  return [...hostFaults(mode, hostPolicy), ...faultsOf(sharedLabels, (labels) => sharedFaults(mode, labels))];
}

export function isOrWillBeEnforcing(mode: SelinuxMode): boolean {
  return mode === 'enforcing' || mode === 'enforcing at boot';
}

export function storageWithoutLabelsFinding(place: string): Finding {
  return problem(
    `${place} cannot hold SELinux labels, so the policy would deny the services their files`,
    'use ext4, XFS, or NFS 4.2 that is exported with security_label, and mount it without the option context=',
  );
}

function hostFaults(mode: SelinuxMode, fact: Fact<HostPolicy>): Finding[] {
  return faultsOf(fact, ({ hasModule, hasEquivalence, mislabelled }) => [
    ...(hasModule ? [] : [lackFinding(mode, "the policy lacks this release's module xcatha")]),
    ...(hasEquivalence
      ? []
      : [lackFinding(mode, "the policy lacks the equivalence for the shared directory's labels")]),
    ...labelFaults(mode, mislabelled),
  ]);
}

function sharedFaults(mode: SelinuxMode, { areHeld, mislabelled }: SharedLabels): Finding[] {
  if (areHeld) return labelFaults(mode, mislabelled);
  return isOrWillBeEnforcing(mode) ? [storageWithoutLabelsFinding('the shared storage')] : [];
}

function labelFaults(mode: SelinuxMode, paths: readonly string[]): Finding[] {
  return paths.length > 0 ? [lackFinding(mode, `the label is missing or wrong on ${shortListText(paths, 3)}`)] : [];
}

/** On a permissive host, nothing fails yet. */
function lackFinding(mode: SelinuxMode, lack: string): Finding {
  return {
    severity: isOrWillBeEnforcing(mode) ? 'problem' : 'warning',
    evidence: `SELinux is ${mode}, and ${lack}`,
    remedy: remedy`run the set-up again on this host: ${{ command: 'xcatha-setup' }}`,
  };
}

function faultsOf<T>(fact: Fact<T>, judge: (value: T) => Finding[]): Finding[] {
  if ('known' in fact) return judge(fact.known);
  return fact.applies === false ? [] : [unknown(fact.why)];
}
