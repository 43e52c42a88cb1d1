import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { Lab } from '../lab';
import { hostPath, run } from '../lab/host';
import { switchNamespace } from '../lab/instance';
import { network } from '../lab/network';
import type { BootOrder, BootResult } from './boot';
import type { Request } from './main';
import type { Probe } from './probe';

export type { BootOrder, BootResult } from './boot';

/**
 * Simulated diskless compute nodes on one network of a lab. Each goes through DHCP, tftp, http and xcatd's install monitor, follows only
 * what DHCP and its boot file say, and retries as iPXE and xCAT's scripts do (retry.ts). One process runs hundreds of them.
 */
export class ComputeNodes {
  readonly #waiting = new Map<number, { resolve(answer: unknown): void; reject(error: Error): void }>();
  #lastId = 0;

  private constructor(private readonly child: ChildProcess) {
    child.on('message', ({ id, answer }: { id: number; answer: unknown }) => this.#waiting.get(id)?.resolve(answer));
    child.on('exit', () => {
      for (const { reject } of this.#waiting.values()) reject(new Error('the process of the compute nodes has ended'));
    });
  }

  /** Starts the process and plugs it into a switch of the lab. It ends with `close`, or with this process. */
  static async plugIn(lab: Pick<Lab, 'name'>, bridge: string = network.bridge): Promise<ComputeNodes> {
    const child = spawn('unshare', ['--net', process.execPath, join(__dirname, 'main.js')], {
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
      env: { PATH: hostPath() },
    });
    await once(child, 'message');
    const nodes = new ComputeNodes(child);
    child.unref();
    child.channel?.unref();
    const ip = (...args: string[]) => run('ip', ['-n', switchNamespace(lab.name), 'link', ...args]);
    const port = `nodes-${child.pid}`;
    await ip('add', port, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', String(child.pid));
    await ip('set', port, 'master', bridge, 'up');
    return nodes;
  }

  boot(order: BootOrder): Promise<BootResult> {
    return this.#ask({ boot: order });
  }

  probe(probe: Probe): Promise<boolean> {
    return this.#ask({ probe });
  }

  /** Switches all nodes off. Their namespace and its cable go with the process. */
  async close(): Promise<void> {
    if (!this.child.connected) return;
    this.child.ref();
    this.child.disconnect();
    await once(this.child, 'exit');
  }

  async #ask<Answer>(request: Request): Promise<Answer> {
    const id = ++this.#lastId;
    this.child.channel?.ref();
    try {
      return await new Promise<Answer>((resolve, reject) => {
        this.#waiting.set(id, { resolve, reject });
        this.child.send({ id, request }, (error) => error && reject(error));
      });
    } finally {
      this.#waiting.delete(id);
      if (this.#waiting.size === 0) this.child.channel?.unref();
    }
  }
}
