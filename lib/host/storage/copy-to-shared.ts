import { renameSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Deadline } from '../../ocf/deadline';
import { syncDirectory } from '../files/atomic-file';
import { stagingPath, unusedPath } from '../files/paths';
import { errorLine } from '../programs/error-line';
import type { SharedPath } from './shared-path';
import { sharedStorage } from './storage';

// Copying local directories into the shared data.

/** The timeout of one step on the shared directory. The caller limits the total. */
const copyMs = 30_000;

/**
 * Copies the directory that has replaced a link into the shared data. The previous shared content is kept as NAME.xcatha-before, and the
 * local directory as PATH.xcatha-copied. It can be repeated after a kill at any point. The caller must own the data. @throws Failure
 * `storage-*`; system errors.
 */
export async function copyReplacedLink(attachment: SharedPath, directory: string, deadline: Deadline): Promise<void> {
  const { path } = attachment;
  await copyToShared(attachment, directory, deadline);
  renameSync(path, unusedPath(`${path}.xcatha-copied`));
  syncDirectory(dirname(path));
}

/**
 * Copies a local directory atomically into the shared directory, and keeps the previous content as NAME.xcatha-before. The caller must own
 * the data. @throws Failure `storage-*`; system errors.
 */
export async function copyToShared({ path, source }: SharedPath, directory: string, deadline: Deadline): Promise<void> {
  const incoming = `${source}.xcatha-incoming`;
  const storage = sharedStorage(directory, deadline, copyMs);
  const step = async (...words: string[]) => {
    const { code, stderr } = await storage.run(words);
    if (code !== 0) throw new Error(errorLine(stderr) || `${words[0]} ended with ${code}`);
  };
  await step('rm', '--recursive', '--force', '--one-file-system', '--', incoming); // an incomplete earlier copy
  await step('mkdir', '--parents', '--', dirname(source));
  // A chroot of dhcpd, as on SUSE, may have /proc mounted in it.
  await step('cp', '--archive', '--one-file-system', '--no-target-directory', '--', path, incoming);
  await step('sync', '--file-system', incoming);
  await storage.perform({ op: 'replace', path: source, by: incoming });
}

/** Finishes an `copyReplacedLink` that was killed on any node after its copy was complete. @throws Failure `storage-*`. */
export async function finishInterruptedCopies(
  directory: string,
  attachments: readonly SharedPath[],
  deadline: Deadline,
): Promise<void> {
  const storage = sharedStorage(directory, deadline, copyMs);
  const kinds = await storage.kinds(attachments.map(({ source }) => stagingPath(source)));
  for (const [index, { source }] of attachments.entries()) {
    if (kinds[index] !== 'absent') await storage.perform({ op: 'replace', path: source });
  }
}
