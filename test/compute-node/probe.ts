import { Resolver } from 'node:dns/promises';
import type { Card } from './card';
import type { Lease } from './dhcp';
import { httpGet } from './tcp';
import { tftpGet } from './tftp';

export const bootServices = ['dns', 'dhcp', 'tftp', 'http'] as const;
export type BootService = (typeof bootServices)[number];

/** One question to one service, without retries, by a node that has booted with this lease. */
export interface Probe {
  readonly service: BootService;
  readonly mac: string;
  readonly lease: Lease;
  /** A name that DNS knows, and a small file in /tftpboot. */
  readonly name: string;
  readonly file: string;
}

const patienceMs = 500;

/** Whether the service answers in time. */
export async function probe(card: Card, { service, mac, lease, name, file }: Probe): Promise<boolean> {
  const { address: from, nextServer } = lease;
  const timeouts = [patienceMs];
  const questions = {
    dns() {
      const resolver = new Resolver({ timeout: patienceMs, tries: 1 });
      resolver.setServers([lease.nameServer]);
      // The resolver checks its own timeout less often than the others do.
      setTimeout(() => resolver.cancel(), patienceMs);
      return resolver.resolve4(name);
    },
    dhcp: () => card.dhcp.discover({ mac, discoverTimeouts: timeouts, requestTimeouts: [] }),
    tftp: () => tftpGet(from, nextServer, file, timeouts),
    http() {
      const url = new URL(`http://${nextServer}/tftpboot/${file}`);
      return httpGet({ from, timeouts, signal: AbortSignal.timeout(patienceMs) }, nextServer, url);
    },
  };
  return questions[service]().then(
    () => true,
    () => false,
  );
}
