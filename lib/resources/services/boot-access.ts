import { join } from 'node:path';
import { readLocalFile } from '../../host/files/local-file';
import { parentDirs } from '../../host/files/paths';
import { procText } from '../../host/programs/processes';
import { shellWord } from '../../host/programs/shell-word';
import { unitProcesses } from '../../host/programs/unit-processes';
import { readMounts, resolveMount, resolveSymlinks } from '../../host/storage/mounts';
import { sharedStorage, storageTimeoutMs } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { errorText, type Problem, repairCommandPrefix } from '../../ocf/failure';
import { isChangedByMasking } from '../../ocf/secrets';
import type { SiteTable } from '../../xcat/client';
import { servedDirectories } from '../../xcat/directories';
import { configurationDirectory } from '../../xcat/layout';
import type { ServiceInstance } from './selection';

// The kernel is asked, as the server's user. A 403 proves nothing: xCAT forbids listings, and a site may admit only its compute nodes.

/** What every site's nodes fetch. Other places may be private or unused. */
const inTftp = ['.', 'xcat'];
const inInstall = ['.', 'postscripts', 'postscripts/xcatdsklspost'];

/** The numeric ids with which a server reads files. */
interface Credentials {
  readonly uid: string;
  readonly gid: string;
  /** The supplementary groups. */
  readonly groups: readonly string[];
}

/** Tells the errors of the following script from those of its command. */
const cannot = 'cannot ';

/** Runs a command with other ids. setpriv would ask the name service even about numbers, and so hang while an LDAP server does. */
const switchUser = `
  my ($uid, $gid, $groups, @command) = @ARGV;
  ($(, $)) = ($gid, "$gid $gid $groups");
  ($<, $>) = ($uid, $uid);
  die "${cannot}change to UID $uid and GID $gid" unless $> == $uid && $) == $gid;
  exec @command or die "${cannot}run $command[0]: $!";`;

/**
 * Names the paths that the web or TFTP server may not read. It touches no file system but the shared storage, which would be blamed for a
 * child that hangs. Never throws: if it cannot tell, the problem is `service-unchecked`.
 */
export async function unreadableFiles(service: ServiceInstance, site: SiteTable, deadline: Deadline) {
  const { name } = service;
  const server = credentialsOf(service, site);
  if (!server) return undefined;
  const { install, tftp } = servedDirectories(site);
  const mounts = readMounts();
  const shared = resolveMount(mounts, configurationDirectory)?.device;
  const sharedIn = (directory: string, paths: readonly string[]) =>
    paths
      .map((path) => resolveSymlinks(mounts, join(directory, path)))
      .filter((path) => resolveMount(mounts, path)?.device === shared);
  const served = sharedIn(tftp, inTftp);
  if (name === 'http') served.unshift(...sharedIn(install, inInstall));
  if (served.length === 0) return undefined;
  if (deadline.remaining() < storageTimeoutMs) return unchecked(name, 'no time was left');
  const paths = new Set(served.flatMap((path) => [...parentDirs(path), path]));
  const asUser = ['/usr/bin/perl', '-e', switchUser, '--', server.uid, server.gid, server.groups.join(' ')];
  // A link may lead to another file system. It comes before the paths below it, and ends the search.
  const untilLink = ['-maxdepth', '0', '-type', 'l', '-quit', '-o'];
  const isClosed = ['(', '-type', 'd', '!', '-executable', '-o', '-type', 'f', '!', '-readable', ')', '-print'];
  const words = [...asUser, 'find', ...paths, ...untilLink, ...isClosed];
  const found = await sharedStorage(configurationDirectory, deadline).run(words).catch(errorText);
  if (typeof found === 'string') return unchecked(name, found);
  // The exit code does not tell, because find also fails for a path that does not exist.
  if (found.stderr.startsWith(cannot)) return unchecked(name, found.stderr.trim());
  // in.tftpd enters its directory as root.
  const aboveRoot = name === 'tftp' ? parentDirs(resolveSymlinks(mounts, tftp)) : [];
  const closed = (found.stdout.match(/.+/g) ?? []).filter((path) => !aboveRoot.includes(path));
  const command = `chmod a+rX ${closed.map(shellWord).join(' ')}`;
  const repair = isChangedByMasking(command) ? '' : `${repairCommandPrefix}${command}`;
  const message = `${name} may not read ${closed.join(', ')}, so nodes cannot boot${repair}`;
  return closed.length > 0 ? ({ id: 'files-unreadable', message } satisfies Problem) : undefined;
}

function unchecked(name: string, cause: string): Problem {
  return { id: 'service-unchecked', message: `could not test whether ${name} may read the boot files: ${cause}` };
}

function credentialsOf(service: ServiceInstance, site: SiteTable): Credentials | undefined {
  if (service.name === 'http') return workerCredentials(service);
  return service.name === 'tftp' ? tftpCredentials(site) : undefined;
}

/** The ids of a process that has given up root's. */
function workerCredentials({ units }: ServiceInstance): Credentials | undefined {
  const statuses = units.flatMap(unitProcesses).map((pid) => procText(`${pid}/status`));
  for (const status of statuses) {
    const [, uid, gid] = /^Uid:\s+([1-9]\d*).*\nGid:\s+(\d+)/m.exec(status) ?? [];
    if (uid && gid) return { uid, gid, groups: /^Groups:.*/m.exec(status)?.[0].match(/\d+/g) ?? [] };
  }
  return undefined;
}

/** The ids that in.tftpd takes for each request, as far as the local files have them. */
function tftpCredentials({ tftpFlags = '' }: SiteTable): Credentials | undefined {
  const user = /(?:^|\s)(?:--user=?|-[46clpsv]*u)\s*["']?([\w.-]+)/.exec(tftpFlags)?.[1] ?? 'nobody';
  const [, , uid, gid] = accountEntries('/etc/passwd').find(([name]) => name === user) ?? [];
  if (!uid || !gid) return undefined;
  const memberships = accountEntries('/etc/group').filter(([, , , members = '']) => members.split(',').includes(user));
  return { uid, gid, groups: memberships.map(([, , id = '']) => id) };
}

/** The fields of each line of /etc/passwd or /etc/group. */
function accountEntries(file: string): string[][] {
  return (readLocalFile(file)?.match(/^[^#\n].*/gm) ?? []).map((line) => line.split(':'));
}
