import { mkdirSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { outputFileSync } from 'fs-extra';
import { run } from '../lab/host';
import { ensureCached, ensureImage, type ImageOptions } from '../lab/image';
import { mountOverlay, removeTree, unmountBelow } from '../lab/mounts';
import { profiles } from '../lab/profiles';
import { installCondaPackages } from './conda';
import { defaultServers, type ServerVersion } from './table';

// Another version of a database server is a layer over a profile's image. It is laid out and started as Debian's own packages are.

/** Raised whenever the steps below change, so that layers made by older steps are not used. */
const recipeVersion = 2;

/** Returns the layers that give the profile this server (`LabOptions.layers`): none, or one that is built on first use. */
export async function ensureServerLayers(server: ServerVersion, options: ImageOptions): Promise<string[]> {
  const { engine, version, profile, from } = server;
  if (from === undefined) return [];
  const image = await ensureImage(profiles[profile], options);
  const layer = `${image}-${engine}-${version}-${from}-${recipeVersion}`;
  const build = (upper: string) => withOverlay(image, upper, (root) => replaceServer(root, server));
  await ensureCached(layer, `${engine} ${version} of ${from}`, build, options);
  return [layer];
}

/** Runs a task on a root file system whose changes to the image go into the new directory `upper`. */
async function withOverlay(image: string, upper: string, task: (root: string) => Promise<void>): Promise<void> {
  // With this prefix, the next build removes what a killed one has left.
  const scratch = mkdtempSync(`${upper}-`);
  const root = join(scratch, 'root');
  const work = join(scratch, 'work');
  for (const directory of [upper, root, work]) mkdirSync(directory, { mode: 0o755 });
  try {
    await mountOverlay(root, { name: 'lab-layer', layers: [image], upper, work });
    await task(root);
  } finally {
    await unmountBelow(scratch);
    await removeTree(scratch);
  }
}

/** The packages' scripts look for running servers, so they must not see the host's processes. */
function runIn(root: string, ...command: string[]): Promise<string> {
  const environment = ['PATH=/usr/sbin:/usr/bin', 'DEBIAN_FRONTEND=noninteractive', 'TMPDIR=/tmp'];
  return run('unshare', ['--pid', '--fork', '--mount-proc', `--root=${root}`, 'env', ...environment, ...command]);
}

async function replaceServer(root: string, server: ServerVersion): Promise<void> {
  const noStarts = '/usr/sbin/policy-rc.d';
  outputFileSync(join(root, noStarts), '#!/bin/sh\nexit 101\n', { mode: 0o755 });
  if (server.engine === 'postgresql') await replacePostgresql(root, server);
  else await replaceMariadb(root, server);
  await requireVersion(root, server);
  await runIn(root, 'systemctl', '--quiet', 'disable', server.engine);
  await runIn(root, 'rm', noStarts);
}

async function requireVersion(root: string, { engine, version }: ServerVersion): Promise<void> {
  const programs =
    engine === 'postgresql' ? [`/usr/lib/postgresql/${version}/bin/postgres`, 'psql'] : ['mariadbd', 'mariadb'];
  for (const program of programs) {
    const answer = await runIn(root, program, '--version');
    if (!answer.includes(` ${version}.`)) throw new Error(`${program} is not of version ${version}: ${answer.trim()}`);
  }
}

async function replacePostgresql(root: string, { version, from }: ServerVersion): Promise<void> {
  const former = defaultServers.postgresql.version;
  await runIn(root, 'pg_dropcluster', former, 'main');
  await runIn(root, 'dpkg', '--purge', 'postgresql', `postgresql-${former}`, `postgresql-client-${former}`);
  const settings = [
    // The package would choose a port that is free on the host.
    'create_main_cluster = false',
    // The clients of conda-forge look in /tmp.
    "unix_socket_directories = '/var/run/postgresql, /tmp'",
  ];
  outputFileSync(join(root, '/etc/postgresql-common/createcluster.d/lab.conf'), `${settings.join('\n')}\n`);
  if (from === 'conda-forge') await installCondaPostgresql(root, version);
  else await installFromSuite(root, from, `postgresql-${version}`);
  await runIn(root, 'pg_createcluster', '--port=5432', version, 'main');
}

async function installCondaPostgresql(root: string, version: string): Promise<void> {
  const programs = `/usr/lib/postgresql/${version}`;
  // The package of version 10 does not bring its time zones.
  await installCondaPackages([`postgresql=${version}`, 'tzdata'], join(root, programs), programs);
  // pgsqlsetup asks dpkg for the version.
  await installEmptyPackage(root, `postgresql-${version}`);
}

async function installEmptyPackage(root: string, name: string): Promise<void> {
  const control = `Package: ${name}\nVersion: 1\nArchitecture: all\nMaintainer: lab\nDescription: placeholder\n`;
  outputFileSync(join(root, '/tmp/empty/DEBIAN/control'), control);
  await runIn(root, 'dpkg-deb', '--build', '/tmp/empty');
  await runIn(root, 'dpkg', '--install', '/tmp/empty.deb');
  await runIn(root, 'rm', '-r', '/tmp/empty', '/tmp/empty.deb');
}

async function replaceMariadb(root: string, { version, from }: ServerVersion): Promise<void> {
  await runIn(
    root,
    'dpkg',
    '--purge',
    'mariadb-server',
    'mariadb-server-core',
    'mariadb-client',
    'mariadb-client-core',
  );
  await runIn(root, 'rm', '-rf', '/var/lib/mysql');
  await installFromSuite(root, from, `mariadb-server-${version}`);
}

/** Installs a package of an older release of Debian, with those of its libraries that the image's release no longer has. */
async function installFromSuite(root: string, suite: string, name: string): Promise<void> {
  const sources = `/etc/apt/sources.list.d/${suite}.list`;
  outputFileSync(join(root, sources), `deb http://deb.debian.org/debian ${suite} main\n`);
  await runIn(root, 'apt-get', 'update');
  // The image's release may have a transitional package of the same name.
  await runIn(root, 'apt-get', 'install', '--yes', '--no-install-recommends', '--no-remove', `${name}/${suite}`);
  await runIn(root, 'apt-get', 'clean');
  await runIn(root, 'rm', '-r', sources, '/var/lib/apt/lists');
}
