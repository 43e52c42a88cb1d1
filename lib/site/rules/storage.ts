import { isOpenToAll } from '../../host/storage/directory';
import { fileSystemAdvice, fileSystemProblem } from '../../host/storage/mounts';
import { NotApplicable } from '../fact';
import { type Check, check, ok, problem, together, warning } from '../finding';
import { type Look, theSettings, theStorage } from '../site';

const mib = 1024 * 1024;
/** Less than this and xCAT, its database or a monitor's probe will soon not be able to write. */
const littleBytes = 1024 * mib;
const noBytes = 64 * mib;
const littleInodes = 10_000;

/** The shared directory itself. */
export const storageChecks: readonly Check[] = [
  check('storage-answers', 'the shared directory is there and answers', (look) => {
    const { directory } = theSettings(look);
    if (!('known' in look.storage)) {
      const { why, id } = look.storage;
      const upgrade =
        'upgrade xcatha on this node to the release of the other one; if they are the same, restore the file from a backup';
      return problem(why, id === 'bad-manifest' ? upgrade : 'look at the storage and its network');
    }
    const { kind } = theStorage(look);
    if (kind === 'directory') return ok(directory);
    const seen = kind === 'absent' ? 'is not there' : 'is not a directory';
    return problem(`${directory} ${seen}`, 'mount the shared storage there');
  }),
  check('storage-access', 'root may write to it, the web server and tftp may go through it', (look) => {
    const { writable, mode } = there(look);
    const { directory } = theSettings(look);
    const seen = `mode ${mode.toString(8)}`;
    return together(
      writable
        ? ok('writable for root')
        : problem(
            `root may not write to ${directory}`,
            'is it mounted read-only (dmesg says why), or exported with root_squash?',
          ),
      (mode & 0o001) !== 0 ? ok(seen) : problem(`${directory} has ${seen}`, `chmod o+x ${directory}`),
      isOpenToAll(mode)
        ? problem(`every user may replace what is in ${directory} (${seen})`, `chmod go-w ${directory}`)
        : ok(''),
    );
  }),
  check('storage-room', 'it has free space', (look) => {
    const { freeBytes, freeInodes } = there(look);
    const inodes = freeInodes === undefined ? '' : `, ${freeInodes} files`;
    const evidence = `${Math.floor(freeBytes / mib)} MiB${inodes} free`;
    const advice = 'make room, or make it larger: on a full disk xCAT saves nothing, and takeovers use up the reserve';
    if (freeBytes < noBytes || freeInodes === 0) return problem(evidence, advice);
    const isLittle = freeBytes < littleBytes || (freeInodes !== undefined && freeInodes < littleInodes);
    return isLittle ? warning(evidence, advice) : ok(evidence);
  }),
  check('storage-type', 'its file system suits xCAT and a database', (look) => {
    const { type } = there(look);
    const found = fileSystemProblem(type, theSettings(look).database);
    if (!found) return ok(type);
    return (found.grade === 'unusable' ? problem : warning)(found.problem, fileSystemAdvice);
  }),
  check('storage-shared', 'it is storage that the other node can see', (look) => {
    const { ownFileSystem, manifest, type } = there(look);
    if (ownFileSystem === undefined) return ok(`a ${type} file system of its own`);
    const { directory } = theSettings(look);
    const advice = 'is the shared storage mounted? The other node does not see what is written there now';
    return (manifest ? warning : problem)(`${directory} is on ${ownFileSystem}`, advice);
  }),
];

function there(look: Look) {
  const storage = theStorage(look);
  if (storage.kind !== 'directory') throw new NotApplicable('the shared directory is not there');
  return storage;
}
