import type { Site } from '../cluster/support/site';
import { limit, whereStarted } from './groups';
import { waitIdle } from './idle';
import { type KnownName, Watch } from './watch';

/**
 * The seconds from `systemctl start xcatd` on the active node until xcatd answers the client that also watches the takeovers. No takeover
 * can be shorter. Our group must be running, and the cluster leaves it alone meanwhile.
 */
export async function timeXcatdAlone(site: Site, known: KnownName): Promise<number> {
  const active = await whereStarted(site, 'ours');
  const setMaintenance = async (...change: string[]) => {
    await active.run(['crm_attribute', '--type', 'crm_config', '--name', 'maintenance-mode', ...change]);
    await waitIdle(site);
  };
  await waitIdle(site);
  await setMaintenance('--update', 'true');
  const watch = Watch.begin(site, known);
  try {
    await watch.served(limit);
    await active.run(['systemctl', 'stop', 'xcatd'], { timeoutMs: limit });
    const begin = Date.now();
    watch.lose(begin, ['xcat']);
    await active.run(['systemctl', 'start', 'xcatd'], { timeoutMs: limit });
    await watch.servedAgain(begin, limit);
    return watch.without('xcat', begin);
  } finally {
    watch.end();
    await setMaintenance('--delete');
  }
}
