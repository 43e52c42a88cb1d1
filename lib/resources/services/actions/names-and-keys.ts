import type { ActionContext } from '../../../ocf/agent';
import { errorText, Failure } from '../../../ocf/failure';
import { readTableFile, type SiteTable, siteOf } from '../../../xcat/client';
import { commandsWith } from '../../../xcat/commands';
import { restoreRootKeys } from '../../saved-state/root-keys';
import { restoreHostsEntries } from '../../saved-state/saved-hosts';
import { restoreOrWarn, type SavedState } from '../../saved-state/saved-state';
import type { ServiceOptions } from '../selection';
import { correctedMaster, startedState, updateStartedState } from '../started-services';
import { installFlushHook } from '../xcatd/flush-hook';

// On a host without the management node's names, makedns -n empties DNS and reports success. So they and root's key are restored before
// xcatd starts. Letting commands wait inside xcatd would not do: they could take all of its connections, and lock out the start's own.

/** The errors that a start tolerates, such as a full disk. A part that has been restored has none. */
export type RestoreWarnings = Readonly<Record<'key' | 'names', readonly string[]>>;

/**
 * Restores the entries in /etc/hosts and root's ssh key, and installs the module that makes xcatd refuse the commands that need what is
 * missing. After an `earlier` try, only what has failed is repeated.
 * @throws Failure `luggage-lost` if commands cannot be refused; any Failure of restoreHostsEntries and restoreRootKeys.
 */
export async function restoreNamesAndKeys(
  site: SiteTable,
  makehosts: ServiceOptions['regenerate'],
  savedState: SavedState | undefined,
  context: ActionContext,
  earlier?: RestoreWarnings,
): Promise<RestoreWarnings> {
  const { instance, deadline, log } = context;
  const isDue = (part: keyof RestoreWarnings) => earlier === undefined || earlier[part].length > 0;
  const key: string[] = [];
  const names: string[] = [];
  if (!isDue('key') && !isDue('names')) return { key, names };
  if (savedState && isDue('key')) await restoreOrWarn("root's ssh key", restoreRootKeys(savedState, log), key);
  if (isDue('names')) {
    const work = restoreNames(site, makehosts, savedState, context);
    const hostsRestored = await restoreOrWarn('names in /etc/hosts', work, names);
    updateStartedState(instance, () => ({ hostsRestored }));
  }
  if (!savedState) return { key, names };
  const refused = new Set([
    ...(key.length > 0 ? commandsWith('needsKey') : []),
    ...(names.length > 0 ? commandsWith('needsNames') : []),
  ]);
  try {
    await installFlushHook([...refused], deadline);
  } catch (error) {
    const lacking = [...key, ...names].join('; ');
    if (lacking !== '') {
      const text = `this node lacks ${lacking}; xcatd cannot be made to refuse commands: ${errorText(error)}`;
      throw new Failure('luggage-lost', text);
    }
    log.warning(`a power cut may lose the results of xCAT's last commands: ${errorText(error)}`);
  }
  return { key, names };
}

/** Reads the site table only if no copy of it was saved, or before makehosts. If that fails, the start of xcatd finds the cause. */
async function restoreNames(
  saved: SiteTable,
  makehosts: ServiceOptions['regenerate'],
  savedState: SavedState | undefined,
  context: ActionContext,
): Promise<void> {
  const { instance, deadline, log } = context;
  const currentSite = async () => {
    const rows = await readTableFile('site', deadline).catch(() => []);
    return rows.length > 0 ? siteOf(rows) : saved;
  };
  const hasRightMaster = async () => (await correctedMaster(await currentSite(), context)) === undefined;
  const known = saved.master === '' ? await currentSite() : saved;
  const site = { ...known, master: (await correctedMaster(known, context)) ?? known.master };
  const isRestored = startedState.recall(instance)?.hostsRestored === true;
  await restoreHostsEntries(site, makehosts, isRestored, savedState, deadline, log, hasRightMaster);
}
