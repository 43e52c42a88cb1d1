import { configuredExports, currentExports, type NfsExport } from '../../host/exports';
import { isBelow } from '../../host/files/paths';
import { disableIfEnabled, isEnabledAtBoot } from '../../host/programs/units';
import { configuredSettings } from '../../inspection/facts/settings';
import { Journal } from '../../journal/journal';
import type { Deadline } from '../../ocf/deadline';
import { readOnDiskCib } from '../../pacemaker/access';
import { clusterProperty, isTrue } from '../../pacemaker/cib';
import { enabledExports, withdrawExports } from '../../resources/services/nfs/exports';
import { withNfsSaveLock } from '../../resources/services/nfs/saved-clients';
import { stopServer } from '../../resources/services/nfs/server';
import { exportsOnlyShared, hasEditedExports, nfs, reexport } from '../../resources/services/nfs/service';
import { dataSetInUse } from '../../xcat/attached-data';
import { activeOnlyServices } from './passive-node';

/**
 * An upgrade of xCAT adds /install and /tftpboot to /etc/exports again, and starts and enables the NFS server. On a passive node, whose
 * copies are stale, this undoes it. Each part is judged by itself, because the upgrade may be under way, or an earlier run was killed.
 * @throws Failure `unit-stop`, `nfs-stays`, `command-timeout`, or as runOk; system errors.
 */
export async function withdrawStaleExports(say: (line: string) => void, deadline: Deadline): Promise<void> {
  const units = nfs.units();
  const [server] = units;
  if (server === undefined) return;
  const isEnabledInVain = async () => hasEditedExports() && exportsOnlyShared() && isEnabledAtBoot(server, deadline);
  if (configuredExports().length + currentExports().length === 0 && !(await isEnabledInVain())) return;
  const places = await placesOfActiveNode();
  const isStale = ({ path }: NfsExport) => isBelow(path, places);
  // A start of the management node takes the lock before it installs its exports.
  await withNfsSaveLock(deadline, async () => {
    if (places.length === 0 || dataSetInUse()) return;
    const lines = enabledExports(places);
    if (lines.length > 0) await withdrawExports(places);
    for (const line of lines) say(`nfs: export withdrawn, because this node is passive: ${line}`);
    if (currentExports().some(isStale)) await reexport(deadline);
    if (!(await isEnabledInVain()) || dataSetInUse()) return;
    await stopServer(units, deadline);
    await disableIfEnabled(units, deadline);
    say(`${server}: stopped, and disabled at boot; the cluster manages it`);
  });
}

/** The paths that only another node may export. None while the site, or an interrupted set-up, is in charge of this node. */
async function placesOfActiveNode(): Promise<string[]> {
  if (Journal.read()?.unfinished || !(await activeOnlyServices()).includes('nfs')) return [];
  const cib = await readOnDiskCib();
  if (!cib || isTrue(clusterProperty(cib, 'maintenance-mode'))) return [];
  return configuredSettings(cib)?.attachments.flatMap(({ path, source }) => [path, source]) ?? [];
}
