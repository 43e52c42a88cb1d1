import type { DatabaseEngine } from '../xcat/layout';
import { fact, NotApplicable, type QueryTable, valueIfKnown } from './fact';
import type { Settings } from './facts/settings';
import { type StorageView, settingsOrSkip, storageOrSkip, storageSilent } from './preconditions';

/**
 * A fact's wrapper says where its value comes from, and so when it does not apply and its checks are skipped:
 *
 * - `fact`: from this node; `once` if it cannot fail
 * - `ofSetup`: from this node, if it is set up
 * - `ofXcat`: from xCAT's programs, or from paths such as /install, which lead to the shared directory on the active node
 * - `ofData`: from xCAT's data, which both nodes see on the shared directory
 */
export function factWrappers({ cluster, role, settings, storage }: QueryTable<StorageView>) {
  const ofSetup = <T>(gather: (settings: Settings) => T | Promise<T>) =>
    fact(async () => gather(settingsOrSkip({ settings: await settings() })));
  /**
   * Skipped on the active node while the storage hangs, so that no second child blocks on it. `directory`: the shared directory, if it
   * holds xCAT's files.
   */
  const ofXcat = <T>(gather: (database: DatabaseEngine, directory: string | undefined) => T | Promise<T>) =>
    fact(async () => {
      const own = await settings();
      const facts = own && (await storage());
      if (facts && 'why' in facts && (await role()) === 'active') throw new NotApplicable(storageSilent);
      return gather(own?.database ?? 'sqlite', facts && valueIfKnown(facts)?.manifest ? own.directory : undefined);
    });
  /** Before the set-up the data is on the node's own disk. */
  const ofData: typeof ofXcat = (gather) =>
    ofXcat(async (database, directory) => {
      const own = await settings();
      if (own) storageOrSkip({ settings: own, storage: await storage(), cluster: await cluster(), role: await role() });
      return gather(database, directory);
    });
  return { ofSetup, ofXcat, ofData };
}
