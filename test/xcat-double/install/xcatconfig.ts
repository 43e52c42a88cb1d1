import { appendFileSync, existsSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { commands } from '../commands/registry';
import { openDatabase } from '../database/database';
import { Output, printAnswer } from '../protocol/output';
import { systemctl } from '../services/service';
import { unitOf } from '../services/unit-names';
import { domainName, localAddresses, resolve, shortHostname } from '../system/addresses';
import { run } from '../system/run';
import { makeCredentials } from './credentials';
import { fillFirstTables, type InstallationFacts, migrateTables } from './first-tables';
import { makeHostKeys, makeRootKey } from './ssh-keys';

const APACHE_DIRECTORIES = ['/etc/apache2/conf-enabled', '/etc/httpd/conf.d'];
/** The postscript that runs the others, and those that a new postscripts table names. */
const POSTSCRIPTS = ['xcatdsklspost', 'syslog', 'remoteshell', 'syncfiles', 'otherpkgs', 'servicenode'];

const usage = `xCAT double: stands in for xCAT in tests.
Usage: xcatconfig -i   first configuration of this management node
       xcatconfig -u   what an update of the packages does: what is missing is made, tables migrated, xcatd restarted
       xcatconfig -c   a new authority and new certificates, xcatd restarted`;

/** `xcatconfig -i | -u | -c`. Returns the exit code. */
export async function configure([option = '']: readonly string[]): Promise<number> {
  if (option === '-i') return install();
  if (option === '-u') return update();
  if (option === '-c') return renewCredentials();
  console.log(usage);
  return option === '-h' ? 0 : 1;
}

/**
 * Makes this node a management node by the name and the address it has right now. It leaves everything enabled at boot and
 * running, as the real one does.
 */
async function install(): Promise<number> {
  const hostname = shortHostname();
  const master = await resolve(hostname);
  if (master === undefined) {
    console.error(`Error: the host name ${hostname} does not resolve to an address of this node.`);
    return 1;
  }
  await makeFiles();
  await makeCredentials(false);
  await makeTables({ hostname, master, domain: await domainName(), forwarders: forwarders() });
  await startServices();
  console.log(`xCAT is now running, it is recommended to tabedit networks
and set a dynamic ip address range on any networks where nodes
are to be discovered. Then, run makedhcp -n to create a new DHCP
configuration file, and restart the selected DHCP service.`);
  return 0;
}

/** Starts xcatd even if it was stopped, and does not change whether it starts at boot. */
async function update(): Promise<number> {
  await makeCredentials(false);
  // The lab empties the file on nodes that cannot run an NFS server.
  if (readExports() !== '' && addExports()) {
    for (const verb of ['restart', 'enable']) await systemctl(verb, unitOf('nfs'));
    await run('exportfs', ['-a']);
  }
  const database = openDatabase();
  // The real one, too, goes on without its database.
  await migrateTables(database)
    .catch((error: Error) => console.error(`Could not update the policy table: ${error.message}`))
    .finally(() => database.close());
  await systemctl('restart', 'xcatd');
  return 0;
}

/**
 * `upgrade-xcat-double`: what happens on a node when the packages of xCAT are upgraded, or installed once more in the same
 * version. xcatd and the web server run afterwards, on a passive node too. Returns the exit code.
 */
export async function upgradePackages(): Promise<number> {
  // dpkg keeps this file open while the packages' scripts run.
  openSync('/var/lib/dpkg/lock', 'a');
  await update();
  await systemctl('restart', unitOf('http'));
  return 0;
}

/** The policy table trusts the name in the new certificate, by whatever database the paths lead to. */
async function renewCredentials(): Promise<number> {
  await makeCredentials(true);
  const database = openDatabase();
  await database
    .put('policy', { priority: '1.2' }, { name: shortHostname(), rule: 'trusted' })
    .finally(() => database.close());
  await systemctl('restart', 'xcatd');
  return 0;
}

async function makeFiles(): Promise<void> {
  // xCAT's postscripts are five directories deep, which makes a difference to find.
  const postscripts = '/install/postscripts/tool/source/x64/release';
  for (const directory of ['/etc/xcat', postscripts, '/tftpboot', '/var/log/consoles', '/var/log/xcat']) {
    mkdirSync(directory, { recursive: true, mode: 0o755 });
  }
  for (const script of POSTSCRIPTS.map((name) => `/install/postscripts/${name}`))
    if (!existsSync(script)) writeFileSync(script, '#!/bin/sh\n', { mode: 0o755 });
  for (const directory of APACHE_DIRECTORIES.filter((path) => existsSync(path)))
    writeFileSync(`${directory}/xcat.conf`, servedDirectories());
  await makeHostKeys();
  await makeRootKey();
  addExports();
}

function readExports(): string {
  return existsSync('/etc/exports') ? readFileSync('/etc/exports', 'utf8') : '';
}

/** A line that is commented out does not count. Returns whether any was added. */
function addExports(): boolean {
  const missing = ['/tftpboot', '/install'].filter((path) => !new RegExp(`^${path} `, 'm').test(readExports()));
  for (const directory of missing) {
    try {
      appendFileSync('/etc/exports', `${directory} *(rw,no_root_squash,sync,no_subtree_check,insecure)\n`);
    } catch {
      console.error('Could not write /etc/exports');
      return false;
    }
    console.log(`Added ${directory} to the /etc/exports file.`);
  }
  return missing.length > 0;
}

function servedDirectories(): string {
  const serve = (path: string) => `Alias ${path} ${path}\n<Directory ${path}>\n  Require all granted\n</Directory>\n`;
  return ['/install', '/tftpboot'].map(serve).join('');
}

async function makeTables(facts: InstallationFacts): Promise<void> {
  const database = openDatabase();
  try {
    await database.holdAll();
    await fillFirstTables(database, facts);
    const output = new Output((answer) => printAnswer(answer));
    await commands.makenetworks?.({ args: [], input: undefined, database, output, bypass: true });
  } finally {
    database.close();
  }
}

/** DHCP alone stays as it is: the real xcatconfig stops it, and its start at boot is left to makedhcp. */
async function startServices(): Promise<void> {
  await systemctl('stop', unitOf('dhcp'));
  await systemctl('enable', unitOf('nfs'));
  await systemctl('enable', unitOf('named'));
  await systemctl('restart', 'xcatd');
  await systemctl('restart', unitOf('http'));
  await systemctl('enable', unitOf('http'));
}

/** The name servers this node uses today, other than its own addresses. The stub of systemd-resolved, 127.0.0.53, is none of these. */
function forwarders(): string[] {
  const lines = existsSync('/etc/resolv.conf') ? readFileSync('/etc/resolv.conf', 'utf8') : '';
  return [...lines.matchAll(/^\s*nameserver\s+([\d.]+)/gm)]
    .map((match) => match[1] ?? '')
    .filter((one) => one !== '127.0.0.1' && !localAddresses().some(({ address }) => address === one));
}
