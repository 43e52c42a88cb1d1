import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type Finding, problem } from '../findings/finding';
import { onlyIf, remedy } from '../findings/remedy';
import { isInstalled, runOk } from '../host/programs/run';
import { installedUnit } from '../host/programs/unit-files';
import { unitProcesses } from '../host/programs/unit-processes';
import { detachedPaths, originalPath } from '../host/storage/shared-path';
import type { Deadline } from '../ocf/deadline';
import { runXcat } from './client';
import { xcatDirectories } from './directories';
import { configurationDirectory, installedVersion, toSharedPaths, xcatdUnit } from './layout';

/** Returns why xCAT counts as not installed on this node, or undefined if it is installed. */
export function notInstalledReason(): string | undefined {
  if (!['lsxcatd', 'tabdump'].some((name) => existsSync(`${xcatDirectories.programs.path}/bin/${name}`))) {
    return 'xCAT is not installed (no /opt/xcat)';
  }
  return installedUnit([xcatdUnit]) ? undefined : `xCAT's server is not installed (no ${xcatdUnit} unit)`;
}

/** Whether xCAT is not installed, or not configured, on this node. */
export function xcatInstallationProblems(sharedDirectory: string): Finding[] {
  const missing = notInstalledReason();
  if (missing !== undefined) {
    const advice = remedy`install it first: ${{ command: installCommand().join(' ') }}; or let the set-up do it, with --xcat-install auto`;
    return [problem(missing, advice)];
  }
  const isAttached = detachedPaths(toSharedPaths(sharedDirectory, [configurationDirectory])).length === 0;
  // Do not look into an attached directory: the manifest lists its contents, and the storage may be dead.
  if (isAttached || hasTables(configurationDirectory)) return [];
  // An attach was killed after it had moved the directory aside and before it created the link.
  if (!existsSync(configurationDirectory) && hasTables(originalPath(configurationDirectory))) return [];
  // xcatconfig -i would reset the site table of a configured xCAT.
  const hasNoTables = `[ ! -e ${configurationDirectory}/site.sqlite ] && [ ! -e ${configurationDirectory}/cfgloc ]`;
  const configure = onlyIf(hasNoTables, 'xcatconfig -i', 'xCAT is already configured');
  return [problem(`xCAT is installed but not configured (no tables in ${configurationDirectory})`, configure)];
}

/** Whether a directory holds a configured xCAT: SQLite tables, or a cfgloc that names a database server. */
function hasTables(directory: string): boolean {
  return existsSync(join(directory, 'site.sqlite')) || existsSync(join(directory, 'cfgloc'));
}

/**
 * Returns the xCAT version on this node, such as 2.17.0, or undefined if it is unknown. The version file is tried first, because a command
 * has to wait for xcatd and its database, which may be at a virtual address that is not up yet. If xcatd does not run, or is starting or
 * stopping (as after a killed run), the client runs with XCATBYPASS, which takes a second longer.
 */
export async function xcatVersion(deadline: Deadline): Promise<string | undefined> {
  const written = installedVersion();
  if (written !== undefined) return written;
  const running = unitProcesses(xcatdUnit).length > 0;
  return (running ? await versionFrom({}, deadline) : undefined) ?? versionFrom({ XCATBYPASS: '1' }, deadline);
}

async function versionFrom(env: Readonly<Record<string, string>>, deadline: Deadline): Promise<string | undefined> {
  const answer = await runXcat('lsxcatd', ['-v'], { deadline, env });
  return /^Version\s+(\S+)/m.exec(answer.stdout)?.[1];
}

/** The value that means: use go-xcat if it is installed, otherwise the package manager. */
const automatically = 'auto';

const installMs = 3_600_000;

const goXcat = ['go-xcat', '--yes', 'install'];

/** The commands that install xCAT. The first one available on the node is used. */
const installers: readonly string[][] = [
  goXcat,
  ['apt-get', '--yes', 'install', 'xcat'],
  ['dnf', '--assumeyes', 'install', 'xCAT'],
  ['yum', '--assumeyes', 'install', 'xCAT'],
  ['zypper', '--non-interactive', 'install', 'xCAT'],
];

/** Validates an install command, which is run without a shell. Returns the problem, if any. */
export function installProblem(text: string): string | undefined {
  if (text === automatically) return undefined;
  if (/[|&;<>()$`"'\\*?[\]{}~#\n]/.test(text))
    return 'is run without a shell: put shell syntax into a script and give its path';
  return /^\/?[\w.]/.test(text) ? undefined : `must be a command with its arguments, or ${automatically}`;
}

/** Returns the argument list that installs xCAT: `command` split into words, or for `auto` the first available installer. */
export function installCommand(command: string = automatically): string[] {
  if (command !== automatically) return command.trim().split(/\s+/);
  return installers.find(([program = '']) => isInstalled(program)) ?? goXcat;
}

/** The proxy variables that the installer inherits from the administrator's environment. */
const networkVariables = /^((https?|ftp|no)_proxy|(HTTPS?|NO)_PROXY)$/;

/**
 * Installs xCAT and passes the command's output to `progress`. Installed packages are never rolled back; the package manager can remove
 * them. @throws Failure `command-failed`, `command-timeout`, `missing-program`.
 */
export async function installXcat(
  [program = '', ...args]: readonly string[],
  environment: NodeJS.ProcessEnv,
  progress: (line: string) => void,
  stop: AbortSignal,
): Promise<void> {
  const proxies = Object.entries(environment).filter(([name, value]) => value && networkVariables.test(name));
  const env = { DEBIAN_FRONTEND: 'noninteractive', ...Object.fromEntries(proxies) };
  const onOutput = (piece: string) => {
    const line = /[^\r\n]*$/.exec(piece.trim())?.[0].trim();
    if (line) progress(line);
  };
  await runOk(program, args, { env, timeoutMs: installMs, onOutput, stop });
}
