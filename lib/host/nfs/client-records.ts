import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type Deadline, waitUntil } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import { listDir, readLocalFile } from '../files/local-file';
import { linkTarget } from '../files/paths';
import { isInstalled, runForOutput, runOk } from '../programs/run';
import { hasUnitFile } from '../programs/unit-files';
import { startUnit } from '../programs/units';
import { nfsSetting } from './settings';

// After a restart, an NFSv4 server lets only the clients that it has on record reclaim their open files and locks. nfsdcld keeps the
// records in an SQLite file, as nfsdcltrack does on older distributions. Both read it when the server starts, and neither can import one.

/** A client's id in hexadecimal. With Kerberos, a colon and the hash of its principal follow. */
export type ClientRecord = string;

/** A client that never reclaims anything, so that the grace period lasts its full time. */
export const placeholderClient: ClientRecord = Buffer.from('xcatha: wait for NFSv3 locks').toString('hex');

const recordAccessLimitMs = 15_000;

// In Perl, because xCAT brings its SQLite driver to every node. nfsdcld has a table for each epoch: during a grace period, the one that is
// being recovered and the current one.
const opening = `
  use DBI qw(:sql_types);
  my ($tracker, $file, $mode) = @ARGV;
  my $db = DBI->connect("dbi:SQLite:dbname=$file", '', '', {RaiseError => 1, PrintError => 0, AutoCommit => 0});
  my $cld = $tracker eq 'nfsdcld';
  my @tables = !$cld ? 'clients'
    : map { sprintf '"rec-%016x"', $_ } grep { $_ } $db->selectrow_array('SELECT recovery, current FROM grace');`;

const reading = String.raw`${opening}
  for my $table (@tables) {
    for my $row (@{$db->selectall_arrayref("SELECT * FROM $table", {Slice => {}})}) {
      print join(':', map { unpack 'H*', $_ } grep { length } @$row{'id', 'princhash'}), "\n";
    }
  }
  $db->rollback;
  print "end\n";`;

const writing = `${opening}
  if ($mode eq 'replace') { $db->do("DELETE FROM $_") for @tables }
  while (my $line = <STDIN>) {
    my @values = map { pack 'H*', $_ } $line =~ /\\w+/g;
    splice @values, 1 unless $cld;
    my $row = !$cld ? '(id, time, has_session) VALUES (?, 0, 1)' : @values > 1 ? 'VALUES (?, ?)' : '(id) VALUES (?)';
    my $insert = $db->prepare_cached("INSERT OR IGNORE INTO $tables[0] $row");
    $insert->bind_param($_ + 1, $values[$_], SQL_BLOB) for 0 .. $#values;
    $insert->execute;
  }
  $db->commit;`;

/** The program that keeps the records on this host, if any. */
export function clientTrackingProgram(): 'nfsdcld' | 'nfsdcltrack' | undefined {
  const isMasked = linkTarget('/etc/systemd/system/nfsdcld.service') === '/dev/null';
  if (hasUnitFile('nfsdcld.service') && !isMasked) return 'nfsdcld';
  return isInstalled('nfsdcltrack') ? 'nfsdcltrack' : undefined;
}

export function clientRecordsFile(): string {
  const tracker = clientTrackingProgram() ?? 'nfsdcld';
  return join(nfsSetting(tracker, 'storagedir') ?? `/var/lib/nfs/${tracker}`, 'main.sqlite');
}

/** The clients that should be able to reclaim after a restart now. @throws Failure as runOk. */
export async function readClientRecords(deadline: Deadline): Promise<ClientRecord[]> {
  const tracker = clientTrackingProgram();
  const file = clientRecordsFile();
  if (tracker === undefined || !existsSync(file)) return [];
  const limits = { deadline, timeoutMs: recordAccessLimitMs };
  const lines = (await runForOutput('perl', ['-e', reading, tracker, file], limits)).split('\n');
  const records = lines.filter((line) => !['', 'end', placeholderClient].includes(line));
  const ids = new Set(records.map((record) => record.split(':')[0]));
  return [...records, ...unrecordedClients().filter((id) => !ids.has(id))];
}

/**
 * The NFSv4.0 clients of the running server. Linux does not record such a client again when it reclaims, so it would be unknown at the
 * second restart.
 */
export function unrecordedClients(): ClientRecord[] {
  const directory = '/proc/fs/nfsd/clients';
  return listDir(directory).flatMap((entry) => {
    const info = tryCall(() => readLocalFile(join(directory, entry, 'info'), 'latin1')) ?? '';
    const name = /^name: "(.*)"$/m.exec(info)?.[1];
    if (name === undefined || !/^minor version: 0$/m.test(info) || /^status: (?!confirmed)/m.test(info)) return [];
    const bytes = name.replace(/\\x([0-9a-f]{2})/g, (_whole, hex: string) =>
      String.fromCharCode(Number.parseInt(hex, 16)),
    );
    return Buffer.from(bytes, 'latin1').toString('hex');
  });
}

/** Adds records, or replaces all. The server must be stopped. @throws Failure `unit-start`, or as runOk. */
export async function writeClientRecords(
  records: readonly ClientRecord[],
  mode: 'add' | 'replace',
  deadline: Deadline,
): Promise<void> {
  const tracker = clientTrackingProgram();
  const file = clientRecordsFile();
  const isNew = !existsSync(file);
  if (tracker === undefined || (records.length === 0 && (isNew || mode === 'add'))) return;
  const input = records.map((record) => `${record}\n`).join('');
  if (isNew && tracker === 'nfsdcltrack') await runOk(tracker, ['init'], { deadline, timeoutMs: recordAccessLimitMs });
  if (isNew && tracker === 'nfsdcld') {
    await startUnit(tracker, deadline);
    // It creates its tables after systemd has reported it as started.
    const isReady = async () => existsSync(file) && (await readClientRecords(deadline).then(Boolean, () => false));
    await waitUntil(isReady, deadline.within(recordAccessLimitMs));
  }
  await runOk('perl', ['-e', writing, tracker, file, mode], { deadline, timeoutMs: recordAccessLimitMs, input });
}
