import { run } from '../../host/programs/run';
import { startTrigger } from '../../host/programs/units';
import { Deadline } from '../../ocf/deadline';
import { messageOf } from '../../ocf/failure';
import type { Log } from '../../ocf/log';
import { definedNodes, readSite, type Site } from '../client';
import { hasNewLines, noteNodes } from '../rolestate/nodelines';
import { saveNames } from '../rolestate/rolenames';
import { openRoleState, type RoleState } from '../rolestate/rolestate';
import { saveComingRootKeys, saveRootKeys } from '../rolestate/rootkeys';
import { saveSite } from '../rolestate/saved-site';
import { saveTimeConfig } from '../rolestate/time-config';
import { serviceNamesOf } from './chosen';
import { renewConserver, saveConsoleServer } from './consoles';
import { unsharedBindConfig } from './named';
import { recallRunning, running } from './running';
import { saveServiceFiles } from './servicedata';

/** Calls `saveChanges` whenever a file has changed that belongs to the role state. */
export const saveTrigger = 'xcatha-carry.path';
const saveLimitMs = 100_000;
/** How long a stop waits for xCAT's list of nodes, ms. */
const nodesLimitMs = 5000;

/** Starts the trigger. A file that site.bindconf names gets a transient one: a drop-in would need a reload of systemd. Never throws. */
export async function watchForChanges(site: Site, deadline: Deadline): Promise<void> {
  await startTrigger(saveTrigger, deadline);
  for (const file of unsharedBindConfig(site)) {
    const properties = [`PathChanged=${file}`, `PartOf=${saveTrigger}`].map((one) => `--path-property=${one}`);
    const command = ['systemctl', 'start', 'xcatha-carry.service'];
    await run('systemd-run', ['--unit=xcatha-carry-bindconf', '--collect', ...properties, ...command], {
      deadline,
      timeoutMs: 5000,
    });
  }
}

/** Saves files of the role state that have changed, for the next node. Run by xcatha-carry.service. Returns the exit code. */
export async function saveChanges(): Promise<number> {
  const deadline = Deadline.in(saveLimitMs);
  const own = running.resources().find((resource) => running.recall(resource)?.settled);
  const known = own === undefined ? undefined : recallRunning(own);
  const roleState = known && (await openRoleState(known.node, deadline));
  if (!known || !roleState) return 0;
  await saveNames(known.site, roleState);
  const site = await readSite(deadline).catch(() => undefined);
  if (site) await saveSite({ ...site, master: known.site.master }, roleState);
  const names = running.all().flatMap(({ services, idle = [] }) => [...serviceNamesOf(services), ...idle]);
  await saveServiceFiles(names, roleState);
  if (names.includes('ntp')) await saveTimeConfig(roleState);
  await saveConsoleServer(roleState);
  renewConserver();
  await noteNodes(await definedNodes(deadline));
  // Last: xcatconfig writes a new key before it has compute nodes let it in.
  await saveRootKeys(roleState);
  await saveComingRootKeys(roleState);
  return 0;
}

/** Saves the role state for the next node while xcatd still runs. The stop goes on where that fails. */
export async function saveBeforeStop(site: Site, roleState: RoleState | undefined, log: Log): Promise<void> {
  try {
    if (!roleState) throw new Error('the shared directory does not respond, or this node no longer owns it');
    await saveNames(site, roleState);
    await saveRootKeys(roleState);
    await saveConsoleServer(roleState);
    if (hasNewLines()) await noteNodes(await definedNodes(roleState.deadline.within(nodesLimitMs)));
  } catch (error) {
    log.warning(`the state of the management node was not saved for the next node: ${messageOf(error)}`);
  }
}
