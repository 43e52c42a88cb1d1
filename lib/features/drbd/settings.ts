import { runOk } from '../../host/programs/run';
import type { Deadline } from '../../ocf/deadline';

/** The values of each option of a resource, from whichever section. DRBD 9 may have one for each connection. */
export type DrbdOptions = Readonly<Record<string, readonly string[] | undefined>>;

/** What this node's configuration sets for a resource. @throws Failure as runOk. */
export async function drbdOptions(
  resource: string,
  configFile: string | undefined,
  deadline: Deadline,
): Promise<DrbdOptions> {
  // Only with --dry-run does the dump include what the resource inherits from the common section.
  const args = ['--dry-run', ...(configFile === undefined ? [] : ['--config-file', configFile]), 'dump', resource];
  return parseDrbdOptions((await runOk('drbdadm', args, { deadline, timeoutMs: 15_000 })).stdout);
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
