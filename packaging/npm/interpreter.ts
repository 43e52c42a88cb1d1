import { spawnSync } from 'node:child_process';
import { existsSync, realpathSync, statSync } from 'node:fs';
import { dirname, isAbsolute } from 'node:path';
import { oldestNode } from '../node-version';
import { Refusal } from './installation';

/**
 * The Node that the agents name in their #! line, since Pacemaker has its own PATH. A system path is preferred to the running Node's,
 * which may contain a version number and disappear with the next upgrade.
 */
export function chooseInterpreter(given: string | undefined): string {
  const candidates = given === undefined ? ['/usr/bin/node', '/usr/local/bin/node', process.execPath] : [given];
  const usable = candidates.find((path) => problemOf(path) === undefined);
  if (usable !== undefined) return usable;
  const last = given ?? process.execPath;
  throw new Refusal(
    `${last} ${problemOf(last)}: install Node ${oldestNode} or later for all users, or name one with --interpreter`,
  );
}

function problemOf(path: string): string | undefined {
  if (!isAbsolute(path) || /\s/.test(path)) return 'is not an absolute path without spaces';
  if (!existsSync(path)) return 'does not exist';
  if (!isOpenToAll(path) || !isOpenToAll(realpathSync(path))) {
    return "cannot be run by other users, and Pacemaker reads the agents' meta-data as hacluster";
  }
  const { stdout } = spawnSync(path, ['--version'], { encoding: 'utf8', env: {}, timeout: 60_000 });
  const version = /^v(\d+\.\d+)\./.exec(stdout ?? '')?.[1];
  const isRecent = version !== undefined && version.localeCompare(oldestNode, 'en', { numeric: true }) >= 0;
  return isRecent ? undefined : `is not Node ${oldestNode} or later`;
}

function isOpenToAll(path: string): boolean {
  return (statSync(path).mode & 0o001) !== 0 && (path === '/' || isOpenToAll(dirname(path)));
}
