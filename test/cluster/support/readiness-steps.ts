import { randomUUID } from 'node:crypto';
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

/** Requests a readiness test, and runs both nodes' services instead of waiting for their timers. */
export async function retest(active: LabNode, passive: LabNode): Promise<Status> {
  const verdict = () =>
    active.run(['attrd_updater', '--query', '--name', 'xcatha-test-verdict', '--node', passive.name]);
  // A test that is under way may have seen the former state.
  const isIdle = async () =>
    (await passive.exec(['systemctl', 'is-active', 'xcatha-compare'])).stdout.trim() !== 'activating';
  await waitUntil(() => start(active).then(isIdle), limitMs, 'no test is under way');
  const before = await verdict();
  await active.run(['attrd_updater', '--private', '--name', 'xcatha-test-demand', '--update', randomUUID()]);
  const isDone = async () => {
    if ((await verdict()) !== before) return isIdle();
    await start(passive, '--no-block');
    await start(active);
    return false;
  };
  await waitUntil(isDone, limitMs, 'a new verdict');
  return status(active);
}
