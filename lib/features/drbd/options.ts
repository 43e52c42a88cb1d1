import type { FileSystemRequest } from '../../cluster/configuration/storage';
import { usesMasterRole } from '../../cluster/state/storage';
import { ipProblem } from '../../host/network/ip-address';
import type { Options } from '../../options';
import { queryCib } from '../../pacemaker/access';
import { type Feature, valueProblems } from '../feature';
import { type DrbdRecord, parseDrbdAddress, readDrbdRecord } from './record';
import { drbdClone } from './resources';

/** A disk that DRBD replicates for the shared directory (--drbd). */
export const drbdFeature: Feature = {
  optionProblems: drbdProblems,
  /** A running cluster supplies the role names, and the values that a set-up with --drbd has recorded. */
  async generated(options) {
    if (options.drbd === undefined) return {};
    const cib = await queryCib().catch(() => undefined);
    const record = cib && readDrbdRecord(cib);
    return {
      filesystem: drbdFileSystem(record?.minor ?? 0, { ...record, ...options }),
      further: [drbdClone(cib !== undefined && usesMasterRole(cib))],
    };
  },
  resources: ({ options }, cib) => (options.drbd === undefined ? [] : [drbdClone(usesMasterRole(cib))]),
  optionsOfPair(_settings, { filesystem }, cib) {
    const record = cib && readDrbdRecord(cib);
    if (!record) return {};
    const drbd = record.device ?? filesystem?.device;
    return { ...(drbd !== undefined && { drbd }), drbdAddresses: record.hosts.map(({ node, ip }) => `${node}=${ip}`) };
  },
};

/** The file systems that the set-up can make. The first is the default. */
const drbdFileSystems = ['ext4', 'xfs'] as const;

/** Validates the DRBD options. Returns one message for each problem, naming the option. */
function drbdProblems({ drbd, drbdAddresses = [], fstype, device, after }: Options): string[] {
  if (drbd === undefined) return drbdAddresses.length > 0 ? ['--drbd-address requires --drbd'] : [];
  const problems: string[] = [];
  if (!/^\/[\w./:@+=,#-]+$/.test(drbd)) {
    problems.push(...valueProblems('drbd', drbd, 'must be the path of a blank block device, such as /dev/sdb'));
  }
  for (const [flag, text] of Object.entries({ '--device': device, '--after': after })) {
    if (text !== undefined) problems.push(`--drbd and ${flag} contradict each other: ${flag} is for existing storage`);
  }
  if (fstype !== undefined && !drbdFileSystems.some((type) => type === fstype)) {
    problems.push(`--fstype must be ${drbdFileSystems.join(' or ')} with --drbd`);
  }
  const given = drbdAddresses.map(parseDrbdAddress);
  given.forEach(({ node, ip }, index) => {
    const isRepeated = given.slice(0, index).some((other) => other.node === node || other.ip === ip);
    const problem = node === '' ? 'must be NODE=ADDRESS' : ipProblem(ip);
    const complaint = problem ?? (isRepeated ? 'repeats a node or an address' : undefined);
    problems.push(...valueProblems('drbd-address', drbdAddresses[index] ?? '', complaint));
  });
  return problems;
}

/** The file system on /dev/drbdMINOR. */
export function drbdFileSystem(
  minor: number,
  { fstype, mountOptions }: Partial<Pick<DrbdRecord, 'fstype' | 'mountOptions'>>,
): FileSystemRequest {
  const options = mountOptions === undefined ? {} : { options: mountOptions };
  return { device: `/dev/drbd${minor}`, type: fstype ?? drbdFileSystems[0], ...options };
}
