import { join } from 'node:path';
import { readLocalFile } from '../host/files/local-file';
import { parentsOf } from '../host/files/paths';
import { procText } from '../host/programs/processes';
import { unitProcesses } from '../host/programs/unit-processes';
import { sharedStorage } from '../host/storage/storage';
import type { Deadline } from '../ocf/deadline';
import type { Problem } from '../ocf/failure';
import type { SiteTable } from '../xcat/client';
import { configurationDirectory } from '../xcat/layout';
import type { ServiceInstance } from './selection';

// The kernel is asked, as the server's user. A 403 proves nothing: xCAT forbids listings, and a site may admit only its compute nodes.

/** What nodes fetch, where it exists. Other places may be private. */
const inTftp = ['.', 'boot', 'pxelinux.0', 'pxelinux.cfg', 'xcat/xnba/nodes', 'xcat/xnba.efi', 'xcat/xnba.kpxe'];
const inInstall = ['.', 'autoinst', 'netboot', 'postscripts', 'postscripts/xcatdsklspost'];

/** Names the paths that the web or TFTP server may not read. Never throws: xcat-shareddata reports storage that does not answer. */
export async function unreadableFiles(service: ServiceInstance, site: SiteTable, deadline: Deadline) {
  const { name } = service;
  const [, user, group] = (name === 'http' ? workerOf(service) : name === 'tftp' && tftpAccount(site)) || [];
  if (user === undefined) return undefined;
  const { tftpDirectory = '/tftpboot', installDirectory = '/install' } = site;
  const served = inTftp.map((path) => join(tftpDirectory, path));
  if (name === 'http') served.unshift(...inInstall.map((path) => join(installDirectory, path)));
  const storage = sharedStorage(configurationDirectory, deadline);
  const linesOf = async (...words: string[]): Promise<string[]> =>
    (await storage.run(words).catch(() => undefined))?.stdout.match(/.+/g) ?? [];
  const real = await linesOf('realpath', '-e', '--', ...served);
  if (real.length === 0) return undefined;
  // in.tftpd enters its directory as root.
  const parents = real.flatMap(parentsOf).filter((path) => name === 'http' || path.startsWith(`${real[0]}/`));
  const asUser = ['setpriv', `--reuid=${user}`, `--regid=${group}`, '--init-groups', '--'];
  const isClosed = ['-maxdepth', '0', '-type', 'd', '!', '-executable', '-o', '-type', 'f', '!', '-readable'];
  const closed = await linesOf(...asUser, 'find', ...new Set([...parents, ...real]), ...isClosed);
  const message = `${name} may not read ${closed.join(', ')}, so nodes cannot boot: allow it with chmod a+rX`;
  return closed.length > 0 ? ({ id: 'files-unreadable', message } satisfies Problem) : undefined;
}

/** Matches the UID and GID of a process that has given up root's. */
function workerOf({ units }: ServiceInstance): RegExpExecArray | null {
  const statuses = units.flatMap(unitProcesses).map((pid) => procText(`${pid}/status`));
  return /^Uid:\s+([1-9]\d*).*\nGid:\s+(\d+)/m.exec(statuses.join('\n'));
}

/** Matches the UID and GID that in.tftpd takes for each request. */
function tftpAccount({ tftpFlags = '' }: SiteTable): RegExpExecArray | null {
  const user = /(?:^|\s)(?:--user=?|-[46clpsv]*u)\s*["']?([\w.-]+)/.exec(tftpFlags)?.[1] ?? 'nobody';
  return new RegExp(`^${user}:[^:]*:(\\d+):(\\d+):`, 'm').exec(readLocalFile('/etc/passwd') ?? '');
}
