import type { Deadline } from '../../ocf/deadline';
import { runForOutput } from '../programs/run';

export interface Port {
  readonly protocol: 'tcp' | 'udp';
  readonly port: number;
}

/** A socket that waits for clients. ports.ts is cheaper where the address and the interface do not matter. */
export interface ListeningSocket extends Port {
  /** `*` for all addresses. */
  readonly address: string;
  /** The interface that it is restricted to. */
  readonly nic: string | undefined;
  /** None if the kernel holds it. */
  readonly pids: readonly number[];
}

/** @throws Failure as runForOutput: `ss` always prints its heading. */
export async function listeningSockets(deadline: Deadline): Promise<ListeningSocket[]> {
  const args = ['--listening', '--tcp', '--udp', '--numeric', '--processes'];
  return parseSockets(await runForOutput('ss', args, { deadline, timeoutMs: 15_000 }));
}

export function parseSockets(text: string): ListeningSocket[] {
  const lines = [...text.matchAll(/^(tcp|udp) +\S+ +\d+ +\d+ +([^\s%]+)(?:%(\S+))?:(\d+) (.*)$/gm)];
  return lines.map(([, protocol, address = '', nic, port, rest = '']) => ({
    protocol: protocol === 'tcp' ? 'tcp' : 'udp',
    port: Number(port),
    address: ['0.0.0.0', '[::]'].includes(address) ? '*' : address,
    nic,
    pids: [...rest.matchAll(/,pid=(\d+),/g)].map(([, pid]) => Number(pid)),
  }));
}

export function isSamePort(one: Port, other: Port): boolean {
  return one.protocol === other.protocol && one.port === other.port;
}

export function portText({ protocol, port }: Port): string {
  return `${protocol} port ${port}`;
}
