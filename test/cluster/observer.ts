import { setTimeout as sleep } from 'node:timers/promises';
import type { Places, Site } from './site';

/** What a client on the network saw at one moment; `at` is ms since the observer began. */
export interface Sight {
  readonly at: number;
  readonly dns: boolean;
  readonly xcat: boolean;
  /** Nodes that held the virtual address. */
  readonly holders: readonly string[];
}

/** A moment at which two nodes had what only one of them may have. */
export interface Conflict extends Places {
  readonly at: number;
}

/** From one look at where the role is to the next. */
const everyMs = 500;
/** From an answer to a client's next question; each question makes xcatd start a process. */
const askEveryMs = 800;

/**
 * Watches a site from outside, as its users do: does the virtual address resolve names and answer for xCAT, and are the
 * address, and the data with whoever writes there, never on two nodes?
 */
export class Observer {
  readonly sights: Sight[] = [];
  readonly #conflicts: Conflict[] = [];
  #watching = true;
  /** Ends the wait for xcatd's answer. */
  #giveUp: () => void = () => undefined;
  #done: Promise<unknown> = Promise.resolve();
  readonly #began = performance.now();

  private constructor(
    private readonly site: Site,
    private readonly onSight: (sight: Sight) => void,
  ) {}

  /** Begins to watch; `onSight` is told of each look of a client. */
  static watch(site: Site, onSight: (sight: Sight) => void = () => undefined): Observer {
    const observer = new Observer(site, onSight);
    observer.#done = Promise.all([observer.#look(), observer.#compare()]);
    // Who ends the watch hears of it; where the lab goes down under it nobody does.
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
      const sight = { at, dns: name === this.site.lab.vip, xcat, holders: this.site.holders() };
      this.sights.push(sight);
      this.onSight(sight);
      await sleep(askEveryMs);
    }
  }

  #xcatAnswers(): Promise<boolean> {
    return new Promise((resolve, reject) => {
      this.#giveUp = () => resolve(false);
      this.site.client.xcatAnswers().then(resolve, reject);
    });
  }

  /** By itself: where nobody answers, a client's questions take seconds. */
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

  /** Ends the watch. */
  async end(): Promise<void> {
    this.#watching = false;
    await this.#done;
  }

  /** For how long after `since` a service was seen not to answer, ms: from the first to the last look without an answer, up to the next one with. */
  outage(service: 'dns' | 'xcat', since: number): number {
    const after = this.sights.filter((sight) => sight.at >= since);
    const first = after.find((sight) => !sight[service]);
    const last = after.findLast((sight) => !sight[service]);
    const back = last && after.find((sight) => sight.at > last.at);
    return first ? (back?.at ?? this.now()) - first.at : 0;
  }

  /** Moments at which more than one node held the virtual address, had the data attached, or wrote there. */
  conflicts(since = 0): Conflict[] {
    return this.#conflicts.filter(({ at }) => at >= since);
  }
}
