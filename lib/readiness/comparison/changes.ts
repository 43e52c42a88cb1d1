import { statSync } from 'node:fs';
import { uptimeSeconds } from '../../host/clock';
import { pruneArguments, searchesAroundMounts } from '../../host/files/find';
import { listDir, readLocalFile } from '../../host/files/local-file';
import { realPath } from '../../host/files/path-lookup';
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
/** The search of a group of trees pauses for this many times as long as it took. /etc is small, and changes most often. */
const pauseFactors = { etc: 100, xcat: 300 };
const longestPauseSeconds = 240;
const lookMs = 10_000;
/** The times of files come from a coarse clock. */
const clockSlackMs = 20;

/** The last search of a group of trees. Times are in ms since 1970. */
interface Search {
  readonly searchedAt: number;
  /** When the last search began that found a change; 0 if none has. */
  readonly changedAt: number;
  /** How long it took. */
  readonly seconds: number;
  /** When the next one is due, in seconds since boot. */
  readonly due: number;
}

type Group = keyof typeof pauseFactors;
type Searches = Readonly<Record<Group, Search>>;

/** Returns a value that differs from the last one if the host has changed. `isUrgent` ends the pause between two searches. */
export async function noticeChanges(
  scope: Scope,
  isActive: boolean,
  isUrgent: boolean,
  deadline: Deadline,
): Promise<object> {
  const skipped = [...mayHang(scope), ...scope.following, ...(scope.mounted ?? [])];
  const named = [...(scope.tables?.sources ?? []), ...configuredScopePaths(scope)].map(withoutWildcards);
  const others = outermostPaths([xcatRoot, ...named].filter((path) => path && !isBelow(path, ['/etc', ...skipped])));
  const last = loadCached<Searches>('changed-files');
  const search = async (group: Group, trees: readonly string[]): Promise<Search> => {
    const [former, began] = [last?.[group], uptimeSeconds()];
    if (former && !isUrgent && began < former.due) return former;
    const found = await searchTrees(trees, skipped, former, deadline);
    const seconds = uptimeSeconds() - began;
    // One slow search may be due to a busy moment.
    const pause = Math.min(seconds, former?.seconds ?? 0) * pauseFactors[group];
    return { ...found, seconds, due: began + Math.min(pause, longestPauseSeconds) };
  };
  const [etc, xcat, kernel] = await Promise.all([
    search('etc', ['/etc']),
    search('xcat', others),
    kernelState(isActive, deadline),
  ]);
  await saveCached('changed-files', { etc, xcat } satisfies Searches);
  return [changesStamp({ etc, xcat }), kernel];
}

/** A text that is new after each change of a file, program or package that this host has noticed. */
export function lastFileChange(): string {
  return changesStamp(loadCached<Searches>('changed-files') ?? {});
}

/** The latest of these times would not do, because the clock may have been set back. */
function changesStamp({ etc, xcat }: Partial<Searches>): string {
  const ofPrograms = [...programDirectories, ...packageDatabases].map((path) => tryCall(() => statSync(path).ctimeMs));
  return [etc?.changedAt, xcat?.changedAt, ...ofPrograms].join();
}

/** Searches for a file that has changed since the `last` search. One that runs out of time has found none. */
async function searchTrees(
  trees: readonly string[],
  skipped: readonly string[],
  last: Search | undefined,
  deadline: Deadline,
): Promise<Pick<Search, 'searchedAt' | 'changedAt'>> {
  const searchedAt = Date.now();
  if (!last || trees.length === 0) return { searchedAt, changedAt: last?.changedAt ?? 0 };
  const after = (ms: number) => ['-newerct', `@${ms / 1000}`];
  // After the clock was set back, a file would be newer at every search.
  const isNewer = [...after(last.searchedAt - clockSlackMs), '!', ...after(searchedAt + lookMs)];
  const places = trees.flatMap((tree) => tryCall(() => realPath(tree, '/', skipped)) ?? []);
  const limit = deadline.within(lookMs);
  for (const search of searchesAroundMounts(places, skipped)) {
    const words = [...search.trees, ...search.options, ...pruneArguments(skipped), ...isNewer, '-print', '-quit'];
    const { stdout } = await run('find', words, { deadline: limit, timeoutMs: lookMs });
    if (stdout !== '') return { searchedAt, changedAt: searchedAt };
  }
  return { searchedAt, changedAt: last.changedAt };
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
