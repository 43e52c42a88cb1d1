import type { Site } from '../cluster/site';
import type { LabNode } from '../lab';
import type { Random } from './random';

/** What a fault may bring about without harm to an invariant. */
export type Consequence = 'a move' | 'fencing' | 'a failed stop';

/** The site as a fault finds it. */
export interface Scene {
  readonly site: Site;
  /** The management node, and the other one. */
  readonly active: LabNode;
  readonly standby: LabNode;
}

/** A fault that has struck. */
export interface InjectedFault {
  /** Where, and with what, for the report. */
  readonly what: string;
  /** Lasts as long as the fault does, and takes away what keeps the cluster from mending the rest. Nothing to do when absent. */
  readonly mend?: (() => Promise<void>) | undefined;
  /** What the administrator does meanwhile. Service does not depend on it, so the clock does not wait for it. */
  readonly tidy?: (() => Promise<void>) | undefined;
}

/** One kind of fault. */
export interface Kind {
  readonly name: string;
  /** How often it is drawn, beside the others. */
  readonly weight: number;
  /** What it calls for. */
  readonly may: readonly Consequence[];
  /** Whether a node could serve all the while; else service is possible from when the fault is mended. */
  readonly leavesOneWell: boolean;
  /** Whether an administrator asks for a move as a part of it. */
  readonly requestsMove?: boolean;
  inject(scene: Scene, random: Random): Promise<InjectedFault>;
}

/** Lets a fault strike and waits until it is over. Tells from when on, by the clock `now`, the fault itself keeps nobody from serving. */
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

async function outlast({ mend }: InjectedFault, { active, standby }: Scene): Promise<void> {
  await mend?.();
  if (!active.hasPower() && !standby.hasPower()) await Promise.all([active.boot(), standby.boot()]);
}
