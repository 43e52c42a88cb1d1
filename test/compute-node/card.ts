import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { DhcpPort, type Lease } from './dhcp';

const run = promisify(execFile);

/** The one network card of this process's namespace. It carries the addresses of all its nodes. */
export class Card {
  readonly #configured = new Map<string, Promise<unknown>>();

  private constructor(readonly dhcp: DhcpPort) {}

  /** Brings eth0 up, with no address and no route but that for DHCP. */
  static async up(): Promise<Card> {
    await run('sysctl', ['--quiet', 'net.ipv4.conf.all.rp_filter=0', 'net.ipv4.conf.eth0.rp_filter=0']);
    await run('ip', ['link', 'set', 'eth0', 'up']);
    await run('ip', ['route', 'add', '255.255.255.255', 'dev', 'eth0']);
    return new Card(await DhcpPort.open());
  }

  /** Takes the address and the router of a lease. */
  async configure({ address, prefix, router }: Lease): Promise<void> {
    await this.#once(`address ${address}`, ['address', 'replace', `${address}/${prefix}`, 'dev', 'eth0']);
    if (router) await this.#once(`router ${router}`, ['route', 'replace', 'default', 'via', router]);
  }

  #once(key: string, args: readonly string[]): Promise<unknown> {
    const done = this.#configured.get(key) ?? run('ip', args);
    this.#configured.set(key, done);
    return done;
  }
}
