import { existsSync } from 'node:fs';
import { uptimeSeconds } from '../../host/clock';
import { pruneArguments } from '../../host/files/find';
import { listDir, readLocalFile } from '../../host/files/local-file';
import { isBelow, outermostPaths } from '../../host/files/paths';
import { withoutProbeTable } from '../../host/network/firewall-probe';
import { interfaceNames, linkState } from '../../host/network/interfaces';
import { localIps } from '../../host/network/local-ips';
import { listeningSockets } from '../../host/network/sockets';
import { packageDatabases } from '../../host/packages';
import { procText } from '../../host/programs/processes';
import { isInstalled, run } from '../../host/programs/run';
import type { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import { xcatRoot } from '../../xcat/layout';
import { loadCached, saveCached } from '../cache';
import { forwarding, mayHang } from './scan';
import { configuredScopePaths, type Scope } from './scope';

// Notices that a host has changed, at a fraction of the cost of a listing or a readiness test. What it misses, their periods cover.

/** A program or unit that is added, replaced or deleted changes its directory. */
const programDirectories = ['/usr/bin', '/usr/sbin', '/usr/lib/systemd/system'];
/** A look at the files pauses for this many times as long as it took. */
const pauseFactor = 100;
const lookMs = 10_000;
/** The times of files come from a coarse clock. */
const clockSlackMs = 20;

/** What the last look at the files has found. */
interface FileChanges {
  /** When it began, and when the last look began that found a change, in ms since 1970. */
  readonly lookedAt: number;
  readonly changedAt: number;
  /** In seconds since boot. */
  readonly due: number;
}

/** Returns a value that differs from the last one if the host has changed. `isUrgent` ends the pause between two looks at the files. */
export async function noticeChanges(
  scope: Scope,
  isActive: boolean,
  isUrgent: boolean,
  deadline: Deadline,
): Promise<object> {
  const [files, kernel] = await Promise.all([
    lookForChangedFiles(loadCached('changes'), scope, isUrgent, deadline),
    kernelState(isActive, deadline),
  ]);
  await saveCached('changes', files);
  return [files.changedAt, kernel];
}

/** When this host last noticed that a file had changed, in ms since 1970; 0 if it has not. */
export function lastFileChange(): number {
  return loadCached<FileChanges>('changes')?.changedAt ?? 0;
}

/** Looks for a file that has changed since the `last` look, if that is due. One that runs out of time has found none. */
async function lookForChangedFiles(
  last: FileChanges | undefined,
  scope: Scope,
  isUrgent: boolean,
  deadline: Deadline,
): Promise<FileChanges> {
  const [lookedAt, began] = [Date.now(), uptimeSeconds()];
  if (!last) return { lookedAt, changedAt: 0, due: 0 };
  if (!isUrgent && began < last.due) return last;
  const skipped = [...mayHang(scope), ...scope.following, ...(scope.mounted ?? [])];
  const named = [...(scope.tables?.sources ?? []), ...configuredScopePaths(scope)].map(withoutWildcards);
  const trees = outermostPaths(['/etc', xcatRoot, ...named].filter((path) => path !== '' && !isBelow(path, skipped)));
  const after = (ms: number) => ['-newerct', `@${ms / 1000}`];
  // After the clock was set back, a file would be newer at every look.
  const isNewer = [...after(last.lookedAt - clockSlackMs), '!', ...after(lookedAt + lookMs), '-print', '-quit'];
  const find = (words: readonly string[]) => run('find', ['-H', ...words, ...isNewer], { deadline, timeoutMs: lookMs });
  const results = await Promise.all([
    find([...trees, ...pruneArguments(skipped)]),
    find([...programDirectories, ...packageDatabases.filter(existsSync), '-maxdepth', '0']),
  ]);
  const changedAt = results.some(({ stdout }) => stdout !== '') ? lookedAt : last.changedAt;
  return { lookedAt, changedAt, due: began + (uptimeSeconds() - began) * pauseFactor };
}

function withoutWildcards(pattern: string): string {
  return pattern.replace(/\/[^/]*[*?[{].*/s, '');
}

/** What the kernel knows of this host, and a takeover depends on. The active node's sockets are those of its clients too. */
async function kernelState(isActive: boolean, deadline: Deadline): Promise<object> {
  const diskState = (name: string) =>
    ['size', 'ro'].map((file) => tryCall(() => readLocalFile(`/sys/class/block/${name}/${file}`)));
  const listRules = () => run('nft', ['--stateless', 'list', 'ruleset'], { deadline, timeoutMs: lookMs });
  const [sockets, rules] = await Promise.all([
    isActive ? [] : listeningSockets(deadline).catch(() => []),
    isInstalled('nft') ? listRules() : undefined,
  ]);
  return {
    links: interfaceNames().map((name) => [name, linkState(name)]),
    addresses: localIps(),
    routes: procText('net/route'),
    forwarding: forwarding(),
    mounts: procText('self/mountinfo').replace(/^.* \/run\/user\/.*\n/gm, ''),
    disks: listDir('/sys/class/block').map(diskState),
    bootMinute: Math.round((Date.now() / 1000 - uptimeSeconds()) / 60),
    sockets: sockets.map(({ protocol, address, port }) => `${protocol} ${address} ${port}`).sort(),
    rules: withoutProbeTable(rules?.stdout ?? ''),
  };
}
