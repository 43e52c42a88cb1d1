import { PerResourceState, runRecords } from '../../../host/run-state';
import { type Problem, tryCall } from '../../../ocf/failure';
import type { ServiceName } from '../catalogue';

// What a resource's actions have found out about its services, so that a monitor of depth 0 need not run a program to report it again.

export interface CachedDiagnosis {
  /** The fault of the shared data, the deliberate stop or the unfinished start that keeps the service down. */
  readonly down?: Problem | undefined;
  /** The verdict on the last request, if that failed. */
  readonly unanswered?: Problem | undefined;
  /** When a monitor first gave up waiting for its restart, in seconds after boot. */
  readonly restartingSince?: number | undefined;
  /** systemd's count of its restarts when a monitor found it crashed, `at` seconds after boot. */
  readonly crash?: { readonly restarts: number; readonly at: number } | undefined;
  /** The resource has started without it, and it has not worked since. */
  readonly failedAtStart?: boolean | undefined;
  /** The digest of the configuration and zone files that last passed their checks. */
  readonly reviewed?: string | undefined;
  /** Why the server refused to reload the files that were last changed at `changedAt`. */
  readonly refusal?: { readonly cause: string; readonly changedAt: number } | undefined;
  /** The notices about edits that a takeover has set aside. Only 0.4.0 has `kept`, the directory of the copy, and no other record of it. */
  readonly replaced?: { readonly message: string; readonly kept?: string } | undefined;
}

type Notes = Readonly<Partial<Record<ServiceName, CachedDiagnosis>>> & {
  /** The reason that the monitor of each depth returned last. */
  readonly reasons?: Readonly<Record<number, string | undefined>>;
};

const memory = new PerResourceState<Notes>(runRecords.diagnoses, 'xcat-services', {});

export function diagnosesOf(resource: string): Notes {
  return memory.recall(resource) ?? {};
}

/** Whether the resource's start has stopped waiting for a service, and no monitor has seen it up since. */
export function hasUnfinishedStart(resource: string, name: ServiceName): boolean {
  return diagnosesOf(resource)[name]?.down?.id === 'service-waits';
}

/** Whether a service of the resource was stopped by hand, and is left for the deep monitor to start. */
export function hasStoppedService(resource: string): boolean {
  const { reasons: _, ...services } = diagnosesOf(resource);
  return Object.values(services).some(({ down }) => down?.id === 'service-stopped');
}

/** Never throws: on a full /run, the next monitor finds out again. */
export function cacheDiagnosis(resource: string, name: ServiceName, change: CachedDiagnosis): void {
  const notes = diagnosesOf(resource);
  const changed = { ...notes[name], ...change };
  if (JSON.stringify(changed) !== JSON.stringify(notes[name] ?? {}))
    tryCall(() => memory.remember(resource, { ...notes, [name]: changed }));
}

/** Records a monitor's reason, and returns whether its previous run gave the same. Never throws. */
export function isSameReasonAsBefore(resource: string, depth: number, reason: string | undefined): boolean {
  const notes = diagnosesOf(resource);
  if (notes.reasons?.[depth] === reason) return true;
  tryCall(() => memory.remember(resource, { ...notes, reasons: { ...notes.reasons, [depth]: reason } }));
  return false;
}

export function clearDiagnoses(resource: string): void {
  memory.forget(resource);
}
