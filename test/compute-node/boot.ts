import { Resolver } from 'node:dns/promises';
import { isIPv4 } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { type BootEntry, pxelinuxConfigNames, readIpxeScript, readPxelinuxConfig, withNextServer } from './boot-file';
import type { Card } from './card';
import type { DhcpClient, Lease } from './dhcp';
import * as retry from './retry';
import { httpGet, reportStatus } from './tcp';
import { TftpError, tftpGet } from './tftp';

/** A node to boot. */
export interface BootOrder {
  readonly mac: string;
  /** When it is switched on, from now. */
  readonly afterMs?: number;
  /** How long it works by itself each time that it starts the boot loader, the kernel and the root image. */
  readonly pauseMs?: number;
  /** How long the transfers of the kernel and of the initrd last, each. Over http, the files must be larger than the socket's buffer. */
  readonly transferMs?: number;
  /** The limit for scripts that would retry forever, two minutes by default. */
  readonly limitMs?: number;
}

/** How a boot went. */
export interface BootResult {
  readonly mac: string;
  /** The step that failed and why, such as "http of the kernel: connection refused". Absent if the node booted. */
  readonly failure?: string;
  /** When the connection of its last status report was established, in ms since 1970. */
  readonly connectedAt?: number;
  /** The last lease that it got. */
  readonly lease?: Lease;
  /** The addresses of all servers that it used or tried. */
  readonly servers: readonly string[];
  /** How long it waited for servers: its whole time without the pauses. */
  readonly waitedMs: number;
}

/** Boots a diskless node, which knows nothing but its MAC. Never throws. */
export async function boot(card: Card, order: BootOrder): Promise<BootResult> {
  await sleep(order.afterMs ?? 0);
  const began = performance.now();
  const node = new BootingNode(card, order);
  const failure = await node.run().catch((error: Error) => `${node.step}: ${error.message}`);
  const { lease, connectedAt, servers, pausedMs } = node;
  const waitedMs = Math.round(performance.now() - began - pausedMs);
  const known = { ...(failure && { failure }), ...(lease && { lease }), ...(connectedAt && { connectedAt }) };
  return { mac: order.mac, ...known, servers: [...servers], waitedMs };
}

class BootingNode {
  step = '';
  lease!: Lease;
  connectedAt: number | undefined;
  pausedMs = 0;
  readonly servers = new Set<string>();
  readonly #signal: AbortSignal;

  constructor(
    private readonly card: Card,
    private readonly order: BootOrder,
  ) {
    this.#signal = AbortSignal.timeout(order.limitMs ?? 120_000);
  }

  async run(): Promise<undefined> {
    await this.#askDhcp('firmware', { userClass: 'iPXE' });
    const loader = this.lease.bootFile;
    await this.#download('boot loader', loader);
    await this.#pause();
    const { files, parameters } = await (loader.includes('pxelinux') ? this.#runPxelinux() : this.#runIpxe(loader));
    if (files.length === 0) throw new Error('it names no kernel');
    for (const [index, file] of files.entries())
      await this.#download(index === 0 ? 'kernel' : 'initrd', file, this.order.transferMs);
    await this.#pause();

    await this.#askDhcp('initrd');
    // The initrd goes on if this report fails, but not while it hangs.
    await this.#report(parameters, 'netbooting').catch((error) =>
      this.#signal.aborted ? Promise.reject(error) : undefined,
    );
    await this.#downloadImage(parameters.get('imgurl'));
    await this.#pause();
    await this.#report(parameters, 'booted');
  }

  async #runIpxe(loader: string): Promise<BootEntry> {
    await this.#askDhcp('boot loader', { userClass: loader.includes('xnba') ? 'xNBA' : 'iPXE', reportsFeatures: true });
    const { bootFile, nextServer } = this.lease;
    const script = await this.#download('boot file', withNextServer(bootFile, nextServer));
    return readIpxeScript(withNextServer(script.toString(), nextServer));
  }

  async #runPxelinux(): Promise<BootEntry> {
    for (const name of pxelinuxConfigNames(this.order.mac, this.lease.address)) {
      try {
        return readPxelinuxConfig((await this.#download('boot file', name)).toString());
      } catch (error) {
        if (!(error instanceof TftpError)) throw error;
      }
    }
    throw new Error('there is none for this node');
  }

  async #askDhcp(who: string, ipxe?: Pick<DhcpClient, 'userClass' | 'reportsFeatures'>): Promise<void> {
    this.step = `DHCP of the ${who}`;
    const client = ipxe
      ? { ...ipxe, discoverTimeouts: retry.ipxeDiscover, requestTimeouts: retry.ipxePacket }
      : { discoverTimeouts: retry.dhclient, requestTimeouts: retry.dhclient };
    this.lease = await this.card.dhcp.lease({ mac: this.order.mac, ...client });
    await this.card.configure(this.lease);
  }

  /** As firmware does: one attempt. */
  async #download(what: string, file: string, durationMs = 0): Promise<Buffer> {
    const isHttp = file.startsWith('http://');
    this.step = `${isHttp ? 'http' : 'tftp'} of the ${what}`;
    const { address: from, nextServer } = this.lease;
    if (!file || !nextServer) throw new Error('DHCP names none');
    if (!isHttp) return tftpGet(from, await this.#server(nextServer), file, retry.ipxePacket, durationMs);
    const client = { from, timeouts: retry.ipxePacket, keepAliveMs: retry.ipxeKeepAlive, signal: this.#signal };
    const url = new URL(file);
    return httpGet(client, await this.#server(url.hostname), url, durationMs);
  }

  async #downloadImage(imgurl: string | undefined): Promise<void> {
    this.step = 'http of the root image';
    if (!imgurl) throw new Error('the boot file has no imgurl');
    const url = new URL(imgurl);
    const client = { from: this.lease.address, keepAliveMs: retry.curlKeepAlive, signal: this.#signal };
    const download = async () => httpGet(client, await this.#server(url.hostname), url);
    await retry.repeat(retry.imageRetry, this.#signal, download);
  }

  async #report(parameters: BootEntry['parameters'], status: string): Promise<void> {
    this.step = `report of the status ${status}`;
    const [master] = parameters.get('XCAT')?.split(':') ?? [];
    if (!master) throw new Error('the boot file names no xCAT server');
    const port = Number(parameters.get('XCATIPORT') ?? 3002);
    const onConnect = () => {
      this.connectedAt = Date.now();
    };
    const client = { from: this.lease.address, signal: this.#signal, onConnect };
    const report = async () => reportStatus(client, await this.#server(master), port, status);
    await retry.repeat(retry.reportRetry, this.#signal, report);
  }

  /** The address of a server, which is noted as used. A name is looked up as the lease says. */
  async #server(host: string): Promise<string> {
    let address = host;
    if (!isIPv4(host)) {
      const resolver = new Resolver();
      resolver.setServers([this.lease.nameServer]);
      [address = ''] = await resolver.resolve4(host.includes('.') ? host : `${host}.${this.lease.domain}`);
    }
    this.servers.add(address);
    return address;
  }

  async #pause(): Promise<void> {
    const { pauseMs = 0 } = this.order;
    await sleep(pauseMs);
    this.pausedMs += pauseMs;
  }
}
