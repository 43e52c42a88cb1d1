import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DeadStorage } from '../../conformance/dead-storage';
import type { LabNode } from '../../lab';
import { compileLibrary } from '../../lab/library';
import { labFile } from '../../lab/paths';
import { ensurePrograms } from '../../lab/prerequisites';
import { waitUntil } from '../../lab/processes';
import type { LoopDisk } from '../support/loop-disk';
import type { Site } from '../support/site';

/** A pair and its active node. Causes that slow down the disk need `disk`. */
export interface Scene {
  readonly site: Site;
  readonly node: LabNode;
  readonly disk?: LoopDisk | undefined;
}

/** Makes something slow, and returns the function that ends this. That may be called twice. */
export type Cause = (scene: Scene) => Promise<() => Promise<unknown>>;

/** No node can write to the shared disk. Reads and flushes still succeed. */
export const frozenDisk: Cause = ({ disk }) => {
  if (!disk) throw new Error('the shared directory is not on a disk of its own');
  return disk.freeze();
};

/** On the active node, every path into the shared directory blocks. Files that are already open still work. */
export const blockedPaths: Cause = async ({ site, node }) => {
  const storage = await DeadStorage.at(node, site.directory);
  // The node may be fenced at this very moment.
  return () => storage.resume().catch(() => undefined);
};

/** The active node loses its way to the storage. The nodes share one file system, so blocking its open files blocks the other's writes too. */
export const lostPath: Cause = async (scene) => {
  const thaw = await frozenDisk(scene);
  const unblock = await blockedPaths(scene).catch((error) => thaw().then(() => Promise.reject(error)));
  return () => thaw().then(unblock);
};

/** Every access to /home blocks, as when the site's file server is down. */
export const hungHome: Cause = async ({ node }) => {
  const home = await DeadStorage.at(node, '/home');
  return () => home.resume();
};

export const standby: Cause = async ({ site, node }) => {
  await site.setStandby(node, 'on');
  return () => site.setStandby(node, 'off');
};

export const stoppedPacemaker: Cause = async ({ site, node }) => {
  await node.run(['systemctl', 'stop', 'pacemaker'], { timeoutMs: 600_000 });
  return async () => {
    await node.run(['systemctl', 'start', 'pacemaker']);
    await site.lab.cluster.waitQuorate();
  };
};

/** A unit has further settings, at most until the next boot. */
export function withDropIn(unit: string, settings: string): Cause {
  return async ({ node }) => {
    const directory = `/run/systemd/system/${unit}.service.d`;
    await node.run(['mkdir', '-p', directory]);
    await node.writeFile(`${directory}/zz-busy-day.conf`, settings);
    await node.run(['systemctl', 'daemon-reload']);
    const remove = `rm -f ${directory}/zz-busy-day.conf; systemctl daemon-reload`;
    // The node may have been fenced.
    return async () => node.hasPower() && node.exec(['sh', '-c', remove]).catch(() => undefined);
  };
}

/** Sets a resource's target-role. Only a stop is waited for. */
export async function setRole(node: LabNode, resource: string, role: 'Started' | 'Stopped'): Promise<void> {
  const setting = ['--meta', '--set-parameter=target-role', `--parameter-value=${role}`];
  await node.run(['crm_resource', `--resource=${resource}`, ...setting]);
  if (role === 'Stopped') await node.run(['crm_resource', '--wait'], { timeoutMs: 600_000 });
}

/** Prepares `slowFlushes`, for the programs that start from now on. */
export async function preloadSlowFlushes(site: Site, log: (line: string) => void): Promise<void> {
  await ensurePrograms({ gcc: 'gcc' }, log);
  await compileLibrary('slow-flush.c', join(site.lab.sharedDirectory, 'slow-flush.so'));
  for (const node of site.lab.nodes) {
    await node.run(['cp', '/shared/slow-flush.so', '/usr/lib']);
    await node.writeFile('/etc/ld.so.preload', '/usr/lib/slow-flush.so\n');
  }
}

/** Each flush of the shared disk takes 2 s. */
export const slowFlushes: Cause = async ({ node }) => {
  await node.writeFile('/run/slow-flush', '');
  return () => node.run(['rm', '-f', '/run/slow-flush']);
};

/** Four writers keep the shared disk as busy as they can. */
export const largeCopy: Cause = async ({ site, node }) => {
  const copy = 'dd if=/dev/zero of=/install/copy-{} bs=4M count=64 conv=fsync status=none';
  const end = await inUnit(node, 'copy', ['sh', '-ec', `while :; do seq 4 | xargs -P 4 -I {} ${copy}; done`]);
  return () => end().then(() => node.run(['sh', '-c', `rm -f ${site.directory}/install/copy-?`]));
};

/** The services and Pacemaker get 3% of the time. Containers have no cpu controller, so this freezes them in short cycles. */
export const starvation: Cause = ({ node }) =>
  inUnit(node, 'starve', ['python3', '-c', readFileSync(labFile('starve.py'), 'utf8')]);

/** A unit's processes get no time at all, but are neither stopped nor gone. */
export function hung(unitOf: (site: Site) => string): Cause {
  return async ({ site, node }) => {
    const group = await node.run(['systemctl', 'show', '--value', '--property=ControlGroup', unitOf(site)]);
    const freeze = (value: string) => [
      'sh',
      '-c',
      `echo ${value} >"$0"`,
      `/sys/fs/cgroup${group.trim()}/cgroup.freeze`,
    ];
    await node.run(freeze('1'));
    // A restart has removed the control group.
    return async () => node.hasPower() && node.exec(freeze('0'));
  };
}

/** Runs SQL as PostgreSQL's administrator. */
export const psql = ['runuser', '-u', 'postgres', '--', 'psql', '-XAtq', '-v', 'ON_ERROR_STOP=1', 'xcatdb'] as const;

/** A psql that somebody has left in a transaction, after this statement. */
export function forgottenSession(statement: string): Cause {
  return async ({ node }) => {
    await node.writeFile('/run/forgotten.sql', `BEGIN;\n${statement};\n\\! touch /tmp/forgotten; sleep infinity\n`);
    const end = await inUnit(node, 'forgotten', [...psql, '--file=/run/forgotten.sql']);
    await waitUntil(
      async () => (await node.exec(['rm', '/tmp/forgotten'])).code === 0,
      120_000,
      `psql ran ${statement}`,
    );
    return end;
  };
}

async function inUnit(node: LabNode, unit: string, command: readonly string[]): Promise<() => Promise<unknown>> {
  await node.run(['systemd-run', `--unit=${unit}`, '--collect', '--', ...command]);
  return async () => node.hasPower() && node.exec(['systemctl', 'stop', unit]);
}
