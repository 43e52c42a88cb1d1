import { join } from 'node:path';
import { existsOnStorage } from '../../changes/transfer/file-operations';
import { pack } from '../../host/files/archive';
import { listTrees } from '../../host/files/listing';
import { isBelow, outermostPaths } from '../../host/files/paths';
import { run } from '../../host/programs/run';
import { trackWait } from '../../host/waiting';
import { Deadline } from '../../ocf/deadline';
import type { Dump } from '../../resources/database/dump-files';
import { dumpTools } from '../../resources/database/server-dumps';
import { archiveTables } from '../../resources/database/sqlite/snapshot';
import { readSavedSite } from '../../resources/saved-state/saved-site';
import { savedStateDirectory, savedStateIn } from '../../resources/saved-state/saved-state';
import { sharedServiceDirectories } from '../../resources/services/data/directories';
import { named } from '../../resources/services/dns/named';
import type { SiteTable } from '../../xcat/client';
import { defaultPaths, servedDirectories } from '../../xcat/directories';
import { configurationDirectory, standardPaths } from '../../xcat/layout';
import { type Manifest, manifestFile } from '../../xcat/records/manifest';
import type { BackupIndex, TreeArchive } from './format';
import type { BackupJob } from './job';
import { saveInPieces } from './pieces';
import { keepingReserve, saveWhatFits } from './room';
import { examineSavedTables } from './saved-tables';
import { saveShares } from './shares';
import { saveSiteFiles } from './site-files';

// What goes into a backup, and how each part is saved while it is in use.
//
// A backup holds no lock that could delay xCAT for long or outlive it: SQLite's files and the DNS journals are saved again until none has
// changed meanwhile.

const queryMs = 60_000;
/** A wait for the database is reported after this time. */
const longWaitMs = 30_000;
const filePasses = 3;
const zonePasses = 10;
const savedState = savedStateDirectory('/');

/** Assigns the paths of a data set and the directories of its `services` to archives. A database server's data directory goes into none. */
export function pathsByArchive(
  { database, paths }: Pick<Manifest, 'database' | 'paths'>,
  services: readonly string[],
  { installDirectory, tftpDirectory, zoneDirectories = [] }: Partial<SiteTable>,
): Record<Exclude<TreeArchive, 'sqlite.tar'>, string[]> {
  const outermost = outermostPaths([...paths, ...services]);
  const large = [...defaultPaths('isServed'), installDirectory, tftpDirectory];
  const zones = [...(named.data?.directories ?? []), ...zoneDirectories];
  const install = outermost.filter((path) => large.includes(path));
  const dns = outermost.filter((path) => zones.includes(path) && !install.includes(path));
  const rest = outermost.filter((path) => !install.includes(path) && !dns.includes(path));
  return {
    'xcat.tar': rest.filter((path) => standardPaths('sqlite').includes(path) || services.includes(path)),
    'dns.tar': dns,
    'shares.tar': rest.filter((path) => !standardPaths(database).includes(path) && !services.includes(path)),
    'install.tar': install,
  };
}

export type SavedContents = Pick<
  BackupIndex,
  'trees' | 'tornShares' | 'dumps' | 'siteFiles' | 'withoutImages' | 'lack' | 'flaw'
>;

/** Writes the archives and the database dump. Returns their entries for the index. @throws Error; Failure `storage-*`. */
export async function saveContents(saving: BackupJob): Promise<SavedContents> {
  const { directory, manifest, withInstall } = saving;
  const deadline = Deadline.in(queryMs);
  const site = await readSavedSite(savedStateIn(directory, deadline));
  const services = await sharedServiceDirectories(directory, deadline);
  const sorted = pathsByArchive(manifest, services, site);
  const { 'dns.tar': dns, 'shares.tar': shares, 'install.tar': install } = sorted;
  const hasRoleState = await existsOnStorage(directory, directory + savedState);
  const xcatPaths = [...sorted['xcat.tar'], ...(hasRoleState ? [savedState] : [])];
  const isSqlite = manifest.database === 'sqlite';

  const dumps = await keepingReserve(saving, saving.isNightly ?? false, async (job) => {
    const written = await waitForDatabase(job, () => saveDatabase(job));
    await saveConfiguration(xcatPaths, job);
    await saveZones(dns, job);
    return written;
  });
  const { rows, flaw } = await examineSavedTables(saving);
  if (!rows.site?.length)
    saving.warn('the saved tables name no files: media and images are saved too, but nothing outside the shared data');

  const layout = { shared: [...manifest.paths, ...services], install };
  const required = { install, postscripts: join(servedDirectories(site).install, 'postscripts') };
  const { saved, omitted, withoutImages, lack } = await saveWhatFits(saving, required, async (job) => {
    const tornShares = await saveShares(shares, job);
    if (withInstall) await saveInPieces('install.tar', directory, [listTrees(directory, install, {}, job.stop)], job);
    return { tornShares, siteFiles: await saveSiteFiles(rows, layout, job) };
  });
  const omittedPaths = omitted.map(({ path }) => path);
  const isSaved = (path: string) => !isBelow(path, omittedPaths);
  const tornShares = saved.tornShares.filter(isSaved);
  for (const share of tornShares) saving.say(`${share} was being written, so its copy may be inconsistent`);
  for (const path of saving.excluded)
    if (!omittedPaths.some((one) => isBelow(one, [path])))
      saving.warn(`excluding ${path} has no effect: the backup has no such files, or needs them`);
  const leftOut = saved.siteFiles.leftOut.map((one) =>
    isSaved(one.path) ? one : { ...one, isPartlySaved: undefined },
  );
  return {
    trees: {
      'xcat.tar': xcatPaths,
      ...(isSqlite && { 'sqlite.tar': [configurationDirectory] }),
      ...(dns.length > 0 && { 'dns.tar': dns }),
      ...(shares.some(isSaved) && { 'shares.tar': shares.filter(isSaved) }),
      ...(withInstall && { 'install.tar': install.filter(isSaved) }),
    },
    tornShares,
    dumps,
    siteFiles: { ...saved.siteFiles, leftOut: [...leftOut, ...omitted] },
    withoutImages,
    flaw,
    lack,
  };
}

async function saveConfiguration(paths: readonly string[], saving: BackupJob): Promise<void> {
  const isSqlite = saving.manifest.database === 'sqlite';
  const tables = isSqlite ? ['', '-*'].map((end) => `${configurationDirectory}/*.sqlite${end}`) : [];
  const excluded = [...tables, `${savedState}/*connections*`];
  // makedhcp and dhcpd replace their files, so retry if something changed. Leases may be appended at any time, so the last pass is accepted
  // anyway.
  for (let count = 0; count < filePasses; count++)
    if ((await save('xcat.tar', [...paths, manifestFile('/').path], saving, excluded)) === undefined) break;
}

/** Runs `work`, and says what the backup waits for if that takes long. It is no warning, which cron would mail for every large database. */
async function waitForDatabase<T>({ say }: BackupJob, work: () => Promise<T>): Promise<T> {
  const what = 'the copy of the database';
  const notice = `the backup is still waiting for ${what}; if a table is locked, it waits for that lock`;
  const timer = setTimeout(() => say(notice), longWaitMs);
  try {
    return await trackWait(what, work);
  } finally {
    clearTimeout(timer);
  }
}

/** Writes one archive. Returns a description of what changed while it was being written, if anything did. */
async function save(
  name: TreeArchive | 'server.tar',
  paths: readonly string[],
  { directory, target, stop }: BackupJob,
  excluded: readonly string[] = [],
): Promise<string | undefined> {
  if (paths.length === 0) return undefined;
  return pack(join(target, name), { top: directory, paths, excluded }, stop);
}

async function saveDatabase(saving: BackupJob): Promise<Dump[]> {
  const { directory, manifest, target, warn, stop } = saving;
  if (manifest.database !== 'sqlite') {
    const server = dumpTools[manifest.database];
    const dumps = await server.dump(target, stop);
    await save('server.tar', await server.configuration(), saving);
    return dumps;
  }
  const restless = await archiveTables(directory, target, stop);
  if (restless.length > 0)
    warn(`${restless.join(', ')} kept changing, and may be a moment older than the other tables`);
  return [];
}

/**
 * Saves the DNS zones, retrying until no journal changes during a pass: named does not load a zone whose journal belongs to another version
 * of its file. `rndc freeze` is avoided because it makes xCAT's updates fail, permanently if this process is killed.
 */
async function saveZones(paths: readonly string[], saving: BackupJob): Promise<void> {
  if (paths.length === 0) return;
  const { directory, warn, stop } = saving;
  const search = [...paths.map((path) => directory + path), '-name', '*.jnl', '-printf', '%p %i %s %T@\n'];
  for (let count = 0; count < zonePasses; count++) {
    const before = await run('find', search, { stop });
    await save('dns.tar', paths, saving);
    const after = await run('find', search, { stop });
    if (before.code === 0 && after.code === 0 && after.stdout === before.stdout) return;
  }
  warn(
    'the DNS zones kept changing or could not be listed: if named does not load one after a restore, makedns -n rebuilds them from the tables alone',
  );
}
