import { linkSync, rmSync, statSync } from 'node:fs';
import { PassThrough } from 'node:stream';
import { uptimeSeconds } from '../../../host/clock';
import { replaceFile, writeDurably } from '../../../host/files/atomic-file';
import { readLocalFile } from '../../../host/files/local-file';
import { identityOf } from '../../../host/programs/processes';
import { failureCause, isInstalled, run } from '../../../host/programs/run';
import type { Deadline } from '../../../ocf/deadline';
import type { AccountFiles } from './file-format';

/**
 * The order of writing. An account exists once it is in /etc/group or /etc/passwd, so each comes after its other files, and a user comes
 * after its groups. After an interruption, the next merge therefore still finds the account missing, and adds all of it.
 */
const fileNames = ['subuid', 'subgid', 'gshadow', 'group', 'shadow', 'passwd'] as const;
const retryMs = 50;

/** Does what lckpwdf(3) does, and keeps the lock until its input ends. The lock type is the first field of `struct flock`. */
const lockKeeper = String.raw`
  use Fcntl;
  sysopen(my $file, $ARGV[0], O_WRONLY | O_CREAT, 0600) or die "$ARGV[0]: $!\n";
  my $request = pack('s x62', F_WRLCK);
  fcntl($file, F_SETLKW, $request) or die "$ARGV[0]: $!\n";
  syswrite(STDOUT, "locked\n");
  <STDIN>;`;

function readOnce(root: string): AccountFiles {
  const read = (name: string) => readLocalFile(`${root}/etc/${name}`, 'latin1');
  return {
    passwd: read('passwd') ?? '',
    shadow: read('shadow') ?? '',
    group: read('group') ?? '',
    gshadow: read('gshadow'),
    subuid: read('subuid'),
    subgid: read('subgid'),
    loginDefs: read('login.defs') ?? '',
  };
}

export function differingFiles(one: AccountFiles, other: AccountFiles): (typeof fileNames)[number][] {
  return fileNames.filter((name) => one[name] !== other[name]);
}

/** Whether a running process holds a lock file of shadow-utils. The PID in one from an earlier boot means nothing. */
function isHeld(lock: string): boolean {
  const modified = statSync(lock, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  if (modified < Date.now() - uptimeSeconds() * 1000) return false;
  const pid = Number.parseInt(readLocalFile(lock) ?? '', 10);
  return pid > 0 && pid !== process.pid && identityOf(pid) !== undefined;
}

function lockFiles(root: string): string[] {
  return fileNames.map((name) => `${root}/etc/${name}.lock`);
}

/** Reads the files at a moment when no tool is changing them. It takes no lock, so it also works on a full or read-only disk. */
export async function readAccountFiles(root: string, deadline: Deadline): Promise<AccountFiles> {
  for (;;) {
    const files = readOnce(root);
    const lock = lockFiles(root).find(isHeld);
    if (lock === undefined && differingFiles(files, readOnce(root)).length === 0) return files;
    if (deadline.passed()) throw new Error(lock ? `another program holds ${lock}` : 'the account files keep changing');
    await deadline.sleep(retryMs);
  }
}

/** Takes the lock for which PAM and shadow-utils wait. Without it, useradd would fail at once on our lock files. */
async function withPasswordLock<T>(root: string, deadline: Deadline, work: () => Promise<T>): Promise<T> {
  const path = `${root}/etc/.pwd.lock`;
  const input = new PassThrough();
  const stop = new AbortController();
  let keeper: Promise<void> | undefined;
  // The deadline limits only the wait: the lock must last until the files are written.
  const timer = setTimeout(() => stop.abort(), deadline.remaining());
  await new Promise<void>((resolve, reject) => {
    keeper = run('perl', ['-e', lockKeeper, path], { input, stop: stop.signal, onOutput: () => resolve() })
      .then((result) => reject(new Error(stop.signal.aborted ? `another program holds ${path}` : failureCause(result))))
      .catch(reject);
  }).finally(() => clearTimeout(timer));
  try {
    return await work();
  } finally {
    input.end();
    await keeper;
  }
}

/** Runs `work` with the lock files of shadow-utils. Returns false if another program has one. */
async function withLockFiles(root: string, work: () => Promise<boolean>): Promise<boolean> {
  const own = `${root}/etc/.passwd.xcatha-lock`;
  const created = [own];
  try {
    rmSync(own, { force: true });
    // Durably, because shadow-utils never removes a lock file that a power cut has left empty.
    writeDurably(own, `${process.pid}\0`, 0o600);
    for (const lock of lockFiles(root)) {
      if (isHeld(lock)) return false;
      rmSync(lock, { force: true });
      linkSync(own, lock);
      created.push(lock);
    }
    return await work();
  } finally {
    for (const path of created) rmSync(path, { force: true });
  }
}

export interface WriteOptions {
  readonly root: string;
  readonly deadline: Deadline;
  /** Called with each file before it is replaced. */
  readonly keep: (path: string) => Promise<void>;
}

/** Replaces the files that differ. Returns false, and changes nothing, if another program has changed them since `old` was read. */
export async function writeAccountFiles(
  old: AccountFiles,
  merged: AccountFiles,
  options: WriteOptions,
): Promise<boolean> {
  const { root, deadline, keep } = options;
  const write = async () => {
    if (differingFiles(old, readOnce(root)).length > 0) return false;
    const names = differingFiles(old, merged);
    for (const name of names) await keep(`${root}/etc/${name}`);
    for (const name of names) await replaceFile(`${root}/etc/${name}`, Buffer.from(merged[name] ?? '', 'latin1'));
    return true;
  };
  try {
    return await withPasswordLock(root, deadline, () => withLockFiles(root, write));
  } finally {
    if (root === '') await invalidateCaches(deadline);
  }
}

/**
 * This fails if nscd does not run, and then there is no cache. SSSD watches the files itself where it serves them, and sss_cache would
 * expire the users of LDAP too.
 */
async function invalidateCaches(deadline: Deadline): Promise<void> {
  if (!isInstalled('nscd')) return;
  await Promise.all(['passwd', 'group'].map((table) => run('nscd', ['-i', table], { timeoutMs: 2000, deadline })));
}
