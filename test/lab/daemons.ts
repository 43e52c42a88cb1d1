import type { Test } from 'tap';
import type { LabNode } from './node';
import { waitUntil } from './processes';

/** A daemon of a node, and how to see that it serves. */
export interface Daemon {
  readonly unit: string;
  /** Files that it needs besides those of the image. */
  readonly files?: Readonly<Record<string, string>>;
  /** A command whose output shows that the daemon serves. */
  readonly ask: readonly string[];
  readonly answer: RegExp;
}

/** Starts, queries and stops a daemon. Asserts that it is active only in between. */
export async function checkDaemon(t: Test, node: LabNode, { unit, files = {}, ask, answer }: Daemon): Promise<void> {
  const state = async () => (await node.exec(['systemctl', 'is-active', unit])).stdout.trim();
  const answers = async () => {
    const { code, stdout, stderr } = await node.exec(ask, { timeoutMs: 10_000 });
    return code === 0 && answer.test(stdout + stderr);
  };
  t.equal(await state(), 'inactive', `${unit} is initially inactive`);
  t.equal(await answers(), false, `${unit} does not answer before`);
  for (const [path, text] of Object.entries(files)) await node.writeFile(path, text);
  await node.run(['systemctl', 'start', unit]);
  await waitUntil(answers, 120_000, `${unit} answers ${ask.join(' ')} with ${answer}`);
  t.equal(await state(), 'active', `${unit} runs and answers`);
  await node.run(['systemctl', 'stop', unit]);
  t.equal(await state(), 'inactive', `${unit} stops`);
}

/** The command that shows which process holds a port, for daemons without a simple client. */
export function holds(protocol: 'tcp' | 'udp', port: number): string[] {
  return ['ss', '-H', '-l', '-n', '-p', `--${protocol}`, `sport = :${port}`];
}

/** The address that a DHCP server on the network offers to a hardware address; empty when none does. */
export async function offeredAddress(client: Pick<LabNode, 'exec'>, mac: string): Promise<string> {
  const settings = `broadcast-dhcp-discover.mac=${mac},broadcast-dhcp-discover.timeout=4s`;
  const script = ['--script', 'broadcast-dhcp-discover', '--script-args', settings];
  const { stdout } = await client.exec(['nmap', '-e', 'eth0', ...script], { timeoutMs: 30_000 });
  return /IP Offered: ([\d.]+)/.exec(stdout)?.[1] ?? '';
}
