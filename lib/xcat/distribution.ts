import { type OsRelease, osRelease } from '../host/os-release';

/** Distributions that name their units alike, and keep databases in the same places; `unknown`: nobody has described it. */
export type DistributionFamily = 'debian' | 'redHat' | 'suse' | 'unknown';

/**
 * What a unit is called, without `.service`: the same everywhere, or by distribution. The first that is installed is the one.
 * `unknown` has every name that xCAT itself looks for, in its order (docs/xcat.md, section 9).
 */
export type UnitNames = readonly string[] | Readonly<Record<DistributionFamily, readonly string[]>>;

/** What a unit is called on a distribution, this node's unless given. */
export function unitNames(names: UnitNames, { family, assumed }: Distribution = thisDistribution()): readonly string[] {
  return 'debian' in names ? names[assumed ? 'unknown' : family] : names;
}

/** The two DHCP servers that xCAT can work with, by its own names for them. */
export type DhcpBackend = 'isc' | 'kea';

/** All that differs between distributions for us. */
export interface Distribution {
  /** For messages, such as `Debian 12`. */
  readonly name: string;
  /** Its family, or that of a distribution that it is made from. */
  readonly family: DistributionFamily;
  /** Not in the table: units are looked for under all names. */
  readonly assumed: boolean;
  /** The DHCP server that xCAT takes where site.dhcpbackend does not say. */
  readonly dhcp: DhcpBackend;
}

/** A distribution, or several that are alike. */
interface DistributionEntry {
  /** ID in os-release, in any capitals. */
  readonly ids: readonly string[];
  /** The VERSION_IDs that are known to be as described; of others, and where there is none, that is assumed. */
  readonly versions?: RegExp;
  readonly family: Exclude<DistributionFamily, 'unknown'>;
  /** The first release on which xCAT takes Kea for DHCP; none: it takes ISC dhcpd (docs/xcat.md, section 9). */
  readonly keaFrom?: number;
}

/** The distributions that xCAT is run on. Those that are made from one of them are taken to be like it. */
const table: readonly DistributionEntry[] = [
  { ids: ['debian'], versions: /^1[23]$/, family: 'debian' },
  { ids: ['ubuntu'], versions: /^2[24]\.04$/, family: 'debian', keaFrom: 22.04 },
  { ids: ['rhel', 'rocky', 'almalinux', 'centos'], versions: /^(8|9|10)(\.\d+)?$/, family: 'redHat', keaFrom: 10 },
  { ids: ['ol'], family: 'redHat', keaFrom: 10 },
  { ids: ['fedora'], family: 'redHat' },
  { ids: ['suse', 'sles', 'sle_hpc', 'opensuse-leap'], versions: /^15(\.\d+)?$/, family: 'suse' },
];

let here: Distribution | undefined;

/** The distribution of this node, looked up once. */
export function thisDistribution(): Distribution {
  here ??= distributionOf(osRelease());
  return here;
}

/** The distribution that an os-release means. */
export function distributionOf({ id, like, version }: OsRelease): Distribution {
  const own = rowOf(id);
  const relative = [own, ...like.map(rowOf)].find((row) => row !== undefined);
  return {
    name: `${id}${version ? ` ${version}` : ''}`,
    family: relative?.family ?? 'unknown',
    assumed: !own?.versions?.test(version),
    dhcp: Number.parseFloat(version) >= (own?.keaFrom ?? Number.POSITIVE_INFINITY) ? 'kea' : 'isc',
  };
}

function rowOf(id: string): DistributionEntry | undefined {
  return table.find(({ ids }) => ids.some((one) => one.toLowerCase() === id.toLowerCase()));
}
