import { readdirSync } from 'node:fs';

// Which test files exist, which target runs them, and in what order. A file is named like `cluster/failover`.

/** The directories of each phase. */
const phases: Readonly<Record<string, readonly string[]>> = {
  unit: ['unit'],
  lab: ['lab', 'packaging'],
  conformance: ['conformance', 'sweep'],
  cluster: ['cluster'],
};

/** The only file of `make test` that needs the lab. */
const smokeTest = 'cluster/smoke';

/** Unit tests that take too long for `make test`. `make test-ci` runs them. */
const slowUnitTests: readonly string[] = ['unit/agents/hosts-large'];

/** Files that need another distribution than Debian 12. A new machine takes minutes to build the image of each. */
export const otherDistributions: readonly string[] = [
  'lab/debian13',
  'conformance/cib-changes-debian13',
  'conformance/cluster-debian13',
  'conformance/contract-debian13',
  'conformance/harmless-commands-debian13',
  'conformance/takeover-debian13',
  'conformance/stopped-debian13',
  'cluster/after-maintenance-debian13',
  'cluster/life-debian13',
  'cluster/next-distribution',
  'cluster/records',
  'cluster/pcs-move',
  'lab/rhel9',
  'cluster/life-rhel9',
  'cluster/pgdg',
  'cluster/xcat-double/rhel9',
  'cluster/quick-start-el9',
  'cluster/quick-start-ubuntu24',
  'cluster/ubuntu-isc',
];

/** The files that only `make test-all` runs. */
export const extended: readonly string[] = [
  ...otherDistributions,
  // CI has no time for these.
  'cluster/images',
  'cluster/ordinary-day',
  'cluster/outcomes',
  'cluster/replacement',
  'cluster/takeover-needs',
  // Variations of what other files cover.
  'sweep/setup',
  'conformance/vip-addresses',
  'conformance/services-data',
  'conformance/services-faults',
  'conformance/db-mariadb',
  'conformance/stopped-debian12',
  'conformance/cib-changes-debian12',
  'conformance/blank-disks',
  'cluster/after-disk',
  'cluster/after-maintenance',
  'cluster/fencing-levels',
  'cluster/ipmi',
  'cluster/true-reports',
  'cluster/size',
  'cluster/older-data',
  'cluster/passive-node',
  'cluster/places',
  'cluster/planned-move',
  'cluster/extra-vips',
  'cluster/own-services',
  'cluster/drill',
  'cluster/third-member',
  'cluster/drill-failures',
  'cluster/consoles',
  'cluster/replacement-renamed',
  'cluster/life-sqlite',
  'cluster/life-mariadb',
  'cluster/outcomes-all',
  'cluster/readiness-postgresql',
  'cluster/readiness-mariadb',
  ...['postgresql', 'mariadb', 'new-hosts', 'device', 'healthy', 'nodes'].map((name) => `cluster/restore-${name}`),
  ...['sqlite', 'postgresql', 'mariadb'].map((name) => `cluster/restore-tables-${name}`),
  ...['sqlite', 'postgresql', 'mariadb'].map((name) => `cluster/restore-selection-${name}`),
  ...['postgresql', 'mariadb'].map((name) => `cluster/restore-formats-${name}`),
  'cluster/boot-methods',
  'cluster/restore-loaders',
  'cluster/restore-tftp',
  'cluster/restore-move',
  'cluster/restore-lost-disk',
  // Further sites to adopt and remove, beside that of cluster/adoption.
  'cluster/after-fence',
  'cluster/database-files',
  'cluster/dhcp',
  'cluster/kea',
  'cluster/host-edits',
  'cluster/hosts-lines',
  'cluster/keep-address',
  'cluster/local-state',
  'cluster/nodes',
  'cluster/old-address',
  'cluster/production',
  'cluster/references',
  'cluster/refusals',
  'cluster/remove',
  'cluster/switching',
  'cluster/sync',
  'cluster/spare',
  // Rare changes to a pair. cluster/adoption adds and retires an address.
  'cluster/address-change',
  'cluster/changed-parameters',
  'cluster/deleted-resources',
  'cluster/after-repair',
  'cluster/netmask',
  'cluster/new-network',
  'cluster/set-up-again',
  'cluster/new-storage',
  'cluster/retire',
  // Further faults and maintenance on a pair, beside those of cluster/life-postgresql, cluster/comeback and the conformance tests.
  'cluster/busy-day',
  'cluster/busy-day-device',
  'cluster/busy-day-sqlite',
  ...['postgresql', 'mariadb'].map((name) => `cluster/database-faults-${name}`),
  'cluster/database-mistakes',
  'cluster/disk-holders',
  'cluster/early-commands',
  'cluster/forgotten-shell',
  'cluster/host-files-all',
  'cluster/host-files-symlink',
  'cluster/neighbours',
  'cluster/network',
  'cluster/node-logins',
  'cluster/outages',
  'cluster/packages',
  'cluster/shared-storage',
  'cluster/standby',
  ...['sqlite', 'postgresql', 'mariadb'].map((name) => `cluster/table-mistakes-${name}`),
  'cluster/week',
  'cluster/without-pacemaker',
  // The lab and the stand-in for xCAT themselves, except for the comparison with recordings of the real xCAT.
  'lab/lab',
  ...['daemon', 'faults', 'move', 'kea', 'mariadb', 'postgresql'].map((name) => `cluster/xcat-double/${name}`),
  // Upgrades other than that from the last release, and the installation with npm and Ansible.
  'cluster/upgrade/from-3e3a6b7',
  'cluster/upgrade/from-4ca9e03',
  'cluster/upgrade/from-e528c78',
  'cluster/upgrade/from-9aee62a7',
  'cluster/upgrade/from-776a1100',
  'cluster/upgrade/from-bed2fe81',
  'cluster/upgrade/from-6b39f865',
  'cluster/upgrade/from-a0e2fe9f',
  'cluster/upgrade/from-cb7f96ea',
  'cluster/upgrade/from-67f97c8f',
  'cluster/upgrade/from-2d6356f9',
  'cluster/upgrade/from-1ffc02ca',
  'cluster/upgrade/from-26465deb',
  'cluster/upgrade/between-hosts',
  'cluster/upgrade/device',
  'cluster/upgrade/disk-guard',
  'cluster/upgrade/habits',
  'cluster/upgrade/host-files',
  'cluster/revoked-access',
  'cluster/npm',
  'cluster/ansible',
];

/** These start first, after the unit tests, so that no long file runs alone at the end. */
const longestFirst: readonly string[] = [
  'cluster/busy-day',
  'cluster/outcomes-all',
  'cluster/failover',
  'cluster/one-host',
  'conformance/services',
  'conformance/services-data',
  'cluster/upgrade/from-b6a2b45e',
  'cluster/upgrade/from-26465deb',
  'cluster/upgrade/from-1ffc02ca',
  'cluster/upgrade/from-2d6356f9',
  'cluster/upgrade/from-67f97c8f',
  'cluster/upgrade/from-cb7f96ea',
  'cluster/upgrade/from-a0e2fe9f',
  'cluster/upgrade/from-6b39f865',
  'cluster/upgrade/from-bed2fe81',
  'cluster/upgrade/from-776a1100',
  'cluster/upgrade/from-9aee62a7',
  'cluster/upgrade/from-3e3a6b7',
  'cluster/upgrade/from-4ca9e03',
  'cluster/upgrade/from-e528c78',
  'sweep/setup',
  'cluster/quick-start-el9',
  'cluster/quick-start-ubuntu24',
  'cluster/ordinary-day',
  'cluster/outcomes',
  'cluster/comeback',
  'cluster/shared-storage',
  'cluster/life-mariadb',
  'cluster/life-rhel9',
  'cluster/life-debian13',
  'cluster/outages',
  'cluster/life-postgresql',
  'cluster/life-sqlite',
  'cluster/adoption',
  'cluster/retire',
  'cluster/address-change',
  'conformance/db-postgresql',
  'conformance/db-mariadb',
  'sweep/bounded',
  'conformance/storagefaults',
  'cluster/neighbours',
  'cluster/network',
  'cluster/week',
  'conformance/cluster-debian12',
  'conformance/cluster-debian13',
  'cluster/refusals',
  'cluster/tie',
  'packaging/packages',
  'cluster/readiness',
  'cluster/replacement',
  'cluster/takeover-needs',
  'cluster/restore',
  'conformance/takeover-debian12',
  'conformance/stopped-debian12',
  'conformance/harmless-commands-debian12',
  'conformance/shareddata',
  'conformance/contract',
  'conformance/vip',
];

/** These files run only when they are named, as `make test-kernel` and `make test-versions` do. */
function hasOwnTarget(file: string): boolean {
  return usesGuests(file) || file.startsWith('versions/');
}

export function usesGuests(file: string): boolean {
  return file.startsWith('kernel/');
}

export function needsSelinux(file: string): boolean {
  return file.startsWith('kernel/selinux-');
}

export function isUnit(file: string): boolean {
  return file.startsWith('unit/');
}

/** The test files below `root`. */
export function findFiles(root: string): string[] {
  const suffix = '.test.ts';
  return readdirSync(root, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith(suffix))
    .map((file) => file.slice(0, -suffix.length))
    .sort();
}

/**
 * The files to run, in order, and the extended files that were left out. Each of `names` is a phase, a directory, a file, or `ci` for the
 * files that `make test` does not run. No name means the files of `make test`, or with `all` every file without a target
 * of its own. Extended files run only with `all`, or when they are named. Throws for a name that matches nothing.
 */
export function selectFiles(
  existing: readonly string[],
  names: readonly string[],
  all: boolean,
): { files: string[]; leftOut: string[] } {
  const isQuick = (file: string) => (isUnit(file) && !slowUnitTests.includes(file)) || file === smokeTest;
  const ordinary = existing.filter((file) => !hasOwnTarget(file));
  const matching = (name: string) => {
    if (name === 'ci') return ordinary.filter((file) => !isQuick(file));
    const paths = phases[name] ?? [name];
    const found = existing.filter((file) => paths.some((path) => file === path || file.startsWith(`${path}/`)));
    if (found.length === 0) throw new Error(`"${name}" is no phase, directory or test file (such as cluster/tie)`);
    return found;
  };
  const chosen =
    names.length === 0 ? ordinary.filter((file) => all || isQuick(file)) : [...new Set(names.flatMap(matching))];
  const leftOut = all ? [] : chosen.filter((file) => extended.includes(file) && !names.includes(file));
  const rank = (file: string) => {
    if (file === smokeTest) return -2;
    if (isUnit(file)) return -1;
    return longestFirst.includes(file) ? longestFirst.indexOf(file) : longestFirst.length;
  };
  const files = chosen.filter((file) => !leftOut.includes(file)).sort((one, other) => rank(one) - rank(other));
  return { files, leftOut };
}
