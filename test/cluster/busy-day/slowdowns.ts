import { setTimeout as sleep } from 'node:timers/promises';
import type { Test } from 'tap';
import type { LabNode } from '../../lab';
import { waitUntil } from '../../lab/processes';
import { countedFailures } from '../ordinary-day/monitors';
import type { Cause, Scene } from './causes';
import { daemons, limit, recovers, reports, setTiming, shell, type Timing, watchCluster } from './pair';

/** A row of the table. */
export type Row = (t: Test, scene: Scene) => Promise<void>;

interface Slowdown {
  readonly cause: Cause;
  readonly timing: Timing;
  /** What `xcatha-setup status` says meanwhile. Absent if a fast machine may keep up. */
  readonly reported?: RegExp;
}

interface Passing extends Slowdown {
  /** How long it lasts. It also lasts until it has been reported. */
  readonly seconds: number;
  /** How many loops of nodech run meanwhile; one by default. */
  readonly clients?: number;
  /**
   * It also blocks reads of the certificates. The real xcatd gives up a TLS handshake after 10 s, on a single host too, so with it a command
   * that has failed is repeated once.
   */
  readonly blocksHandshake?: boolean;
}

interface Lock extends Slowdown {
  readonly reported: RegExp;
  /** A command that waits for the lock. */
  readonly waiting: string;
}

/** Something that a single host would wait out costs nothing more on the pair. */
export function passes({ cause, timing, reported, seconds, clients = 1, blocksHandshake }: Passing): Row {
  return (t, scene) =>
    disturbsNothing(t, scene, timing, async () => {
      const end = await begin(t, scene, cause);
      const endClients = await startClients(t, scene.node, clients, Boolean(blocksHandshake && process.env.LAB_XCAT));
      await Promise.all([sleep(seconds * 1000), reported && reports(t, scene.node, reported)]);
      await end();
      await endClients();
    });
}

/** A restart cannot help against a lock, so it may outlast the limit. Status prints the command that ends it. */
export function waitsForLock({ cause, timing, reported, waiting }: Lock): Row {
  return (t, scene) =>
    disturbsNothing(t, scene, timing, async () => {
      await begin(t, scene, cause);
      const waiter = shell(scene.node, waiting);
      await reports(t, scene.node, reported);
      const waited = sleep((timing.stall + timing.deepInterval) * 1000, 'waits');
      t.equal(await Promise.race([waited, waiter]), 'waits', 'the command waits for longer than the limit');
      const command = /^ *runuser .*pg_terminate_backend.*$/m;
      const printed = command.exec(await reports(t, scene.node, command))?.[0] ?? 'false';
      if (!t.hasStrict(await shell(scene.node, printed), { code: 0 }, 'the printed command succeeds')) return;
      t.hasStrict(await waiter, { code: 0 }, 'the command that waited succeeds');
    });
}

/** A standstill that does not end by itself is recovered: by a restart of the `restarted` unit, or else by the other node. */
export function isRecovered({ cause, timing, reported }: Slowdown, restarted?: (scene: Scene) => string): Row {
  return async (t, scene) => {
    const { site, node } = scene;
    await setTiming(scene, timing);
    await site.xcat(node, 'nodech', 'cn1', `nodelist.comments=before-${timing.stall}`);
    const [before, fencings, began] = [await daemons(scene), site.lab.fencings(), performance.now()];
    const end = await begin(t, scene, cause);
    if (reported) await reports(t, node, reported);
    const unit = restarted?.(scene);
    const isGivenUp = async () =>
      unit ? !['0', before[unit]].includes((await daemons(scene))[unit]) : !site.holders().includes(node.name);
    await waitUntil(isGivenUp, limit.timeoutMs, unit ? `${unit} is restarted` : `${node.name} loses the address`);
    await end();
    const active = await site.waitActive(unit ? node.name : site.other(node).name, limit.timeoutMs);
    await site.waitServed();
    t.comment(`served again ${Math.round((performance.now() - began) / 1000)} s after the standstill began`);
    t.match(await site.xcat(active, 'tabdump', 'nodelist'), `before-${timing.stall}`, 'the data is there');
    t.not((await countedFailures(active)).length + site.lab.fencings().length, fencings.length, 'it was a failure');
    if (unit) {
      t.strictSame(site.lab.fencings(), fencings, 'no node was fenced');
      t.equal((await daemons(scene))[site.names.named], before[site.names.named], 'DNS was not restarted');
    }
    if (!node.hasPower()) await node.boot();
    await site.lab.cluster.waitQuorate();
    await active.run(['crm_resource', '--wait'], limit);
  };
}

/** Runs a task, and asserts that the same processes serve afterwards on a healthy pair. */
export async function disturbsNothing(t: Test, scene: Scene, timing: Timing, task: () => Promise<void>): Promise<void> {
  const [before, staysCalm] = [await daemons(scene), watchCluster(t, scene)];
  await setTiming(scene, timing);
  await task();
  if (t.passing()) await recovers(t, scene);
  await staysCalm(scene.node);
  t.strictSame(await daemons(scene), before, 'the same processes serve');
}

/** The cause also ends if the test fails. */
export async function begin(t: Test, scene: Scene, cause: Cause): ReturnType<Cause> {
  const end = await cause(scene);
  t.teardown(end);
  return end;
}

/** Returns a function that lets the loops end, and asserts that each of their commands has succeeded. */
async function startClients(t: Test, node: LabNode, count: number, mayRepeat: boolean): Promise<() => Promise<void>> {
  const [flag, value] = ['/run/clients', `busy-${Date.now()}`];
  await node.writeFile(flag, '');
  // SQLite does not write a value that is already there.
  const change = `nodech cn1 nodelist.comments=${value}-$(date +%N)`;
  const loop = `while ${change} || ${mayRepeat ? change : 'false'} || exit 1; [ -e ${flag} ]; do sleep 2; done`;
  const loops = shell(node, `seq ${count} | xargs -P ${count} -I {} sh -c '${loop}'`);
  return async () => {
    await node.run(['rm', flag]);
    const { code, stdout } = await loops;
    t.equal(code, 0, 'every command succeeds', { stdout });
    t.match((await shell(node, 'tabdump nodelist')).stdout, value, 'and has had its effect');
  };
}
