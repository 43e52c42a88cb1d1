import type { Site } from '../cluster/support/site';
import type { LabNode } from '../lab';
import type { Random } from './random';

/** A reaction of the cluster that some faults justify. None justifies a refusal of the data. */
export type Consequence = 'a move' | 'fencing' | 'a failed stop' | 'a refusal of the data';

/** The state of the site before a fault. */
export interface Scene {
  readonly site: Site;
  /** The management node, and the other one. */
  readonly active: LabNode;
  readonly passive: LabNode;
}

/** A fault that has been injected. */
export interface InjectedFault {
  /** The affected nodes and other details, for the report. */
  readonly what: string;
  /** Waits for the fault's duration, then removes its cause. Absent if the cluster can recover without that. */
  readonly mend?: (() => Promise<void>) | undefined;
  /** What the administrator does meanwhile. Service does not depend on it, so the clock does not wait for it. */
  readonly tidy?: (() => Promise<void>) | undefined;
}

/** One kind of fault. */
export interface Kind {
  readonly name: string;
  /** Its relative frequency. */
  readonly weight: number;
  /** The reactions that it justifies. */
  readonly may: readonly Consequence[];
  /** Whether one node can serve throughout. Otherwise service is possible only once the fault has ended. */
  readonly leavesOneWell: boolean;
  /** Whether an administrator asks for a move as a part of it. */
  readonly requestsMove?: boolean;
  inject(scene: Scene, random: Random): Promise<InjectedFault>;
}

/** Injects a fault and waits for its end. Returns the time, by the clock `now`, from which service was possible. */
export async function inflict(
  kind: Kind,
  scene: Scene,
  random: Random,
  now: () => number,
): Promise<{ what: string; mendedAt: number; trouble?: string }> {
  const injectedAt = now();
  let what = 'it did not strike';
  try {
    const injected = await kind.inject(scene, random);
    what = injected.what;
    const [overAt] = await Promise.all([outlast(injected, scene).then(now), injected.tidy?.()]);
    return { what, mendedAt: kind.leavesOneWell ? injectedAt : overAt };
  } catch (error) {
    return { what, mendedAt: now(), trouble: (error as Error).message };
  }
}

async function outlast({ mend }: InjectedFault, { active, passive }: Scene): Promise<void> {
  await mend?.();
  if (!active.hasPower() && !passive.hasPower()) await Promise.all([active.boot(), passive.boot()]);
}
