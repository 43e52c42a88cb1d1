import { readHosts } from '../../../host/names/hosts-file';
import type { ActionContext } from '../../../ocf/agent';
import { readTable } from '../../../xcat/client';
import { resolvedNames } from '../../../xcat/references/addressing';
import { applyChanges } from '../../../xcat/references/change';
import type { SavedState } from '../../saved-state/saved-state';
import { hasPerHostEntries, interfaceFixes } from './attributes';
import { activeNodeNics } from './node-interfaces';

/**
 * Enters the nodes' interface names in xCAT's tables, at a start or for a joining host. If the nodes have the same names, the tables are
 * read only at the first start and before the DHCP configuration is regenerated. Needs a running xcatd.
 * @throws Failure `xcat-table`, `xcat-change`, `storage-*`.
 */
export async function storeNicsInTables(
  savedState: SavedState,
  regeneratesDhcp: boolean,
  { node, deadline, log }: Pick<ActionContext, 'node' | 'deadline' | 'log'>,
): Promise<void> {
  const placement = await activeNodeNics(node, savedState.directory, deadline);
  if (!placement) return;
  const { hosts, probed, bridges } = placement;
  const names = hosts.map((host) =>
    [host.node, ...host.addresses.map(({ nic, ip }) => `${nic}=${ip}`).sort()].join(' '),
  );
  const now = [probed, ...bridges, ...names.sort()].join('; ');
  if (!regeneratesDhcp && now === (await savedState.read('interfaces'))) return;
  const read = (table: string) => readTable(table, deadline);
  const tables = { site: await read('site'), networks: await read('networks'), noderes: await read('noderes') };
  const changes = hasPerHostEntries(tables)
    ? interfaceFixes({ ...tables, nodelist: await read('nodelist') }, placement, resolvedNames(readHosts()))
    : interfaceFixes(tables, placement);
  // One at a time, to keep their order.
  for (const wrong of changes) {
    const edited = await applyChanges([wrong], { progress: (text) => log.info(text) }, deadline);
    // The next start tries again.
    if (edited.length > 0) return;
  }
  await savedState.write('interfaces', now);
}
