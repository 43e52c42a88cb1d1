import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { uptimeSeconds } from '../../../host/clock';
import { replaceFile } from '../../../host/files/atomic-file';
import { anyText, ifValid } from '../../../host/files/json';
import type { InstalledPackage } from '../../../host/package-versions';
import { failureCause, run } from '../../../host/programs/run';
import { redact } from '../../../ocf/secrets';
import { dataSetInUse } from '../../../xcat/attached-data';
import { runXcat } from '../../../xcat/client';
import { xcatDirectories } from '../../../xcat/directories';
import { bootFileDirs, installedVersion, recordsDirectory } from '../../../xcat/layout';
import { genesisDirectories } from '../../../xcat/packaged-files';
import { manifestFile } from '../../../xcat/records/manifest';
import type { SavedState } from '../../saved-state/saved-state';
import { migrationRecordName } from './record';

// xCAT's package runs `xcatconfig -u`, which on a passive node migrates that host's own tables. This runs it on the shared ones while xcatd
// serves. Its other work has been done by the package, or by genesis.ts, and would now interrupt the services. So in its mount namespace
// it can change /etc/xcat and the tables, but not the rest of /etc, the files that nodes load, or the state of a unit.

const scratch = '/var/lib/xcatha/migration';
const migration = ['xcatconfig', '-u'];
const migrationLimitMs = 600_000;

/** Its arguments are an empty directory, those to hide, `--` and the command. The postscript syslog would set up the host's logging. */
const confinement = `set -e
scratch=$1
shift
mount -t tmpfs xcatha "$scratch"
echo '#!/bin/sh' >"$scratch/nothing"
chmod 755 "$scratch/nothing"
mount --bind "$scratch/nothing" "$(command -v systemctl)"
mount -o rbind /etc /etc
mount -o remount,bind,ro /etc
while [ "$1" != -- ]; do
  mount -t tmpfs xcatha "$1"
  shift
done
shift
install -D "$scratch/nothing" ${xcatDirectories.install.path}/postscripts/syslog
exec "$@"`;

/** xcatconfig exits with 0 whatever has failed, and Perl's warnings go to its standard error too. */
const failureMessage = /^(Error|Could not|Cannot|Command failed)|\bDB[DI]\b.* failed/;
/** What it cannot do in the namespace. */
const aboutHost = /\/etc\/(?!xcat\b)|\b(useradd|groupadd|mknb|conserver)\b/;

/** Whether this host's xCAT is newer than the one that has last migrated the shared tables, or made them. @throws Failure; system errors. */
export async function areTablesOlder(savedState: SavedState): Promise<boolean> {
  const installed = installedVersion();
  if (installed === undefined) return false;
  const record = ifValid<{ version: string }>(await savedState.read(migrationRecordName), { version: anyText });
  const version = record?.version ?? (await manifestFile(savedState.directory).read(savedState.deadline))?.xcatVersion;
  return version !== undefined && version.localeCompare(installed, 'en', { numeric: true }) < 0;
}

/** A package that is installed on the active node runs its script on the shared data. */
function wasInstalledOnSharedData({ installed }: InstalledPackage): boolean {
  const since = dataSetInUse()?.since;
  return since !== undefined && installed > Date.now() - (uptimeSeconds() - since) * 1000;
}

/** Migrates the shared tables, unless the script of xCAT's `main` package has, and records that. @throws Error; Failure `storage-*`. */
export async function migrateTables(
  main: InstalledPackage | undefined,
  savedState: SavedState,
  say: (line: string) => void,
): Promise<void> {
  if (!main || !wasInstalledOnSharedData(main)) {
    say(`the tables that xcatconfig resets are kept in ${await keepTables(savedState)}`);
    await runMigration(savedState);
    say('xcatconfig has migrated the shared tables');
  }
  const version = installedVersion();
  if (version !== undefined) await savedState.write(migrationRecordName, { version });
}

/** xcatconfig sets its own rows in these again, whatever the site has made of them. Returns where their dumps are. */
async function keepTables({ directory, deadline }: SavedState): Promise<string> {
  const kept = join(recordsDirectory(directory), 'kept', `xcatconfig-${installedVersion()}`);
  mkdirSync(kept, { recursive: true, mode: 0o700 });
  for (const table of ['policy', 'postscripts']) {
    const file = join(kept, `${table}.csv`);
    // A failed attempt may have changed the table already.
    if (existsSync(file)) continue;
    const result = await runXcat('tabdump', [table], { deadline });
    if (result.code !== 0) throw new Error(`cannot save the table ${table}: ${failureCause(result)}`);
    await replaceFile(file, result.stdout, 0o600);
  }
  return kept;
}

async function runMigration({ deadline }: SavedState): Promise<void> {
  mkdirSync(scratch, { recursive: true, mode: 0o700 });
  const hidden = [...bootFileDirs, ...Object.values(genesisDirectories)].filter((directory) => existsSync(directory));
  const words = [
    '--mount',
    '--propagation=slave',
    'sh',
    '-c',
    confinement,
    'sh',
    scratch,
    ...hidden,
    '--',
    ...migration,
  ];
  // xcatd is outside the namespace, so no request may go there.
  const result = await run('unshare', words, { env: { XCATBYPASS: '1' }, deadline, timeoutMs: migrationLimitMs });
  if (result.code !== 0) throw new Error(failureCause(result));
  const failure = result.stderr.split('\n').find((line) => failureMessage.test(line) && !aboutHost.test(line));
  if (failure) throw new Error(redact(failure));
  if (!dataSetInUse()) throw new Error('this node is no longer active');
}
