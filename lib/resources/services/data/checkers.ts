import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ConfigFiles } from '../../../host/files/config-files';
import { type CommandResult, failureCause, isInstalled, run } from '../../../host/programs/run';
import { runWithTempDirectory } from '../../../host/run-state';
import type { Deadline } from '../../../ocf/deadline';

// Asks a server's own checker whether it accepts a configuration. Zone data and leases are not checked.

/** The command that checks each server's configuration. The main file is its last argument. */
const checkers = {
  named: ['named-checkconf'],
  dhcpd: ['dhcpd', '-t', '-cf'],
  'kea-dhcp4': ['kea-dhcp4', '-t'],
  'kea-dhcp6': ['kea-dhcp6', '-t'],
  'kea-dhcp-ddns': ['kea-dhcp-ddns', '-t'],
  'kea-ctrl-agent': ['kea-ctrl-agent', '-t'],
  conserver: ['conserver', '-S', '-C'],
} as const;

export type CheckableServer = keyof typeof checkers;

/** A server's main configuration file. */
export interface MainConfig {
  readonly server: CheckableServer;
  readonly path: string;
}

export interface ConfigRejection {
  /** The file with the error; the main file if the checker names none. */
  readonly file: string;
  readonly line: number | undefined;
  /** The checker's own words, without secrets. They include the file and the line. */
  readonly cause: string;
}

/** `unknown`: the checker is not installed, did not finish, or was not allowed to read the files. */
export type ConfigCheckResult = 'accepted' | 'unknown' | ConfigRejection;

const checkLimitMs = 20_000;

/** The DHCP server that reads a file of this name as its configuration, if any. */
export function dhcpMainConfig(path: string): MainConfig | undefined {
  const server = (Object.keys(checkers) as CheckableServer[]).find((name) => path.endsWith(`/${name}.conf`));
  return server && { server, path };
}

/** Kea also rejects an interface that this node lacks; ISC dhcpd does not look at interfaces. */
export async function checkConfiguration({ server, path }: MainConfig, deadline: Deadline): Promise<ConfigCheckResult> {
  const [program, ...args] = checkers[server];
  return parseCheckerResult(await run(program, [...args, path], { deadline, timeoutMs: checkLimitMs }), path);
}

/** Takes pairs of a new file and the path that it is to cover, then `--` and a command. */
const coverAndRun = `
  while ((my $new = shift) ne '--') {
    my $path = shift;
    system('mount', '--no-mtab', '--bind', $new, $path) == 0 or exit 127;
  }
  exec { $ARGV[0] } @ARGV or exit 127;`;

/** Asks whether the server would reject its configuration with these new texts, without installing them. Throws system errors. */
export async function checkNewConfig(
  main: MainConfig,
  rewritten: ConfigFiles,
  deadline: Deadline,
): Promise<ConfigRejection | undefined> {
  const verdict = rewritten.size > 0 ? await runCheckerOnTexts(main, rewritten, deadline) : undefined;
  return typeof verdict === 'object' ? verdict : undefined;
}

/**
 * The checker sees the new texts at their real paths in a mount namespace of its own, so includes, line numbers and AppArmor's rules all
 * apply. The paths must exist. Throws system errors.
 */
export async function runCheckerOnTexts(
  { server, path }: MainConfig,
  rewritten: ConfigFiles,
  deadline: Deadline,
): Promise<ConfigCheckResult> {
  if (!isInstalled(checkers[server][0])) return 'unknown';
  const result = await runWithTempDirectory((directory) => {
    const pairs = [...rewritten].flatMap(([covered, text], index) => {
      const file = join(directory, String(index));
      writeFileSync(file, text, 'latin1');
      return [file, covered];
    });
    const command = ['perl', '-e', coverAndRun, ...pairs, '--', ...checkers[server], path];
    return run('unshare', ['--mount', '--propagation=slave', ...command], { deadline, timeoutMs: checkLimitMs });
  });
  if (result.code === 127 || result.stderr.startsWith('unshare:')) return 'unknown';
  return parseCheckerResult(result, path);
}

export function parseCheckerResult(result: CommandResult, main: string): ConfigCheckResult {
  if (result.code === 0) return 'accepted';
  // named-checkconf prints its warnings in the form of errors.
  const stdout = result.stdout.replace(/^.*' is (?:deprecated|obsolete).*$/gm, '');
  // conserver's lines begin with the time and the PID, and end with the position.
  const stderr = result.stderr.replace(/^.*?ERROR: (.*) \[(\/.*:\d+)\]$/gm, '$2: $1');
  const output = `${stderr}\n${stdout}`;
  // AppArmor confines a checker like its server, but the checker runs as root, which does not own the files.
  if (result.code === undefined || /permission denied|Unable to open file/i.test(output)) return 'unknown';
  // Kea wants an address to be on its interface now. The set-up asks before the virtual one starts, and Kea's start drops one that is gone.
  if (/doesn't have address/.test(output)) return 'unknown';
  const [, file = main, line] = /(?:^|[ (])(\/[^:()\n]+?|^[\w.][^\s:]*)(?::| line )(\d+)[:.]/m.exec(output) ?? [];
  return {
    file,
    line: line === undefined ? undefined : Number(line),
    cause: failureCause({ ...result, stdout, stderr }),
  };
}
