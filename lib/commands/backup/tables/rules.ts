import { join } from 'node:path';
import { retireCommand } from '../../../cluster/state/retired';
import { type Message, problem, shortListText, warning } from '../../../findings/finding';
import { remedy } from '../../../findings/remedy';
import { unpackMatching, withScratchDirectory } from '../../../host/files/archive';
import { readLocalFile } from '../../../host/files/local-file';
import { parseVirtualAddress } from '../../../host/network/virtual-address';
import { shellWord } from '../../../host/programs/shell-word';
import { sharedStorage } from '../../../host/storage/storage';
import { Deadline } from '../../../ocf/deadline';
import { repairCommandPrefix } from '../../../ocf/failure';
import { isOlderVersion } from '../../../resources/database/server-kind';
import type { SavedTables } from '../../../resources/database/tables/table-store';
import { namesOfRoot, policyDenialCause } from '../../../resources/services/xcatd/policy';
import type { Row } from '../../../xcat/client';
import { configurationDirectory } from '../../../xcat/layout';
import type { ServerReplacements } from '../../../xcat/references/replace-servers';
import { attributesToReplace, siteValue } from '../../../xcat/references/rows';
import { serverTables } from '../../../xcat/references/schema';
import { portMistake } from '../../../xcat/working-site';
import { type BackupIndex, hasOnlyTables } from '../format';
import type { PairDescription } from '../running-pair';
import { extraVipsOnlyOf, mainAddress, retiredServers } from './pair-addresses';
import { readRows, streamRows } from './rows';

// Whether the tables of a backup fit the running pair. corrections.ts deals with the differences that are no obstacle.

const groupLookupMs = 60_000;
const authorityFile = `${configurationDirectory}/cert/ca.pem`;

/** Returns why a backup cannot be used, by its index alone. `directory` is the shared one. @throws Error; Failure `storage-*`. */
export async function backupProblem(
  path: string,
  backup: BackupIndex,
  now: PairDescription,
  directory: string,
  deadline: Deadline,
): Promise<Message | undefined> {
  if (backup.set !== now.set && !(await isOfPredecessor(path, backup, now, directory, deadline))) {
    const { ip, hostname } = mainAddress(backup);
    return problem(
      `${path} is a backup of another pair: it has data set ${backup.set} of ${hostname} (${ip}), and this pair has ${now.set}`,
      'give a backup of this pair',
    );
  }
  if (backup.database !== now.database) {
    const evidence = `the backup has its tables in ${backup.database}, and the pair now uses ${now.database}`;
    return problem(evidence, 'give a backup that was made after that change');
  }
  const saved = backup.versions.xcatVersion;
  if (!isOlderVersion(now.versions.xcatVersion, saved)) return undefined;
  return problem(
    `the backup was made with xCAT ${saved}, and ${now.node} has only ${now.versions.xcatVersion}`,
    'upgrade xCAT on both nodes first, or give an earlier backup',
  );
}

/**
 * A restore on new hosts, or a new set-up after a removal, makes a new data set for the same management node. Its earlier backups are
 * older than that data set, and have the same certificate authority.
 */
async function isOfPredecessor(
  path: string,
  backup: BackupIndex,
  { records }: PairDescription,
  directory: string,
  deadline: Deadline,
): Promise<boolean> {
  const isOlder = records.every(({ joined = 0 }) => Date.parse(backup.created) < joined * 1000);
  if (!isOlder || hasOnlyTables(backup)) return false;
  const present = await sharedStorage(directory, deadline).read(directory + authorityFile);
  return withScratchDirectory(async (top) => {
    await unpackMatching(join(path, 'xcat.tar'), top, [authorityFile]);
    return readLocalFile(top + authorityFile) === present;
  });
}

/** Returns why the pair would not work with the named `restored` tables, which are corrected already. Throws if one cannot be read. */
export async function contentProblem(
  names: readonly string[],
  restored: SavedTables,
  then: PairDescription,
  now: PairDescription,
): Promise<Message | undefined> {
  const site = await readRows(restored, 'site');
  const fault =
    (names.includes('site') && siteFault(site, now)) ||
    (names.includes('policy') && (await policyFault(await readRows(restored, 'policy'))));
  if (fault) return problem(fault, 'give an earlier backup');

  for (const text of extraVipsOnlyOf(then, now)) {
    const { ip: retired } = parseVirtualAddress(text);
    const naming = await tablesNaming(retiredServers(text, now, siteValue({ site }, 'domain')), names, restored);
    if (naming.length === 0) continue;
    return problem(
      `the backup has ${retired} or its name as a server in ${shortListText(naming)}, and the pair has retired that address`,
      remedy`add it again, first on the active node and then on the other: ${{ command: `xcatha-setup --extra-vip ${shellWord(text)}` }}; then restore the tables, and retire it in the same order: ${{ command: retireCommand({ extraVips: [retired] }) }}`,
    );
  }
  return undefined;
}

function siteFault(site: readonly Row[], now: PairDescription): string | undefined {
  const { ip } = mainAddress(now);
  const master = siteValue({ site }, 'master');
  if (master === undefined) return "the backup's site table has no master";
  if (master !== ip) return `the backup has site.master=${master}, not the virtual address ${ip}`;
  const mistake = portMistake(site);
  return mistake && `in the backup, ${mistake}`;
}

async function policyFault(policy: readonly Row[]): Promise<string | undefined> {
  const ofRoot = await namesOfRoot(policy, Deadline.in(groupLookupMs));
  const [denial] = policyDenialCause(policy, undefined, ofRoot)?.split(repairCommandPrefix) ?? [];
  return denial && `the backup would lock root out: ${denial}`;
}

async function tablesNaming(
  exchange: ServerReplacements,
  names: readonly string[],
  tables: SavedTables,
): Promise<string[]> {
  const naming = new Set<string>();
  for (const name of serverTables.filter((one) => names.includes(one))) {
    for await (const row of streamRows(tables, name))
      if (attributesToReplace({ [name]: [row] }, exchange).length > 0) naming.add(name);
  }
  return [...naming];
}

/** Refuses to replace tables that a failed run could leave half replaced. */
export function transactionProblem(names: readonly string[], present: SavedTables): Message | undefined {
  const commands = names.flatMap((name) => present.byName.get(name)?.enableTransactions ?? []);
  if (commands.length === 0) return undefined;
  return problem(
    'some tables are not in InnoDB, so they cannot be replaced in one transaction',
    remedy`convert them first: ${commands.map((command) => ({ command }))}`,
  );
}

/** The changes to the pair since the backup that the administrator has to know, or to repeat afterwards. */
export function laterChangeWarnings(then: PairDescription, now: PairDescription): Message[] {
  const warnings: Message[] = [];
  if (then.set !== now.set)
    warnings.push(`the backup is of an earlier pair with the same certificates, data set ${then.set}, on ${then.node}`);
  const saved = then.versions.xcatVersion;
  if (saved !== now.versions.xcatVersion) {
    const evidence = `the backup was made with xCAT ${saved}; the tables keep the columns of ${now.versions.xcatVersion}`;
    warnings.push(warning(evidence, remedy`afterwards, add the rows of that release: ${{ command: 'xcatconfig -u' }}`));
  }
  for (const text of extraVipsOnlyOf(now, then)) {
    const evidence = `the backup is older than the virtual address ${parseVirtualAddress(text).ip}`;
    warnings.push(warning(evidence, remedy`afterwards, enter it into the tables: ${{ command: 'xcatha-setup' }}`));
  }
  return warnings;
}
