import { readLocalFile } from '../host/files/local-file';
import { kernelNicName, linkState, splitAlias } from '../host/network/interfaces';
import { readMounts } from '../host/storage/mounts';
import { Deadline } from '../ocf/deadline';
import type { SetupOptions } from '../options';
import { dataSetInUse } from '../xcat/attached-data';
import { cfglocFile } from '../xcat/cfgloc';
import type { Row } from '../xcat/client';
import { readFileTables } from '../xcat/files/table-files';
import { standardPaths } from '../xcat/layout';
import { afterXcatd } from './after-xcatd';
import { fact, once, valueIfKnown } from './fact';
import { readAddressing } from './facts/host-addresses';
import { localDatabaseEngine, localInventory, readLocalTable } from './facts/local-xcat';
import { emptyStorageFacts } from './facts/shared-directory';
import { filesNamingHosts, hostWebFiles, unmovedFiles, unsharedPaths, xcatPaths } from './facts/unshared-paths';
import { factQueries } from './queries';

/** The time to read all tables that name files, apart from the deadline of the other questions. */
const fileTablesMs = 120_000;

/** Extends factQueries with what only a set-up needs: facts about this node's own xCAT and the requested interface. */
export function setupFactQueries(deadline: Deadline, request: SetupOptions) {
  const site = factQueries(deadline, request);
  const ownEngine = once(localDatabaseEngine);
  const ownRows = new Map<string, Promise<Row[]>>();
  const ownTable = (table: string, limit = deadline) => {
    const rows = ownRows.get(table) ?? readLocalTable(table, limit);
    ownRows.set(table, rows);
    return rows;
  };
  const ownFileTables = once(() => {
    const limit = Deadline.in(fileTablesMs);
    return readFileTables((table) => ownTable(table, limit));
  });
  const standardData = once(async () => ({
    directory: request.directory,
    paths: standardPaths(request.database),
    isAttached: dataSetInUse() !== undefined,
    cib: valueIfKnown(await site.cluster())?.cib,
  }));
  return {
    ...site,
    storage: request.restore?.isPreview ? fact(() => emptyStorageFacts(request.directory, deadline)) : site.storage,
    ownCfgloc: once(() => readLocalFile(cfglocFile) ?? null),
    ownEngine,
    inventory: once(async () => localInventory(await ownEngine(), deadline)),
    /** The paths outside the standard ones that xCAT uses: this node's own xCAT on the first node, else the management node's. */
    outside: fact(async () => {
      const used = await xcatPaths(ownTable);
      return unsharedPaths(used, await standardData(), afterXcatd(deadline));
    }),
    hostFiles: fact(async () => unmovedFiles(await ownFileTables(), await standardData())),
    webFiles: fact(async () => hostWebFiles(await standardData())),
    /** The site's own files that name one of the pair's hosts. */
    mentions: (pair: Parameters<typeof readAddressing>[0]) =>
      fact(async () => {
        const tables = await ownFileTables();
        const { exchange } = await readAddressing(pair, tables, Deadline.in(fileTablesMs));
        return filesNamingHosts(tables, exchange, (await standardData()).directory);
      })(),
    mounts: once(readMounts),
    /** The kernel's name for an interface, with and without its alias, and its link state. */
    link: async (name: string) => {
      const text = await kernelNicName(name, deadline);
      return { text, nic: splitAlias(text).nic, state: linkState(splitAlias(text).nic) };
    },
  };
}
