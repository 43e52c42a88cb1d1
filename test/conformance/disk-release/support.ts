import tap, { type Test } from 'tap';
import { identityOf } from '../../../lib/host/programs/processes';
import type { AttachMode } from '../../../lib/host/storage/shared-path';
import * as host from './host';
import { type Anchor, places, type Step, tenant } from './host';

tap.setTimeout(0);

export function test(title: string, body: (t: Test) => Promise<void>, mode: AttachMode = 'bind'): void {
  if (!title.match(process.env.CONFORMANCE_CASE ?? '')) return;
  tap.test(title, { timeout: 0 }, async (t) => {
    await host.start(mode);
    await body(t).finally(host.reset);
  });
}

export const runs = (pid: number) => identityOf(pid) !== undefined;
export const slave: Step[] = [['unshare'], ['make', 'slave', '/']];
export const own = (...kinds: string[]): Step[] => [
  ['unshare', ...kinds],
  ['make', 'private', '/'],
];
/** As systemd sets up PrivateTmp. */
export const service: Step[] = [...slave, ['mount', 'tmpfs', places[2]], ['make', 'shared', '/']];
/** Older releases of systemd leave the former root, with its copies, below the new one. */
export const oldService: Step[] = [...slave, ['rbind', '/', places[2]], ['move', places[2]], ['make', 'shared', '/']];
export const rootless: Step[] = [['unshare', 'user']];

export async function started(t: Test, steps: readonly Step[], anchor?: Anchor): Promise<number> {
  const { pid, failed } = await tenant(steps, anchor);
  t.strictSame(failed, [], 'the namespace is built');
  return pid;
}

/** SEED=N runs the layouts from that seed on, and COUNT= says how many. */
export const seeds = Array.from(
  { length: Number(process.env.COUNT ?? 30) },
  (_, at) => Number(process.env.SEED ?? 1) + at,
);
