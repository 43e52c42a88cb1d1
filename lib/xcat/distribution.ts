import { type OsRelease, osRelease } from '../host/os-release';

/** Distributions that have the same unit names and database paths. `unknown` is any that is not in the table below. */
export type DistributionFamily = 'debian' | 'redHat' | 'suse' | 'unknown';

/**
 * The possible names of a unit, without `.service`: one list, or one for each family. The first installed name is used. `unknown` lists
 * every name that xCAT itself looks for (docs/xcat.md, section 9).
 */
export type UnitNames = readonly string[] | Readonly<Record<DistributionFamily, readonly string[]>>;

/** Returns the possible names of a unit on a distribution, by default this node's. */
export function unitNames(names: UnitNames, { family, assumed }: Distribution = thisDistribution()): readonly string[] {
  if (!('debian' in names)) return names;
  return assumed ? names.unknown : names[family];
}

/** The name of a package on Debian and on distributions with RPM, and where Ubuntu or SUSE has another one. */
export interface PackageNames {
  readonly deb: string;
  readonly rpm: string;
  readonly ubuntu?: string;
  readonly suse?: string;
}

/** Returns the name of a package on a distribution, by default this node's. A string is the name everywhere. */
export function packageName(names: PackageNames | string, { id, family }: Distribution = thisDistribution()): string {
  if (typeof names === 'string') return names;
  const { deb, rpm, ubuntu = deb, suse = rpm } = names;
  if (family === 'debian') return id === 'ubuntu' ? ubuntu : deb;
  return family === 'suse' ? suse : rpm;
}

/** The two DHCP servers that xCAT supports, as site.dhcpbackend names them. */
export type DhcpBackend = 'isc' | 'kea';

/** The properties that differ between distributions. */
export interface Distribution {
  /** ID in os-release. */
  readonly id: string;
  /** For messages, such as `Debian 12`. */
  readonly name: string;
  /** Its family, or that of the distribution it is derived from. */
  readonly family: DistributionFamily;
  /** This release is not in the table, so units are looked up under all known names. */
  readonly assumed: boolean;
  /** The DHCP server that xCAT 2.18 or later uses if site.dhcpbackend is not set. */
  readonly dhcp: DhcpBackend;
}

/** A distribution, or several that are alike. */
interface DistributionEntry {
  /** ID in os-release, case-insensitive. */
  readonly ids: readonly string[];
  /** The VERSION_IDs that this entry is known to describe. Any other version counts as `assumed`. */
  readonly versions?: RegExp;
  readonly family: Exclude<DistributionFamily, 'unknown'>;
  /** The first release on which xCAT defaults to Kea. Without it, xCAT defaults to ISC dhcpd (docs/xcat.md, section 9). */
  readonly keaFrom?: number;
}

/** The distributions that xCAT runs on. Derivatives are treated like their parent. */
const table: readonly DistributionEntry[] = [
  { ids: ['debian'], versions: /^1[23]$/, family: 'debian' },
  { ids: ['ubuntu'], versions: /^2[246]\.04$/, family: 'debian', keaFrom: 22.04 },
  { ids: ['rhel', 'rocky', 'almalinux', 'centos'], versions: /^(8|9|10)(\.\d+)?$/, family: 'redHat', keaFrom: 10 },
  { ids: ['ol'], family: 'redHat', keaFrom: 10 },
  { ids: ['openeuler'], versions: /^2[024]\.03$/, family: 'redHat' },
  { ids: ['fedora'], family: 'redHat' },
  { ids: ['suse', 'sles', 'sle_hpc', 'opensuse-leap'], versions: /^15(\.\d+)?$/, family: 'suse' },
];

let here: Distribution | undefined;

/** The distribution of this node, looked up once. */
export function thisDistribution(): Distribution {
  here ??= parseDistribution(osRelease());
  return here;
}

/** Identifies a distribution from its os-release fields. */
export function parseDistribution({ id, like, version }: OsRelease): Distribution {
  const own = rowOf(id);
  const relative = [own, ...like.map(rowOf)].find((row) => row !== undefined);
  return {
    id,
    name: `${id}${version ? ` ${version}` : ''}`,
    family: relative?.family ?? 'unknown',
    assumed: !own?.versions?.test(version),
    dhcp: Number.parseFloat(version) >= (own?.keaFrom ?? Number.POSITIVE_INFINITY) ? 'kea' : 'isc',
  };
}

function rowOf(id: string): DistributionEntry | undefined {
  return table.find(({ ids }) => ids.some((one) => one.toLowerCase() === id.toLowerCase()));
}
