import { setTimeout as sleep } from 'node:timers/promises';
import type { LabNode } from '../../lab';
import type { Site } from '../support/site';

/** The number of attributes that are written in rotation, which bounds the size of the site table. */
const places = 1000;

/**
 * A client on the network that writes through the virtual address, one attribute after the other, and keeps what was
 * acknowledged. It has root's certificate, as an administrator's workstation has.
 */
export class Writer {
  readonly acknowledged: number[] = [];
  #lastAt = Number.NEGATIVE_INFINITY;
  #writing = true;
  #done: Promise<void> = Promise.resolve();

  private constructor(
    private readonly site: Site,
    private readonly credential: string,
    private readonly pauseMs: number,
  ) {}

  /** Starts writing, with a pause (ms) after each answer so that the client leaves CPU time for the nodes. */
  static async start(site: Site, pauseMs = 250): Promise<Writer> {
    const active = await site.waitActive();
    const credential = await active.readFile('/root/.xcat/client-cred.pem');
    const writer = new Writer(site, credential, pauseMs);
    writer.#done = writer.#write();
    // end() reports errors. They are ignored if the lab is taken down first.
    writer.#done.catch(() => undefined);
    return writer;
  }

  async #write(): Promise<void> {
    for (let number = 1; this.#writing; number++) {
      const attribute = `story${number % places}=${number}`;
      if (await this.site.client.command(['chdef', '-t', 'site', '-o', 'clustersite', attribute], this.credential)) {
        this.acknowledged.push(number);
        this.#lastAt = performance.now();
      }
      await sleep(this.pauseMs);
    }
  }

  /** Whether a write was acknowledged within the last ms. */
  wroteWithin(ms: number): boolean {
    return performance.now() - this.#lastAt < ms;
  }

  /** The acknowledged writes that a management node does not have. */
  async lost(active: LabNode): Promise<number[]> {
    // A write that is acknowledged while the table is being read may be missing from the result.
    const before = [...this.acknowledged];
    return lostWrites(await this.site.xcat(active, 'tabdump', 'site'), before);
  }

  /** Ends the writing. */
  async end(): Promise<void> {
    this.#writing = false;
    await this.#done;
  }
}

/** The acknowledged numbers whose attribute in the site table is missing or has an older value. */
export function lostWrites(siteTable: string, acknowledged: readonly number[]): number[] {
  const lines = siteTable.matchAll(/^"story(\d+)","(\d+)"/gm);
  const written = new Map([...lines].map(([, place, number]) => [Number(place), Number(number)]));
  return acknowledged.filter((number) => (written.get(number % places) ?? 0) < number);
}
