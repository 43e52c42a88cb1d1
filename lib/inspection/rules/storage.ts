import { type Finding, mergeFindings, ok, problem, warning } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import { shellWord } from '../../host/programs/shell-word';
import { type DirectoryFacts, isUnsafelyWritable } from '../../host/storage/directory';
import { fileSystemAdvice, fileSystemProblem } from '../../host/storage/mounts';
import type { AttachMode } from '../../host/storage/shared-path';
import { type Check, check, takeoverCheck } from '../check';
import { NotApplicable, valueIfKnown, valueOrSkip } from '../fact';
import { settingsOrSkip, storageOrSkip } from '../preconditions';
import type { Facts } from '../queries';
import { bootMountFinding } from './boot-mounts';
import { unmanagedDiskProblem } from './mounts';

const mib = 1024 * 1024;
/** With less space, writes by xCAT, its database or a monitor may soon fail. */
const lowBytes = 1024 * mib;
const criticalBytes = 64 * mib;
const lowInodes = 10_000;

/** The shared directory itself. */
export const storageChecks: readonly Check[] = [
  takeoverCheck('storage-answers', 'the shared directory exists and responds', (facts) => {
    const { directory, attach } = settingsOrSkip(facts);
    if (!('known' in facts.storage)) {
      const { why, failure } = facts.storage;
      const upgrade =
        'upgrade xcatha on this node to the release of the other one; if they are the same, restore the file from a backup';
      return problem(why, failure?.id === 'bad-manifest' ? upgrade : 'check the storage and its network');
    }
    const storage = storageOrSkip(facts);
    return directoryFinding(directory, storage) ?? symlinkFinding(directory, storage, attach) ?? ok(directory);
  }),
  takeoverCheck('storage-access', 'root can write to it, and the web server and tftp can read through it', (facts) =>
    mergeFindings(...accessFindings(settingsOrSkip(facts).directory, directoryOrSkip(facts))),
  ),
  check('storage-room', 'it has free space', (facts) => {
    const { freeBytes, freeInodes } = directoryOrSkip(facts);
    const inodes = freeInodes === undefined ? '' : `, ${freeInodes} files`;
    const evidence = `${Math.floor(freeBytes / mib)} MiB${inodes} free`;
    const advice =
      'free some space, or enlarge it: on a full disk xCAT saves nothing, and takeovers use up the reserve';
    if (freeBytes < criticalBytes || freeInodes === 0) return problem(evidence, advice);
    const isLittle = freeBytes < lowBytes || (freeInodes !== undefined && freeInodes < lowInodes);
    return isLittle ? warning(evidence, advice) : ok(evidence);
  }),
  check('storage-type', 'its file system is suitable for xCAT and a database', (facts) => {
    const { type } = directoryOrSkip(facts);
    const found = fileSystemProblem(type, settingsOrSkip(facts).database);
    if (!found) return ok(type);
    return (found.grade === 'unusable' ? problem : warning)(found.problem, fileSystemAdvice);
  }),
  check('storage-delegations', 'its NFSv4 server grants no delegations', (facts) => {
    const { server, version, leaseSeconds, areGranted } = valueOrSkip(facts.delegations);
    if (!areGranted) return ok(`${server} granted none on a file that was just read`);
    const otherwise =
      version === '4.0' ? "; or mount with vers=4.1 or later, so that at least xcatha's own files get none" : '';
    return warning(
      `${server} grants delegations: after a crash, the takeover waits for their lease of ${leaseSeconds} s`,
      remedy`turn them off on the server; on Linux, also in /etc/sysctl.d: ${{ command: 'sysctl -w fs.leases-enable=0' }}${otherwise}`,
    );
  }),
  takeoverCheck(
    'storage-shared',
    'it is storage that the other node can see',
    (facts) => {
      const storage = directoryOrSkip(facts);
      const { ownFileSystem, manifest, type } = storage;
      const { directory } = settingsOrSkip(facts);
      if (ownFileSystem === undefined) {
        const cib = valueIfKnown(facts.cluster)?.cib;
        return (cib && unmanagedDiskProblem(directory, storage, cib)) ?? ok(`a separate ${type} file system`);
      }
      const advice = 'is the shared storage mounted? The other node does not see what is written there now';
      return (manifest ? warning : problem)(`${directory} is on ${ownFileSystem}`, advice);
    },
    { notReadyIf: ['problem'] },
  ),
  check('storage-at-boot', "nothing on this node mounts the cluster's disk at boot", (facts) =>
    mergeFindings(
      ok('no line of fstab, unit or boot script'),
      ...valueOrSkip(facts.competingMounts).map(bootMountFinding),
    ),
  ),
];

function directoryOrSkip(facts: Facts) {
  const storage = storageOrSkip(facts);
  if (storage.kind !== 'directory') throw new NotApplicable('the shared directory does not exist');
  return storage;
}

export function directoryFinding(directory: string, { kind }: DirectoryFacts): Finding | undefined {
  if (kind === 'directory') return undefined;
  return kind === 'absent'
    ? problem(
        `there is no directory ${directory}`,
        remedy`mount the shared storage first, then make it: ${{ command: `mkdir -p ${shellWord(directory)}` }}`,
      )
    : problem(`${directory} is not a directory`, 'use the directory where the shared storage is mounted');
}

/** The mount table has only real paths, so a bind mount made through a link is not recognised. */
export function symlinkFinding(directory: string, { real }: DirectoryFacts, attach: AttachMode): Finding | undefined {
  if (real === directory || attach !== 'bind') return undefined;
  return problem(
    `${directory} is a symbolic link to ${real}, which bind mounts cannot use`,
    `give -p ${real}, on all nodes`,
  );
}

export function accessFindings(directory: string, { writable, mode }: DirectoryFacts): Finding[] {
  const seen = `mode ${mode.toString(8)}`;
  const chmod = (change: string) => ({ command: `chmod ${change} ${shellWord(directory)}` });
  return [
    writable
      ? ok('writable for root')
      : problem(
          `root may not write to ${directory}`,
          'is it mounted read-only (dmesg says why), or exported with root_squash?',
        ),
    (mode & 0o001) !== 0
      ? ok(seen)
      : problem(`${directory} has ${seen}`, ['the web server and tftp cannot read through it:', chmod('o+x')]),
    isUnsafelyWritable(mode) ? problem(`any user can replace files in ${directory} (${seen})`, chmod('go-w')) : ok(''),
  ];
}
