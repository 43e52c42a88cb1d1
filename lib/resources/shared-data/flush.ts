import { runChild } from '../../host/programs/child';
import { errorLine } from '../../host/programs/error-line';
import { readMounts, resolveMount } from '../../host/storage/mounts';
import { sleep } from '../../ocf/deadline';
import { errorText } from '../../ocf/failure';
import { attachedDataSets } from '../../xcat/attached-data';

// Linux keeps written data in memory for half a minute, and xCAT flushes none of its files. After a power cut they would be missing or
// empty on the next active node.

export const flushUnit = 'xcatha-flush';

const pauseMs = 1000;
const dayMs = 24 * 3600 * 1000;
/** These send a file to their server when it is closed. A flush would add little, and could not be killed while the server is down. */
const flushedOnClose = /^(nfs4?|cifs|smb3?|fuse(\..+)?)$/;

/** The mount points of the attached data's file systems that need flushing. No storage is touched. */
export function cachingFileSystems(): string[] {
  const mounts = readMounts();
  const paths = attachedDataSets().flatMap(({ directory, attachments }) => [
    directory,
    ...attachments.map(({ source }) => source),
  ]);
  const holding = new Set(paths.flatMap((path) => resolveMount(mounts, path) ?? []));
  return [...holding].filter(({ type }) => !flushedOnClose.test(type)).map(({ mountPoint }) => mountPoint);
}

/**
 * Waits until all that was written to the shared data is on the storage. That may take minutes after a large copy, which must not make
 * the monitors report hung storage: so this has no time limit, and is not for agents. @throws Error with the cause.
 */
export async function flushSharedData(): Promise<void> {
  const mountPoints = cachingFileSystems();
  if (mountPoints.length === 0) return;
  const result = await runChild(['/bin/sync', '--file-system', '--', ...mountPoints], undefined, dayMs);
  if ('late' in result) throw new Error(`the storage under ${mountPoints.join(', ')} hangs`);
  if (result.code !== 0) throw new Error(errorLine(result.stderr) || 'sync failed without a message');
}

/** The program of xcatha-flush.service. It ends when the data is detached. */
export async function runFlushLoop(say: (line: string) => void): Promise<void> {
  let lastProblem: string | undefined;
  while (attachedDataSets().length > 0) {
    const problem = await flushSharedData().then(() => undefined, errorText);
    if (problem !== lastProblem)
      say(problem ? `the shared data cannot be flushed: ${problem}` : 'flushing works again');
    lastProblem = problem;
    await sleep(pauseMs);
  }
}
