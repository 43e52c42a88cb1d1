import { mkdirSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { tarTimeoutMs } from '../../../host/files/archive';
import { failureCause, run } from '../../../host/programs/run';
import { bytesText } from '../../../host/storage/directory';
import { trackWait } from '../../../host/waiting';
import type { LastBackup } from '../../../xcat/records/last-backup';
import { discardPartialBackup, finishBackup, roomIn } from '../destination';

/** It never asks for a password, accepts no unknown host key, and gives up on a host that is gone. */
const ssh = 'ssh -o BatchMode=yes -o ConnectTimeout=15 -o ServerAliveInterval=15';

/** Copies another host's backup into `directory`, where it appears only once it is complete. @throws Failure as runOk; Error. */
export async function fetchBackup(
  { node, path }: Pick<LastBackup, 'node' | 'path'>,
  directory: string,
  stop: AbortSignal,
): Promise<void> {
  // The next attempt continues what a killed one has left.
  const partial = join(directory, '.xcatha-fetching');
  const outermostNew = mkdirSync(partial, { recursive: true, mode: 0o700 });
  try {
    if (statSync(partial).mode & 0o077) throw new Error(`other users could read the keys in ${directory}`);
    const words = ['-aHS', '-s', '--delete', '--rsh', ssh, `${node}:${path}/`, partial];
    const rsync = async (...options: string[]) => {
      const copy = () => run('rsync', [...options, ...words], { timeoutMs: tarTimeoutMs, stop });
      const result = await trackWait(`the copy of ${path} from ${node}`, copy);
      if (result.code !== 0) throw new Error(failureCause(result));
      return result.stdout;
    };
    const stats = await rsync('--dry-run', '--stats');
    const bytes = Number(/^Total transferred file size: ([\d,]+)/m.exec(stats)?.[1]?.replaceAll(',', ''));
    const { free, reserve } = await roomIn(directory);
    if (bytes > free - reserve) throw new Error(`${directory} has no room for its ${bytesText(bytes)}`);
    await rsync();
    await finishBackup(partial, join(directory, basename(path)));
  } catch (error) {
    discardPartialBackup(outermostNew ?? partial);
    throw error;
  }
}
