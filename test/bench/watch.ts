import type { Site } from '../cluster/support/site';
import { waitUntil } from '../lab/processes';

export type Service = 'dns' | 'xcat';

/** One query: when it was sent (ms since 1970), and whether it got the right answer. */
export interface Look {
  readonly service: Service;
  readonly at: number;
  readonly answered: boolean;
}

/** A name that the client asks for, and the one right answer. */
export interface KnownName {
  readonly name: string;
  readonly address: string;
}

/** Polls DNS and xCAT from outside the cluster, and records the results. */
export class Watch {
  readonly #looks: Look[] = [];
  readonly #timers: NodeJS.Timeout[] = [];

  private constructor() {}

  /** Begins to ask for that name and for xCAT. */
  static begin({ client }: Pick<Site, 'client'>, { name, address }: KnownName): Watch {
    const watch = new Watch();
    const knows = async () => (await client.resolve(name, 500)).split('\n').includes(address);
    watch.#ask('dns', knows);
    // xcatd forks for each request, and the child outlasts its answer. During an outage, queries cost nothing.
    watch.#ask('xcat', () => client.xcatAnswers(400), { ms: 250, factor: 4 });
    return watch;
  }

  /** Asks a service every 50 ms; after an answer it rests, for `factor` times as long as that took, and at least `ms`. */
  #ask(service: Service, ask: () => Promise<boolean>, rest = { ms: 0, factor: 0 }): void {
    let restsUntil = 0;
    const look = async () => {
      const at = Date.now();
      if (at < restsUntil) return;
      // The server may be gone, so the next query does not wait for this one's timeout.
      restsUntil = at + 4 * rest.ms;
      const answered = await ask();
      const took = Date.now() - at;
      restsUntil = answered ? at + Math.max(rest.ms, rest.factor * took) : 0;
      this.#looks.push({ service, at, answered });
    };
    this.#timers.push(setInterval(look, 50).unref());
  }

  /** These services were lost at that moment, though the client may ask for them only later. */
  lose(at: number, services: readonly Service[]): void {
    for (const service of services) this.#looks.push({ service, at, answered: false });
  }

  /** Waits until both services have answered all queries for three seconds. */
  async served(timeoutMs: number): Promise<void> {
    const answers = (service: Service) => {
      const looks = this.#looks.filter((look) => look.service === service);
      return hasAnsweredSince(looks, Date.now() - 3000);
    };
    await waitUntil(() => answers('dns') && answers('xcat'), timeoutMs, 'a client is told names, and xCAT answers it');
  }

  /** Waits until xCAT has been lost since then, and both services have come back. */
  async servedAgain(since: number, timeoutMs: number): Promise<void> {
    const isLost = () => this.#looks.some(({ service, at, answered }) => service === 'xcat' && at > since && !answered);
    await waitUntil(isLost, timeoutMs, 'a client loses xCAT');
    await this.served(timeoutMs);
  }

  /** For how long a service has not answered since then, in seconds. */
  without(service: Service, since: number): number {
    return secondsWithout(this.#looks.filter((look) => look.service === service && look.at >= since));
  }

  end(): void {
    this.#timers.forEach(clearInterval);
  }
}

/**
 * Whether one service has answered every query since then, and at least three in a row. A slow xcatd is queried less often, so some of
 * the three may be older.
 */
export function hasAnsweredSince(looks: readonly Omit<Look, 'service'>[], since: number): boolean {
  const recent = looks.filter(({ at }) => at > since);
  if (recent.length === 0 || looks.length < 3) return false;
  return [...recent, ...looks.slice(-3)].every(({ answered }) => answered);
}

/** For how long one service did not answer: from each question without an answer to the next one. */
export function secondsWithout(looks: readonly Omit<Look, 'service'>[]): number {
  const inOrder = looks.toSorted((one, other) => one.at - other.at);
  const gaps = inOrder.map(({ at, answered }, index) => (answered ? 0 : (inOrder[index + 1]?.at ?? at) - at));
  return gaps.reduce((sum, gap) => sum + gap, 0) / 1000;
}
