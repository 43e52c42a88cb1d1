import { spawnSync } from 'node:child_process';
import { lstatSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { oldestNode } from '../node-version';
import { type Component, embeddedComponents, type Runtime } from '../notices/components';
import { packageRelease } from './package-release';

export interface PackageMetadata {
  readonly version: string;
  /** What follows the version after a hyphen. */
  readonly release: string;
  readonly summary: string;
  readonly description: string;
  readonly license: string;
  /** The full text of the licence. */
  readonly licenseText: string;
  readonly components: readonly Component[];
  readonly changelog: string;
  /** The shell script that refuses a processor on which the self-contained executable cannot run. */
  readonly cpuCheck: string;
  /** The shell script that makes the shared disk writable, after a removal or a downgrade. */
  readonly diskGuardRemoval: string;
}

const description = `xcatha makes an xCAT management node highly available on two hosts: its virtual IP address and host name, data,
database, xcatd, DNS, DHCP and consoles. The package contains the Pacemaker resource agents, xcatha-setup, which prepares the hosts and
registers the resources, and xcatha-failover. Installing it starts no services, and upgrading it does not interrupt them.`;

/** The version in package.json. Throws if the changelog does not begin with it. */
export function packageVersion(top: string): string {
  const { version } = JSON.parse(readFileSync(join(top, 'package.json'), 'utf8')) as Record<string, string>;
  const latest = /^## (\d\S*)/m.exec(readFileSync(join(top, 'CHANGELOG.md'), 'utf8'))?.[1];
  if (!version || latest !== version)
    throw new Error(`package.json has version ${version}, CHANGELOG.md begins with ${latest}`);
  return version;
}

/** Reads the metadata from package.json and the documents. */
export function readPackageMetadata(top: string, runtime: Runtime): PackageMetadata {
  const read = (name: string) => readFileSync(join(top, name), 'utf8');
  const { description: summary, license } = JSON.parse(read('package.json')) as Record<string, string>;
  if (!summary || !license) throw new Error('package.json lacks description or license');
  const version = packageVersion(top);
  const changelog = read('CHANGELOG.md');
  const flowing = description.replace(/\s+/g, ' ');
  const cpuCheck = read('packaging/packages/check-cpu.sh');
  const diskGuardRemoval = read('packaging/packages/remove-disk-guard.sh');
  const release = packageRelease(top, (text) => process.stderr.write(`packages: warning: ${text}\n`));
  const licenseText = read('LICENSE');
  const components = embeddedComponents(top, runtime);
  return {
    version,
    release,
    summary,
    description: flowing,
    license,
    licenseText,
    components,
    changelog,
    cpuCheck,
    diskGuardRemoval,
  };
}

/** The licences that apply to the program: xcatha's own, then those of the software in it. */
export function programLicenses({ license, components }: PackageMetadata): string[] {
  return [...new Set([license, ...components.flatMap(({ licenses }) => licenses).sort()])];
}

/** A dependency, with the names of the packages that provide it. */
interface Dependency {
  readonly what: string;
  /** Undefined for an essential package, which every Debian has. */
  readonly deb?: string;
  /** With the names of Enterprise Linux and SUSE where they differ. */
  readonly rpm: string;
}

const needs: readonly Dependency[] = [
  { what: 'the cluster', deb: 'pacemaker', rpm: 'pacemaker' },
  { what: 'its messages', deb: 'corosync', rpm: 'corosync' },
  { what: 'crm_mon, cibadmin', deb: 'pacemaker-cli-utils', rpm: '(pacemaker-cli or pacemaker)' },
  { what: 'the directories of agents', deb: 'resource-agents | resource-agents-base', rpm: 'resource-agents' },
  { what: 'ip, ss', deb: 'iproute2', rpm: '(iproute or iproute2)' },
  { what: 'arping', deb: 'iputils-arping', rpm: 'iputils' },
  { what: 'ping', deb: 'iputils-ping', rpm: 'iputils' },
  { what: 'the copy of the data', deb: 'rsync', rpm: 'rsync' },
  { what: 'the backup of SQLite tables', deb: 'sqlite3', rpm: '(sqlite or sqlite3)' },
  { what: 'the rest of a backup', rpm: 'tar' },
  { what: "xCAT's certificates, the drill", deb: 'openssl', rpm: 'openssl' },
  { what: 'dig, nsupdate, named-checkzone', deb: 'bind9-dnsutils | dnsutils', rpm: 'bind-utils' },
  { what: 'find, xargs', rpm: 'findutils' },
  { what: 'reading past the page cache', rpm: '/usr/bin/perl' },
  { what: 'cmp', rpm: 'diffutils' },
  { what: 'zgrep', rpm: 'gzip' },
  { what: 'units', deb: 'systemd', rpm: 'systemd' },
  { what: 'mount, logger, runuser, unshare', deb: 'mount', rpm: 'util-linux' },
  { what: 'hostname', deb: 'hostname', rpm: 'hostname' },
];

/** The additional dependencies of each runtime. rpm detects the executable's shared libraries itself. */
const runtimeNeeds: Readonly<Record<Runtime, readonly Dependency[]>> = {
  bun: [{ what: 'the C library', deb: 'libc6', rpm: 'glibc' }],
  // Require nodejs(engine): Red Hat's nodejs package has an epoch, so any version of it would satisfy `nodejs >= 26`.
  node: [
    {
      what: 'Node',
      deb: `nodejs (>= ${oldestNode})`,
      rpm: `(nodejs(engine) >= ${oldestNode} or nodejs${oldestNode})`,
    },
  ],
};

/** The names for `Depends:` or `Requires:`, each once. */
export function dependencies(runtime: Runtime, kind: 'deb' | 'rpm'): string[] {
  return [...new Set([...needs, ...runtimeNeeds[runtime]].flatMap((need) => need[kind] ?? []))];
}

/** Optional packages, for `Recommends:`. */
export const recommended: Readonly<Record<'deb' | 'rpm', string>> = {
  deb: 'crmsh | pcs, nftables',
  rpm: '(pcs or crmsh), nftables',
};

/**
 * The shell code that refuses to remove the package from a node that is set up. Without the agents the cluster could not stop the
 * resources, and would fence the node.
 */
export const removalGuard = `  if [ -e /var/lib/xcatha/set.json ]; then
    echo "xcatha: this node is set up: without the agents the cluster could not stop the management node and would fence it" >&2
    echo "xcatha: run xcatha-setup remove first (or, if this node is no longer in a cluster, move /var/lib/xcatha/set.json away)" >&2
    exit 1
  fi`;

/** Returns the sorted relative paths of everything below a directory. */
export function allBelow(top: string): string[] {
  return readdirSync(top, { recursive: true, encoding: 'utf8' }).sort();
}

/** Like allBelow, without directories. Throws if there are none, as with a Node that ignores `recursive`. */
export function filesBelow(top: string): string[] {
  const files = allBelow(top).filter((name) => !lstatSync(join(top, name)).isDirectory());
  if (files.length === 0) throw new Error(`Node ${process.versions.node} finds no files below ${top}`);
  return files;
}

/** Compresses reproducibly: the output has no timestamp. */
export function gzipped(text: string | Buffer): Buffer {
  return gzipSync(text, { level: 9 });
}

/** Runs a system tool and returns its output. The error has the tool's last lines of stderr, or names the package to install. */
export function runSystemTool(program: string, args: readonly string[], packageName: string): string {
  const result = spawnSync(program, args, { encoding: 'utf8' });
  if (result.error) throw new Error(`${program} is needed (package ${packageName}): ${result.error.message}`);
  if (result.status === 0) return result.stdout;
  throw new Error(`${program} failed: ${result.stderr.trim().split('\n').slice(-5).join('; ')}`);
}
