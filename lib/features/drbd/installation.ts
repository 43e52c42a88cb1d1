import { existsSync } from 'node:fs';
import { failureText, isInstalled, requireOutput, run } from '../../host/programs/run';
import { fenceHandlers, noUsageCountEnv } from '../../host/storage/drbd-configuration';
import { drbdPackages } from '../../inspection/rules/drbd-packages';
import { filesystemAgentPackage } from '../../inspection/rules/mounts';
import { packageName } from '../../xcat/distribution';

// Inspects this node's DRBD software and existing resources before the set-up.

const agents = '/usr/lib/ocf/resource.d';

/** The programs that are not installed, each with its package. */
export function missingPrograms(major: number, fstype: string): { readonly program: string; readonly from: string }[] {
  const forPacemaker = [`${agents}/linbit/drbd`, ...fenceHandlers(major)];
  const { utilities } = drbdPackages();
  const needed = [
    { program: 'drbdadm', from: utilities },
    ...forPacemaker.map((program) => ({ program, from: `${utilities} or drbd-pacemaker` })),
    { program: `${agents}/heartbeat/Filesystem`, from: packageName(filesystemAgentPackage) },
    { program: `mkfs.${fstype}`, from: fstype === 'xfs' ? 'xfsprogs' : 'e2fsprogs' },
    { program: 'wipefs', from: 'util-linux' },
  ];
  return needed.filter(({ program }) => !isInstalled(program));
}

/** A resource in this node's configuration, up or not. */
export interface ConfiguredResource {
  readonly name: string;
  /** It is configured for other hosts only. One of them may be the other node. */
  readonly isElsewhere: boolean;
  /** The devices of its data and meta-data on this node. */
  readonly disks: readonly string[];
  /** The minor numbers of its DRBD devices, on all of its hosts. */
  readonly minors: readonly number[];
  /** Its ports, on all of its hosts. */
  readonly ports: readonly number[];
}

/** @throws Error where drbdadm cannot read its configuration, or does not answer. */
export async function configuredResources(): Promise<ConfiguredResource[]> {
  if (!existsSync('/etc/drbd.conf'))
    throw new Error(`there is no /etc/drbd.conf: reinstall ${drbdPackages().utilities}`);
  // Without --dry-run, drbdadm prints nothing if any resource has an address that is not up at the moment.
  const dump = await run('drbdadm', ['--dry-run', 'dump'], { env: noUsageCountEnv });
  if (/no resources defined/.test(dump.stderr)) return [];
  if (dump.code !== 0) throw new Error(`DRBD's configuration has an error: ${failureText(dump)}`);
  requireOutput(dump);
  const resources: ConfiguredResource[] = [];
  for (const text of dump.stdout.split(/^(?=# resource )/m)) {
    const [, name, placement] = /^# resource "?(.+?)"? on \S+: (.*)/.exec(text) ?? [];
    if (name === undefined) continue;
    const numbers = (pattern: RegExp): number[] => [
      ...new Set([...text.matchAll(pattern)].map(([, number]) => Number(number))),
    ];
    // The disk of a stacked resource is another DRBD device.
    const mayHaveDisks = placement === 'not ignored, not stacked';
    resources.push({
      name,
      isElsewhere: placement?.startsWith('ignored') ?? false,
      disks: mayHaveDisks ? await localDisks(name, numbers(/^\s*volume (\d+) \{/gm)) : [],
      minors: numbers(/\bminor\s+(\d+);/g),
      ports: numbers(/\b(?:(?:ipv[46]|ssocks|sdp) \S+:|port )(\d+)/g),
    });
  }
  return resources;
}

/** drbdadm's exit code for a command that the configuration of a resource does not allow, as for a diskless volume. */
const notConfigured = 10;

/** Asks for each volume separately, because drbdadm stops at the first one that is diskless on this node. */
async function localDisks(resource: string, volumes: readonly number[]): Promise<string[]> {
  const disks = new Set<string>();
  for (const volume of volumes.length > 0 ? volumes.map((number) => `${resource}/${number}`) : [resource]) {
    for (const command of ['sh-ll-dev', 'sh-md-dev']) {
      const result = requireOutput(await run('drbdadm', [command, volume]));
      if (result.code !== 0 && result.code !== notConfigured) throw new Error(failureText(result));
      if (result.stdout.startsWith('/')) disks.add(result.stdout);
    }
  }
  return [...disks];
}
