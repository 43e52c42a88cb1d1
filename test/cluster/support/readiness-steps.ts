import type { LabNode } from '../../lab';
import { waitUntil } from '../../lab/processes';

const limitMs = 300_000;

interface Status {
  readonly code: number | null;
  readonly state: string;
  readonly remarks: readonly string[];
  /** Each reason is prefixed with its id. */
  readonly reasons: readonly string[];
}

export async function status(node: LabNode): Promise<Status> {
  const { code, stdout } = await node.exec(['xcatha-setup', 'status', '--json']);
  const [{ reasons = [], ...rest } = {}] = JSON.parse(stdout).readiness;
  return { ...rest, code, reasons: reasons.map(({ id, evidence }: Record<string, string>) => `${id}: ${evidence}`) };
}

/** Runs the service of a node's timer. */
export async function start(node: LabNode, ...mode: string[]): Promise<void> {
  // systemd limits the rate of starts.
  await node.exec(['systemctl', 'reset-failed', 'xcatha-compare']);
  await node.run(['systemctl', 'start', ...mode, 'xcatha-compare']);
}

/** Has the passive node test itself, and returns the active node's status. */
export async function retest(active: LabNode): Promise<Status> {
  const isTested = async () => {
    await active.exec(['xcatha-setup', 'check'], { timeoutMs: limitMs });
    return (await status(active)).state !== 'untested';
  };
  await waitUntil(isTested, limitMs, 'a new verdict');
  return status(active);
}
