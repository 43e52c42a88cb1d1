import { hostname } from 'node:os';
import { ifValid } from '../host/files/json';
import { sortedUnique } from '../host/lists';
import { entryIpFamily, type HostsLine, parseHostsLine } from '../host/names/hosts-file';
import { staticHostname } from '../host/names/static-hostname';
import { localIps } from '../host/network/local-ips';
import { definedNodes, type SiteTable } from '../xcat/client';
import { looksGenerated, mayBeGenerated, nodeLineMatcher } from './makehosts-lines';
import type { SavedState } from './saved-state';

/*
 * A host's own /etc/hosts may have lines of nodes from before the set-up. Once a node is removed, xCAT no longer knows that such a line
 * was its own. So the saved state keeps every line of a node that was ever saved: one that the saved list lacks now has been removed.
 */

export const historyFileName = 'hosts-history';
/** The oldest lines beyond this number are forgotten. */
const mostLines = 1_000_000;

interface History {
  readonly lines: readonly string[];
  /** The hosts that have been the management node. The saved list lacks a host's own lines, although nobody has removed them. */
  readonly hosts: Readonly<Record<string, KnownHost>>;
}

interface KnownHost extends HostIdentity {
  /** A start on this host has already added the lines of its /etc/hosts that predate the history. */
  readonly isChecked: boolean;
}

/** A change of the saved list. */
interface Change {
  readonly before: readonly string[];
  readonly after: readonly string[];
  /** The result of `outdatedLines`. Set only when a start has restored the list. */
  readonly outdated?: readonly string[] | undefined;
}

/** Adds the lines that makehosts may have written, or that name one of `nodes`. @throws Failure `storage-*`. */
export async function extendHistory(
  { before, after, outdated }: Change,
  nodes: readonly string[],
  own: HostIdentity,
  savedState: SavedState,
): Promise<void> {
  const history = await readHistory(savedState);
  const lines = new Set(history.lines);
  const namesNode = nodeLineMatcher(nodes);
  // An older release saves the list without a history.
  for (const line of before.concat(after, outdated ?? []))
    if (!lines.has(line) && (mayBeGenerated(line) || namesNode(line))) lines.add(line);
  // A start removes no node: it leaves a line out only because this host has its own entry for the name.
  if (outdated) for (const line of filterByPairs(before, lostPairs(before, after))) lines.delete(line);
  const isChecked = outdated !== undefined || history.hosts[thisHost()]?.isChecked === true;
  await savedState.write(historyFileName, {
    lines: [...lines].slice(-mostLines),
    hosts: { ...history.hosts, [thisHost()]: { ...own, isChecked } },
  });
}

/**
 * Returns those of this host's `lines` that have been removed or changed on the management node, and would override the `saved` ones.
 * @throws Failure `storage-*`.
 */
export async function outdatedLines(
  lines: readonly string[],
  saved: readonly string[],
  savedState: SavedState,
): Promise<string[]> {
  const current = new Set(saved);
  const unsaved = lines.filter((line) => !current.has(line));
  if (unsaved.length === 0) return [];
  const history = await readHistory(savedState);
  const hosts = Object.values(history.hosts);
  const candidates = unsaved.filter((line) => {
    const entry = parseHostsLine(line);
    return entry !== undefined && !hosts.some((host) => isHostOnly(entry, host));
  });
  const former = new Set(history.lines);
  // A host's first start may find generated lines that predate the history. Later ones were added by hand, because makehosts needs xcatd.
  const isFirstStart = !history.hosts[thisHost()]?.isChecked;
  const outdated = new Set(candidates.filter((line) => former.has(line) || (isFirstStart && looksGenerated(line))));
  const others = candidates.filter((line) => !outdated.has(line));
  if (others.length === 0) return [...outdated];
  const removed = filterByPairs(others, lostPairs(history.lines, saved));
  return [...new Set([...outdated, ...removed, ...(await linesOfMovedNodes(others, saved, savedState))])];
}

/**
 * Returns the lines that give an xCAT node a different address from the saved one. For other names the host's line wins, so xCAT is asked
 * for its nodes.
 */
async function linesOfMovedNodes(
  lines: readonly string[],
  saved: readonly string[],
  { deadline }: SavedState,
): Promise<string[]> {
  const savedPairs = saved.flatMap(pairsIn);
  const names = new Set(savedPairs.map(({ family, name }) => `${family} ${name}`));
  const keys = new Set(savedPairs.map(({ key }) => key));
  const differing = lines
    .flatMap(pairsIn)
    .filter(({ family, name, key }) => names.has(`${family} ${name}`) && !keys.has(key));
  if (differing.length === 0) return [];
  const nodes = new Set((await definedNodes(deadline)).map((node) => node.toLowerCase()));
  const ofNodes = differing.filter(({ name }) => nodes.has(name) || nodes.has(name.replace(/\..*/, '')));
  return filterByPairs(lines, new Set(ofNodes.map(({ key }) => key)));
}

/** Each name of a line with its address. */
function pairsIn(line: string): { readonly family: number; readonly name: string; readonly key: string }[] {
  const entry = parseHostsLine(line.toLowerCase());
  return entry?.names.map((name) => ({ family: entryIpFamily(entry), name, key: `${entry.address} ${name}` })) ?? [];
}

/** The keys of the pairs that `before` has and `after` lacks. */
function lostPairs(before: readonly string[], after: readonly string[]): Set<string> {
  const kept = new Set(after);
  const lost = new Set(before.flatMap((line) => (kept.has(line) ? [] : pairsIn(line).map(({ key }) => key))));
  if (lost.size > 0) for (const { key } of after.flatMap(pairsIn)) lost.delete(key);
  return lost;
}

function filterByPairs(lines: readonly string[], keys: ReadonlySet<string>): string[] {
  return keys.size === 0 ? [] : lines.filter((line) => pairsIn(line).some(({ key }) => keys.has(key)));
}

async function readHistory(savedState: SavedState): Promise<History> {
  const history = ifValid<History>(await savedState.read(historyFileName), { lines: 'list', hosts: 'object' });
  return history ?? { lines: [], hosts: {} };
}

function thisHost(): string {
  return staticHostname() ?? hostname();
}

/** A host's addresses and lower-case names, including those of the management node while it holds that role. */
export interface HostIdentity {
  readonly addresses: readonly string[];
  readonly names: readonly string[];
}

/** The addresses on this node's interfaces, its own name, and the management node's, with the domain and without. */
export function hostIdentity({ master, domain }: SiteTable): HostIdentity {
  const addresses = sortedUnique([...localIps(), master]);
  const hostNames = [hostname(), staticHostname() ?? ''].filter(Boolean);
  const names = hostNames.flatMap((name) => {
    const short = name.split('.')[0] ?? name;
    return [name, short, ...(domain ? [`${short}.${domain}`] : [])];
  });
  return { addresses, names: sortedUnique(names.map((name) => name.toLowerCase())) };
}

/** Loopback, the unspecified address, link-local and multicast: every host has its own lines for these. */
const everyHosts = /^(127\.|0\.0\.0\.0$|169\.254\.|255\.|22[4-9]\.|23\d\.|::1?$|fe[89ab0]|ff)/i;
/** But `makehosts -m` gives nodes the link-local address that follows from their MAC. */
const fromMac = /^fe80::[\da-f]+:[\da-f]*ff:fe[\da-f]{2}:[\da-f]+$/i;
/** A valid host name (RFC 1123): letters, digits, hyphens and dots. makedns fails on any other name in /etc/hosts. */
const hostName = /^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/i;

/** Whether an entry stays behind when the management node moves: it is about this host, is common to all hosts, or has an invalid name. */
export function isHostOnly({ address, names }: HostsLine, own: HostIdentity): boolean {
  if ((everyHosts.test(address) && !fromMac.test(address)) || own.addresses.includes(address)) return true;
  return names.some((name) => !hostName.test(name) || own.names.includes(name.toLowerCase()));
}
