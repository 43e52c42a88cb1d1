import { type ConfigFiles, readConfigFiles } from '../../host/files/config-files';
import { type CommandResult, failureCause, run } from '../../host/programs/run';
import type { Deadline } from '../../ocf/deadline';

// Asks a DNS or DHCP server's own checker whether it accepts a configuration. Zone data and leases are not checked.

/** The command that checks each server's configuration. The main file is its last argument. */
const checkers = {
  named: ['named-checkconf'],
  dhcpd: ['dhcpd', '-t', '-cf'],
  'kea-dhcp4': ['kea-dhcp4', '-t'],
  'kea-dhcp6': ['kea-dhcp6', '-t'],
  'kea-dhcp-ddns': ['kea-dhcp-ddns', '-t'],
  'kea-ctrl-agent': ['kea-ctrl-agent', '-t'],
} as const;

export type Server = keyof typeof checkers;

/** A server's main configuration file. */
export interface ServerFile {
  readonly server: Server;
  readonly path: string;
}

export interface Rejection {
  /** The file with the error; the main file if the checker names none. */
  readonly file: string;
  readonly line: number | undefined;
  /** The checker's own words, without secrets. They include the file and the line. */
  readonly cause: string;
}

/** `unknown`: the checker is not installed, did not finish, or was not allowed to read the files. */
export type Verdict = 'accepted' | 'unknown' | Rejection;

const checkLimitMs = 20_000;

/** Returns the main file and all that it includes. Throws as readConfigFiles. */
export function configurationFiles({ path }: ServerFile): ConfigFiles {
  return readConfigFiles(path);
}

/** Kea also rejects an interface that this node lacks; ISC dhcpd does not look at interfaces. */
export async function checkConfiguration({ server, path }: ServerFile, deadline: Deadline): Promise<Verdict> {
  const [program, ...args] = checkers[server];
  return verdictOf(await run(program, [...args, path], { deadline, timeoutMs: checkLimitMs }), path);
}

export function verdictOf(result: CommandResult, main: string): Verdict {
  if (result.code === 0) return 'accepted';
  // named-checkconf prints its warnings in the form of errors.
  const stdout = result.stdout.replace(/^.*' is (?:deprecated|obsolete).*$/gm, '');
  const output = `${result.stderr}\n${stdout}`;
  // AppArmor confines a checker like its server, but the checker runs as root, which does not own the files.
  if (result.code === undefined || /permission denied|Unable to open file/i.test(output)) return 'unknown';
  const [, file = main, line] = /(?:^|[ (])(\/[^:()\n]+?|^[\w.][^\s:]*)(?::| line )(\d+)[:.]/m.exec(output) ?? [];
  return { file, line: line === undefined ? undefined : Number(line), cause: failureCause({ ...result, stdout }) };
}
