import { basename } from 'node:path';
import { readLocalFile } from '../../../host/files/local-file';
import { isBelow } from '../../../host/files/paths';
import { isHostFile } from '../../../host/programs/process-search';
import { commandLine, openFiles, programName } from '../../../host/programs/processes';
import { type Problem, repairCommandPrefix, tryCall } from '../../../ocf/failure';
import { pathAliases } from '../../../xcat/attached-data';
import { configurationDirectory } from '../../../xcat/layout';

/** Names a process other than xcatd that has locked one of xCAT's tables. Reads only /proc. */
export function lockHolder(): Problem | undefined {
  const pids = (readLocalFile('/proc/locks') ?? '').match(/(?<=^\d+: POSIX +\w+ +\w+ +)\d+/gm) ?? [];
  for (const pid of new Set(pids.map(Number))) {
    const isLocked = (fd: string) => tryCall(() => readLocalFile(`/proc/${pid}/fdinfo/${fd}`))?.includes('lock:');
    const isTable = (path: string) => path.endsWith('.sqlite') && isBelow(path, pathAliases(configurationDirectory));
    const table = openFiles(pid).find(
      ({ fd, target }) => isTable(target) && isLocked(fd) && isHostFile(pid, `fd/${fd}`),
    );
    if (!table || commandLine(pid).startsWith('xcatd')) continue;
    // Later, or on the other host, the PID may be another process's.
    const command = `grep -qs ^lock: /proc/${pid}/fdinfo/${table.fd} && kill ${pid}`;
    return {
      id: 'db-locked',
      message: `${programName(pid)} holds a lock on ${basename(table.target)}${repairCommandPrefix}${command}`,
    };
  }
  return undefined;
}
