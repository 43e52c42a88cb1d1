import { execFileSync, spawnSync } from 'node:child_process';
import { chownSync, mkdirSync, readdirSync, realpathSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { projectRoot } from '../lab/paths';

/** The user who runs a test file, with the source tree, Node and environment that this user can use. */
export interface Account {
  readonly tree: string;
  /** A directory in memory for the files that the unit tests write, if the machine has one. */
  readonly memory: string | undefined;
  readonly node: string;
  readonly env: NodeJS.ProcessEnv;
  /** Undefined for the current user. */
  readonly ids?: { readonly uid: number; readonly gid: number };
}

export const isRoot = process.getuid?.() === 0;

export function ownAccount(variables: NodeJS.ProcessEnv, memory: string | undefined): Account {
  return { tree: projectRoot(), memory, node: process.execPath, env: { ...process.env, ...variables } };
}

/**
 * Prepares the empty directory `home` so that `user` can run the unit tests. The user gets a copy of the source tree, because tests write
 * to it, and because it may be below a directory such as /root. So may Node and npm, which are then copied too. Needs root.
 */
export function unprivilegedAccount(user: string, home: string, memory: string | undefined): Account {
  const ids = { uid: Number(run('id', '--user', user)), gid: Number(run('id', '--group', user)) };
  const [tree, bin, cache] = [join(home, 'xcatha'), join(home, 'bin'), join(home, 'module-cache')];
  for (const directory of [tree, bin, cache]) mkdirSync(directory);
  const sources = readdirSync(projectRoot()).filter((name) => !['build', '.git', '.tap'].includes(name));
  run('cp', '--archive', '--parents', '-H', '--', ...sources, 'build/js', tree);

  const accessible = (path: string, copy: string) => {
    if (spawnSync('test', ['-x', path], ids).status === 0) return path;
    run('cp', '--archive', path, copy);
    return copy;
  };
  const node = accessible(process.execPath, join(home, 'node'));
  const npmScript = realpathSync(run('sh', '-c', 'command -v npm'));
  symlinkSync(node, join(bin, 'node'));
  if (npmScript.endsWith('/bin/npm-cli.js')) {
    const npm = accessible(dirname(dirname(npmScript)), join(home, 'npm'));
    symlinkSync(join(npm, 'bin/npm-cli.js'), join(bin, 'npm'));
  }
  run('chown', '--recursive', '--no-dereference', `${ids.uid}:${ids.gid}`, home);
  if (memory !== undefined) chownSync(memory, ids.uid, ids.gid);
  return {
    tree,
    memory,
    node,
    ids,
    env: { HOME: home, PATH: `${bin}:/usr/local/bin:/usr/bin:/bin`, MODULE_CACHE: cache },
  };
}

function run(program: string, ...args: string[]): string {
  return execFileSync(program, args, { cwd: projectRoot(), encoding: 'utf8', stdio: 'pipe' }).trim();
}
