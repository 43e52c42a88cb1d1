import { hostname } from 'node:os';
import type { Deadline } from '../../ocf/deadline';
import { readLocalFile } from '../files/local-file';
import { isInstalled, runForOutput } from '../programs/run';
import { moduleVersion } from './drbd';

// How a DRBD resource is configured on this node.

/** The values of each option of a resource, from whichever section. DRBD 9 may have one for each connection. */
export type DrbdOptions = Readonly<Record<string, readonly string[] | undefined>>;

export interface DrbdConfiguration {
  readonly options: DrbdOptions;
  /** The programs of the fence and unfence handlers that are not installed. */
  readonly missingHandlers: readonly string[];
  /** Undefined unless the fence-peer handler is one of LINBIT's for Pacemaker, and is installed. */
  readonly crmHandler: CrmHandler | undefined;
  /** The release of the module, loaded or not. Undefined where the kernel has none. */
  readonly version: string | undefined;
  readonly hostname: string;
}

/** How crm-fence-peer.sh or crm-fence-peer.9.sh behaves, by its text and its arguments. Distributions backport fixes to them. */
export interface CrmHandler {
  readonly program: string;
  /** It fails in a partition without quorum. */
  readonly needsQuorum: boolean;
  /** It understands node states that are time stamps, as Pacemaker writes them since 2.1.7. */
  readonly readsTimeStamps: boolean;
  /** It can ask the crmadmin of Pacemaker 2.1 and later whether the other node is alive. */
  readonly knowsNewCrmadmin: boolean;
  /** How long it waits to learn the state of the other node. */
  readonly waitSeconds: number;
  /** The resource that it bans. Undefined: it looks for a clone of the DRBD resource. */
  readonly target: string | undefined;
  /** It tells the nodes apart by an attribute, not by the host name. */
  readonly usesAttribute: boolean;
}

/** The scripts by which DRBD bans an outdated node in Pacemaker, and lifts the ban. `major`: the kernel module's version. */
export function fenceHandlers(major: number): readonly [fence: string, unfence: string] {
  const suffix = major >= 9 ? '.9.sh' : '.sh';
  return [`/usr/lib/drbd/crm-fence-peer${suffix}`, `/usr/lib/drbd/crm-unfence-peer${suffix}`];
}

/** With `usage-count yes`, even `drbdadm dump` reports a new host to LINBIT, unless this variable says that init has started it. */
export const noUsageCountEnv = { INIT_VERSION: 'xcatha' };

/** @throws Failure as runOk. */
export async function drbdConfiguration(
  resource: string,
  configFile: string | undefined,
  deadline: Deadline,
): Promise<DrbdConfiguration> {
  // Only with --dry-run does the dump include what the resource inherits from the common section.
  const args = ['--dry-run', ...(configFile === undefined ? [] : ['--config-file', configFile]), 'dump', resource];
  const stdout = await runForOutput('drbdadm', args, { deadline, timeoutMs: 15_000, env: noUsageCountEnv });
  const options = parseDrbdOptions(stdout);
  const programs = ['fence-peer', 'unfence-peer', 'after-resync-target']
    .flatMap((handler) => options[handler] ?? [])
    .flatMap((command) => /^\/[^\s;]+/.exec(command) ?? []);
  return {
    options,
    missingHandlers: programs.filter((program) => !isInstalled(program)),
    crmHandler: readCrmHandler(options['fence-peer']?.[0] ?? ''),
    version: await moduleVersion(deadline),
    hostname: hostname(),
  };
}

/** An option without a value counts as `yes`. The shared secret is left out. */
export function parseDrbdOptions(dump: string): DrbdOptions {
  const options: Record<string, string[]> = {};
  for (const [, name = '', value = 'yes'] of dump.matchAll(
    /^[ \t]*([a-z][\w-]*)(?:[ \t]+"?(.+?)"?)?[ \t]*;[ \t]*(?:#.*)?$/gm,
  )) {
    if (name !== 'shared-secret') options[name] = [...(options[name] ?? []), value];
  }
  return options;
}

/** Whether DRBD needs the consent of the fence-peer handler before it writes without its peer. */
export function callsFenceHandler({ fencing = [] }: DrbdOptions): boolean {
  return fencing.some((policy) => policy !== 'dont-care');
}

/** `command` is the value of the option fence-peer. */
export function readCrmHandler(
  command: string,
  read: (path: string) => string | undefined = readLocalFile,
): CrmHandler | undefined {
  const [, program, words = ''] = /(\/\S*\/crm-fence-peer[^\s;]*)([^;]*)/.exec(command) ?? [];
  const code = program && read(program)?.replace(/^\s*#.*/gm, '');
  if (!program || code === undefined) return undefined;
  const argument = (short: string, long: string) =>
    new RegExp(`\\s(?:${short}\\s+|${long}[=\\s]\\s*)['"]?([^\\s'"]+)`).exec(words)?.[1];
  return {
    program,
    needsQuorum: /\bfail_if_no_quorum=true/.test(code),
    // The corrected handlers translate a time stamp back into the former word.
    readsTimeStamps: !/\$crmd\b/.test(code) || /\bcrmd=['"]?online/.test(code),
    knowsNewCrmadmin: knowsNewCrmadmin(code),
    waitSeconds: Number(argument('-t', '--timeout')) || 90,
    target: argument('-i', '--master-id'),
    usesAttribute: argument('-a', '--fencing-attribute') !== undefined,
  };
}

/** Since Pacemaker 2.1, crmadmin reads a timeout without a unit as seconds, not milliseconds, and answers ": ok" in place of "(ok)". */
function knowsNewCrmadmin(code: string): boolean {
  // The handlers multiply tenths of a second to get milliseconds.
  const omitsUnit = /\bcrmadmin\s+-t\s*"?\$\(\([^)]*\*[^)]*\)\)"?\s/.test(code);
  const expectsOldAnswer = code.includes('(ok)') && !code.includes(': ok');
  return !omitsUnit && !expectsOldAnswer;
}
