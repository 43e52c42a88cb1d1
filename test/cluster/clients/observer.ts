import { setTimeout as sleep } from 'node:timers/promises';
import type { Places, Site } from '../support/site';

/** One sample from a client on the network. `at` is in ms since the observer started. */
export interface Observation {
  readonly at: number;
  readonly dns: boolean;
  readonly xcat: boolean;
  /** Nodes that held the virtual address. */
  readonly holders: readonly string[];
}

/** A moment at which both nodes had the address or the data. */
export interface Conflict extends Places {
  readonly at: number;
}

/** The interval between checks for conflicts. */
const everyMs = 500;
/** The pause between a client's queries. xcatd forks for each query. */
const askEveryMs = 800;

/**
 * Monitors a site from outside: whether DNS and xCAT answer at the virtual address, and whether the address, the attached data or its
 * writers are ever on both nodes.
 */
export class Observer {
  readonly observations: Observation[] = [];
  readonly #conflicts: Conflict[] = [];
  #watching = true;
  /** Cancels the wait for xcatd's answer. */
  #giveUp: () => void = () => undefined;
  #done: Promise<unknown> = Promise.resolve();
  readonly #began = performance.now();

  private constructor(
    private readonly site: Site,
    private readonly onObservation: (observation: Observation) => void,
  ) {}

  /** Starts monitoring, and passes each sample to the callback. */
  static watch(site: Site, onObservation: (observation: Observation) => void = () => undefined): Observer {
    const observer = new Observer(site, onObservation);
    observer.#done = Promise.all([observer.#look(), observer.#compare()]);
    // end() reports errors. They are ignored if the lab is taken down first.
    observer.#done.catch(() => undefined);
    return observer;
  }

  /** ms since the observer began. */
  now(): number {
    return performance.now() - this.#began;
  }

  async #look(): Promise<void> {
    while (this.#watching) {
      const at = this.now();
      const [name, xcat] = await Promise.all([this.site.client.resolve(this.site.fullName), this.#xcatAnswers()]);
      const observation = { at, dns: name === this.site.lab.vip, xcat, holders: this.site.holders() };
      this.observations.push(observation);
      this.onObservation(observation);
      await sleep(askEveryMs);
    }
  }

  #xcatAnswers(): Promise<boolean> {
    return new Promise((resolve, reject) => {
      this.#giveUp = () => resolve(false);
      this.site.client.xcatAnswers().then(resolve, reject);
    });
  }

  /** A separate loop, because client queries take seconds during an outage. */
  async #compare(): Promise<void> {
    while (this.#watching) {
      const places = this.site.places();
      // A host that loses its power closes no connection, and a whole takeover would pass unseen while the client waits.
      if (places.holders.length === 0) this.#giveUp();
      const isShared = [places.holders, places.attached, places.writing].some((nodes) => nodes.length > 1);
      if (isShared) this.#conflicts.push({ at: this.now(), ...places });
      await sleep(everyMs);
    }
  }

  /** Stops monitoring. */
  async end(): Promise<void> {
    this.#watching = false;
    await this.#done;
  }

  /** The length of a service's outage after `since` (ms): from the first failed sample to the sample after the last failed one. */
  outage(service: 'dns' | 'xcat', since: number): number {
    const after = this.observations.filter((observation) => observation.at >= since);
    const first = after.find((observation) => !observation[service]);
    const last = after.findLast((observation) => !observation[service]);
    const back = last && after.find((observation) => observation.at > last.at);
    return first ? (back?.at ?? this.now()) - first.at : 0;
  }

  /** Moments at which more than one node held the virtual address, had the data attached, or wrote there. */
  conflicts(since = 0): Conflict[] {
    return this.#conflicts.filter(({ at }) => at >= since);
  }
}
