import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { readLocalFile } from '../host/files/local-file';
import { failureText, isInstalled, run } from '../host/programs/run';
import { unitProcesses } from '../host/programs/unit-processes';
import { installedUnit } from '../host/programs/units';
import { asidePath, notAttached } from '../host/storage/attachment';
import type { Deadline } from '../ocf/deadline';
import { Failure } from '../ocf/failure';
import { xcat } from './client';
import { attachmentsOf, configurationDirectory, xcatdUnit } from './layout';

/** Why xCAT counts as not installed on this node; undefined where it is. */
export function notInstalledReason(): string | undefined {
  if (!existsSync('/opt/xcat/bin/lsxcatd') && !existsSync('/opt/xcat/bin/tabdump')) {
    return 'xCAT is not installed (no /opt/xcat)';
  }
  return installedUnit([xcatdUnit]) ? undefined : `xCAT's server is not installed (no ${xcatdUnit} unit)`;
}

/** What is missing of an installed and configured xCAT on this node, each with what to do; empty when it is all there. */
export function xcatInstallationProblems(sharedDirectory: string): string[] {
  const missing = notInstalledReason();
  if (missing !== undefined) {
    const advice = `install it first (${installCommand().join(' ')}, or let xcatha-setup --xcat-install auto do it)`;
    return [`${missing}: ${advice}`];
  }
  const isAttached = notAttached(attachmentsOf(sharedDirectory, [configurationDirectory])).length === 0;
  // On the shared directory the manifest says what is there, and looking would touch storage that may be dead.
  if (isAttached || hasTables(configurationDirectory)) return [];
  // Killed between putting the directory aside and putting the link in its place.
  if (!existsSync(configurationDirectory) && hasTables(asidePath(configurationDirectory))) return [];
  return [`xCAT is installed but not configured (no tables in ${configurationDirectory}): run xcatconfig -i first`];
}

/** Whether xCAT has been configured in a directory: tables of SQLite, or the place of a database server. */
function hasTables(directory: string): boolean {
  return existsSync(join(directory, 'site.sqlite')) || existsSync(join(directory, 'cfgloc'));
}

/** Where xCAT's build puts its version: `'Version '    . '2.19.0' . ' (git commit …`. */
const versionFile = '/opt/xcat/lib/perl/xCAT/Version.pm';

/** The version in the text of that file. */
export function versionIn(text: string): string | undefined {
  return /'Version '\s*\.\s*'(\d[^'\s]*)'/.exec(text)?.[1];
}

/**
 * The version of the xCAT on this node, for example 2.17.0; undefined when it does not say. From its file where that tells it:
 * a command has to wait for xcatd and its database, which may be at the virtual address, and that on no node yet. Without a
 * running xcatd the client answers itself (XCATBYPASS), which takes a second longer; so it does while xcatd comes up or goes
 * down, as it may just after a run that was killed.
 */
export async function xcatVersion(deadline: Deadline): Promise<string | undefined> {
  const written = versionIn(readLocalFile(versionFile) ?? '');
  if (written !== undefined) return written;
  const running = unitProcesses(xcatdUnit).length > 0;
  return (running ? await versionFrom({}, deadline) : undefined) ?? versionFrom({ XCATBYPASS: '1' }, deadline);
}

async function versionFrom(env: Readonly<Record<string, string>>, deadline: Deadline): Promise<string | undefined> {
  const answer = await xcat('lsxcatd', ['-v'], { deadline, env });
  return /^Version\s+(\S+)/m.exec(answer.stdout)?.[1];
}

/** The word for "go-xcat where it is there, else the packages of the configured repositories". */
const automatically = 'auto';

const installMs = 3_600_000;

const goXcat = ['go-xcat', '--yes', 'install'];

/** What installs xCAT: the first of them that a node has. */
const installers: readonly string[][] = [
  goXcat,
  ['apt-get', '--yes', 'install', 'xcat'],
  ['dnf', '--assumeyes', 'install', 'xCAT'],
  ['yum', '--assumeyes', 'install', 'xCAT'],
  ['zypper', '--non-interactive', 'install', 'xCAT'],
];

/** What is wrong with the text of an installing command: it is run without a shell. */
export function installProblem(text: string): string | undefined {
  if (text === automatically) return undefined;
  if (/[|&;<>()$`"'\\*?[\]{}~#\n]/.test(text))
    return 'is run without a shell: put what needs one into a script and give its path';
  return /^\/?[\w.]/.test(text) ? undefined : `must be a command with its arguments, or ${automatically}`;
}

/** The words that install xCAT on this node: those of the command, else what this node has for it. */
export function installCommand(command: string = automatically): string[] {
  if (command !== automatically) return command.trim().split(/\s+/);
  return installers.find(([program = '']) => isInstalled(program)) ?? goXcat;
}

/** What a command that loads packages may have to know of the network, from the administrator's own environment. */
const networkVariables = /^((https?|ftp|no)_proxy|(HTTPS?|NO)_PROXY)$/;

/**
 * Installs xCAT, telling each line that the command prints. What it has installed stays, whatever comes of it: the packages'
 * own tools take it away. @throws Failure `command-failed`, `command-timeout`, `missing-program`.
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
  const result = await run(program, args, { env, timeoutMs: installMs, onOutput, stop });
  if (result.code === 0) return;
  if (result.missing) throw new Failure('missing-program', `${program} is not installed on this node`);
  throw new Failure(result.timedOut ? 'command-timeout' : 'command-failed', failureText(result));
}
