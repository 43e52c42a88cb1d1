import type { ActionContext } from '../../ocf/agent';
import { readTable } from '../client';
import { commandText } from '../references/change';
import type { RoleState } from '../rolestate/rolestate';
import { changeCommand, runChange } from '../tables';
import { wrongInterfaces } from './attributes';
import { activePlacement } from './placement';

/**
 * Enters this node's interface names in xCAT's tables. The set-up cannot: when the second node joins, no xcatd runs. Between nodes with the
 * same names, xCAT is asked only at the first start, and before it regenerates the DHCP configuration. Needs a running xcatd.
 * @throws Failure `xcat-table`, `xcat-change`, `storage-*`.
 */
export async function adoptInterfaces(
  roleState: RoleState,
  regeneratesDhcp: boolean,
  { node, deadline, log }: ActionContext,
): Promise<void> {
  const placement = await activePlacement(node, roleState.directory, deadline);
  if (!placement) return;
  const { hosts, probed, bridges } = placement;
  const names = hosts.map((host) =>
    [host.node, ...host.addresses.map(({ nic, ip }) => `${nic}=${ip}`).sort()].join(' '),
  );
  const now = [probed, ...bridges, ...names.sort()].join('; ');
  if (!regeneratesDhcp && now === (await roleState.read('interfaces'))) return;
  const read = (table: string) => readTable(table, deadline);
  const tables = { site: await read('site'), networks: await read('networks'), noderes: await read('noderes') };
  for (const wrong of wrongInterfaces(tables, placement)) {
    log.info(`${commandText(wrong)} (was ${wrong.found || 'empty'})`);
    await runChange(changeCommand(wrong), deadline);
  }
  await roleState.write('interfaces', now);
}
