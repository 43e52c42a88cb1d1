import { withLockOrTimeout } from '../../../host/lock';
import { hostsFile } from '../../../host/names/hosts-file';
import type { VirtualAddress } from '../../../host/network/virtual-address';
import { locks } from '../../../host/run-state';
import type { Deadline } from '../../../ocf/deadline';
import type { Log } from '../../../ocf/log';
import { readSite, type SiteTable } from '../../../xcat/client';
import { readWorkingSite } from '../../../xcat/working-site';
import { readHostsWhenIdle, removeSavedLines } from '../../saved-state/hosts-entries';
import {
  makeRootKeysPermanent,
  revertRootKeys,
  rootKeyPaths,
  rootKeyRecordNames,
  savePendingRootKeys,
  saveRootKeys,
} from '../../saved-state/root-keys';
import {
  hostsRecordNames,
  makeHostsEntriesPermanent,
  saveHostsEntries,
  saveInitialHostsEntries,
} from '../../saved-state/saved-hosts';
import { siteRecordName } from '../../saved-state/saved-site';
import type { SavedState } from '../../saved-state/saved-state';
import { saveHostFiles } from '../actions/host-files';
import { catalogue, type ServiceName, serviceNames } from '../catalogue';
import { fixLogrotateRule } from '../console-logs';
import { reloadConserverIfChanged, saveConsoleServer } from '../consoles';
import { makeTimeConfigPermanent, revertTimeConfig, saveTimeConfig, timeConfigFiles } from '../ntp/time-config';
import { recordName as packageRecordName } from '../packaged-files/record';
import { saveRefreshedSite } from '../started-services';
import { flushHookFile, removeFlushHook } from '../xcatd/flush-hook';
import { recordInitialOwners, saveServiceFiles } from './record';

// The local files and records that follow the active node, besides the shared paths. A start installs each one at the moment that a
// service needs it (actions/resource-start.ts); everything else goes through this table. NFS hands its exports over itself (nfs/).

/**
 * When the active node saves. `changed`: the path unit has fired. `command`: an xCAT command waits for it, so xCAT cannot be asked.
 * `backup`: the saved state is about to be copied, perhaps because xCAT is broken. `stopping` and `stopped`: before and after a stop has
 * ended the services.
 */
type Occasion = 'changed' | 'command' | 'backup' | 'stopping' | 'stopped';

/** The node that saves. */
export interface ActiveNode {
  readonly site: SiteTable;
  /** The services whose files on this node are current. */
  readonly services: readonly ServiceName[];
  readonly savedState: SavedState;
}

/** The node that gets its own files back. */
interface PassiveNode {
  readonly deadline: Deadline;
  readonly log: Log;
  /** The lines of /etc/hosts that the next node is known to get. Undefined after a crash. */
  readonly savedHosts?: readonly string[] | undefined;
}

interface RoleFile {
  /** Its name in messages. */
  readonly what: string;
  /** The local paths that differ between the active and a passive node. */
  readonly paths?: readonly string[];
  /**
   * For the set-up: saves it for the first start, which may be on another node. `fitsTables` is false in a restore. `furtherAddresses` are
   * the virtual addresses besides site.master.
   */
  readonly saveInitial?: (
    site: SiteTable,
    savedState: SavedState,
    fitsTables: boolean,
    furtherAddresses: readonly string[],
  ) => Promise<void>;
  /** For the rollback of a set-up: the names in the saved state to delete. */
  readonly records?: readonly string[];
  readonly save?: Partial<Record<Occasion, (node: ActiveNode) => Promise<unknown>>>;
  /** Gives the node its own file back, when the service `after` has stopped and at boot. */
  readonly restoreOwn?: { readonly after: ServiceName; readonly run: (node: PassiveNode) => Promise<void> };
  /** For a removal, on the node that keeps xCAT. Returns what to tell the administrator. */
  readonly makePermanent?: (savedState: SavedState, log: Log, virtual: readonly VirtualAddress[]) => Promise<string[]>;
}

export const savedFiles: readonly RoleFile[] = [
  // First, because its removal makes room on a full disk.
  {
    what: 'the flush hook',
    paths: [flushHookFile],
    restoreOwn: { after: 'xcatd', run: ({ deadline }) => removeFlushHook(deadline) },
  },
  // Before the site table, whose record shows that a backup has brought its own saved state.
  {
    what: "the list of xCAT's packages",
    async saveInitial(_site, savedState, fitsTables) {
      if (!fitsTables && (await savedState.read(siteRecordName)) !== undefined) return;
      await (await import('../packaged-files/update.js')).recordInitialPackages(savedState);
    },
    records: [packageRecordName],
  },
  {
    what: 'names in /etc/hosts',
    paths: [hostsFile],
    saveInitial: saveInitialHostsEntries,
    records: hostsRecordNames,
    // Once the services have stopped, finishStop saves them, because it needs the lines.
    save: {
      changed: saveFinishedHosts,
      command: saveFinishedHosts,
      backup: saveFinishedHosts,
      stopping: ({ site, savedState }) => saveHostsEntries(site, savedState),
    },
    restoreOwn: { after: 'xcatd', run: ({ savedHosts }) => removeSavedLines(savedHosts) },
    async makePermanent(savedState, _log, virtual) {
      const copy = await makeHostsEntriesPermanent(await readSite(savedState.deadline), savedState, virtual);
      return copy
        ? [
            `/etc/hosts no longer has the lines that were changed or deleted on the management node; the previous file is saved as ${copy}`,
          ]
        : [];
    },
  },
  // The entries below look up their paths in this copy.
  {
    what: 'the site table',
    // Unlike saveSite, this leaves no run-time state on the node.
    saveInitial: (site, savedState) => savedState.write(siteRecordName, site),
    records: [siteRecordName],
    save: { changed: saveCurrentSite },
  },
  {
    what: 'the configuration of DNS, DHCP and consoles',
    paths: serviceNames.flatMap((name) => catalogue[name].data?.files ?? []),
    saveInitial: (_site, savedState) => recordInitialOwners(savedState),
    save: {
      changed: saveFilesWithLock,
      command: saveFilesWithLock,
      backup: saveFilesWithLock,
      stopped: ({ services, savedState }) => saveServiceFiles(services, savedState),
    },
  },
  {
    what: 'the configuration of makentp',
    paths: Object.values(timeConfigFiles),
    save: { changed: saveTime, backup: saveTime, stopped: saveTime },
    restoreOwn: { after: 'ntp', run: ({ deadline, log }) => revertTimeConfig(deadline, log) },
    makePermanent: async (savedState, log) =>
      (await makeTimeConfigPermanent(savedState, log)).map(
        (path) => `the time service keeps the configuration of makentp; this node's previous one is saved as ${path}`,
      ),
  },
  {
    what: 'the console server in use',
    save: {
      changed: ({ savedState }) => saveConsoleServer(savedState).then(reloadConserverIfChanged),
      stopping: ({ savedState }) => saveConsoleServer(savedState),
    },
  },
  { what: 'the rotation of the console logs', restoreOwn: { after: 'xcatd', run: fixLogrotateRule } },
  {
    what: 'the files and accounts that xCAT reads',
    // xcatha-clients saves each change (readiness/comparison/source-watch.ts).
    save: {
      backup: ({ savedState }) => saveHostFiles(savedState.deadline),
      stopping: ({ savedState }) => saveHostFiles(savedState.deadline),
    },
  },
  // Last, because xcatconfig writes a new key before it authorizes it.
  {
    what: "root's ssh key",
    paths: rootKeyPaths,
    saveInitial: (_site, savedState) => saveRootKeys(savedState),
    records: rootKeyRecordNames,
    save: {
      changed: saveAllRootKeys,
      backup: saveAllRootKeys,
      stopping: ({ savedState }) => saveRootKeys(savedState),
    },
    restoreOwn: { after: 'xcatd', run: ({ log }) => revertRootKeys(log) },
    makePermanent: async (savedState, log) =>
      (await makeRootKeysPermanent(savedState, log)).map(
        (path) => `root's ssh key is the one that compute nodes accept; this node's previous key is saved as ${path}`,
      ),
  },
];

/** Saves what is due on this occasion. One that fails does not keep the others from being saved. @throws the first error. */
export async function saveStateFiles(occasion: Occasion, node: ActiveNode): Promise<void> {
  const errors: unknown[] = [];
  for (const { save } of savedFiles) await save?.[occasion]?.(node).catch((error: unknown) => errors.push(error));
  if (errors.length > 0) throw errors[0];
}

function saveFinishedHosts({ site, savedState }: ActiveNode): Promise<unknown> {
  const { deadline } = savedState;
  return withLockOrTimeout(locks.saveFiles, deadline, async () =>
    saveHostsEntries(site, savedState, await readHostsWhenIdle(deadline)),
  );
}

/** Keeps `master`, which the start may have corrected. */
async function saveCurrentSite({ site: { master }, savedState }: ActiveNode): Promise<void> {
  const site = await readWorkingSite(savedState.deadline).catch(() => undefined);
  if (site) await saveRefreshedSite({ ...site, master }, savedState);
}

function saveFilesWithLock({ services, savedState }: ActiveNode): Promise<void> {
  return withLockOrTimeout(locks.saveFiles, savedState.deadline, () => saveServiceFiles(services, savedState));
}

async function saveAllRootKeys({ savedState }: ActiveNode): Promise<void> {
  await saveRootKeys(savedState);
  await savePendingRootKeys(savedState);
}

async function saveTime({ services, savedState }: ActiveNode): Promise<void> {
  if (services.includes('ntp')) await saveTimeConfig(savedState);
}
