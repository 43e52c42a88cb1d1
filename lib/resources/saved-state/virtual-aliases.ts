import { anyList, anyObject, ifValid } from '../../host/files/json';
import { textLines } from '../../host/files/text-file';
import { isAcceptedByMakedns, spellingsOf } from '../../host/names/hosts-file';
import { lineMatcher } from '../../host/names/line-edits';
import { linesInSiteBlocks } from '../../host/names/site-blocks';
import { nicAddresses } from '../../host/network/addresses';
import { canonicalIp } from '../../host/network/ip-address';
import { hostIpInSubnet, type VirtualAddress } from '../../host/network/virtual-address';
import type { SiteTable } from '../../xcat/client';
import { vipState } from '../vip/state';
import { hostIdentity, thisHost, virtualAddresses } from './host-identity';
import { type Entry, entriesFor, filterNames, linesOf, namesOf } from './hosts-mappings';
import { type HostsEdit, linesWithNames } from './line-joins';
import type { SavedState } from './saved-state';

/*
 * Each host has its own line for a virtual address in /etc/hosts, but the aliases on it follow the management node. A host whose line
 * differs gets a combined one in its place (line-joins.ts).
 */

export const aliasRecordName = 'virtual-aliases';
/** Stands for site.master, so that its aliases survive a change of the address, and a restore on new hosts. */
const mainKey = 'main';

interface AliasRecord {
  /** By address, or `mainKey`. */
  readonly addresses: Readonly<Record<string, SavedAliases>>;
  /** Aliases that an address has lost. Any other name on a host's line is new, and is kept. */
  readonly removed: readonly string[];
}

interface SavedAliases {
  readonly names: readonly string[];
  /** The `holderOf` the address, if it has had all these names. Only for it does a missing name mean that somebody has removed it. */
  readonly givenTo?: string | undefined;
}

/**
 * Returns the edit that gives `ownText` the saved aliases. `wholeText` also has the lines that an earlier start has restored in the place
 * of the host's own. @throws Failure `storage-*`.
 */
export async function aliasEdit(
  site: SiteTable,
  savedState: SavedState | undefined,
  ownText: string,
  wholeText = ownText,
): Promise<HostsEdit> {
  const { addresses, removed } = await readRecord(savedState);
  const isAlias = aliasMatcher(site);
  const hidden: string[] = [];
  const restored: string[] = [];
  for (const address of virtualAddresses(site)) {
    const own = entriesFor(address, ownText);
    const present = namesOf(entriesFor(address, wholeText));
    const saved = addresses[keyOf(address, site)]?.names;
    const isRemoved = (name: string) => isAlias(name) && removed.includes(name) && saved?.includes(name) === false;
    const kept = present.filter((name) => !isRemoved(name));
    // The first name is the canonical one, which `hostname -f` prints.
    const leading = kept.filter((name, at) => at === 0 || !isAlias(name));
    const wanted = [...new Set([...leading, ...(saved ?? []).filter(isAlias), ...kept])];
    // A tool could no longer change the names that a combined line has taken from its block.
    if (haveExactly(own, wanted) && (areAliasesInDns(own, isAlias) || isAnyInBlock(own, ownText))) continue;
    hidden.push(...linesOf(own));
    restored.push(...linesWithNames(address, wanted));
  }
  return { hidden, restored };
}

/** How the aliases leave the virtual addresses. */
export interface AliasHandover {
  /** Takes them off the lines of the virtual addresses. */
  readonly release: HostsEdit;
  /** Their lines with the host's addresses. */
  readonly lines: readonly string[];
}

/**
 * For a removal. The aliases of the first `virtual` address go to site.master, which is the host's by then. Those of another go to the
 * host's address in that network, if it has one and has not kept the virtual one.
 * @throws Failure `storage-*`; as nicAddresses.
 */
export async function aliasHandover(
  site: SiteTable,
  savedState: SavedState,
  text: string,
  virtual: readonly VirtualAddress[],
): Promise<AliasHandover> {
  const { addresses, removed } = await readRecord(savedState);
  const held = virtual.length > 1 ? await nicAddresses(savedState.deadline) : [];
  const hostnames = virtual.flatMap(({ hostname }) => hostname ?? []);
  const isAlias = aliasMatcher(site, hostnames);
  const hidden: string[] = [];
  const restored: string[] = [];
  const lines: string[] = [];
  for (const [at, { ip }] of virtual.entries()) {
    const isMain = at === 0;
    const aliases = (addresses[isMain ? mainKey : ip]?.names ?? []).filter(isAlias);
    const leaves = (name: string) => aliases.includes(name) || (isAlias(name) && removed.includes(name));
    const changed = entriesFor(ip, text).filter(({ names }) => names.some(leaves));
    hidden.push(...linesOf(changed));
    restored.push(...linesOf(filterNames(changed, ({ name }) => !leaves(name))));
    const own = held.find((one) => one.ip === ip) ?? hostIpInSubnet({ ip }, held);
    const successor = isMain ? site.master : (own?.ip ?? ip);
    lines.push(...linesWithNames(successor, aliases));
  }
  return { release: { hidden, restored }, lines };
}

function haveExactly(entries: readonly Entry[], wanted: readonly string[]): boolean {
  const names = namesOf(entries);
  return names.length === wanted.length && wanted.every((name) => names.includes(name));
}

/** Whether an address's aliases are on the line that makedns reads. */
function areAliasesInDns(entries: readonly Entry[], isAlias: (name: string) => boolean): boolean {
  const inDns = entries.findLast((entry) => entry.names.every(isAcceptedByMakedns))?.names ?? [];
  return namesOf(entries).every((name) => !isAlias(name) || !isAcceptedByMakedns(name) || inDns.includes(name));
}

function isAnyInBlock(entries: readonly Entry[], text: string): boolean {
  return linesOf(entries).some(lineMatcher(linesInSiteBlocks(textLines(text))));
}

/** Saves the aliases in a hosts text. `isStart`: it has just been given the saved ones. @throws Failure `storage-*`. */
export async function saveAliases(
  site: SiteTable,
  savedState: SavedState,
  text: string,
  isStart = false,
): Promise<void> {
  const record = await readRecord(savedState);
  const isAlias = aliasMatcher(site);
  const removed = new Set(record.removed);
  // A further address may start after the services, and stop before them.
  const addresses = { ...record.addresses };
  for (const address of virtualAddresses(site)) {
    const entries = entriesFor(address, text);
    // The file has just been overwritten, or the address is being changed.
    if (entries.length === 0 && address === site.master) continue;
    const key = keyOf(address, site);
    const saved = record.addresses[key];
    const names = namesOf(entries).filter(isAlias);
    const missing = (saved?.names ?? []).filter((name) => isAlias(name) && !names.includes(name));
    const holder = holderOf(address);
    if (isStart || missing.length === 0 || saved?.givenTo === holder) {
      addresses[key] = { names, givenTo: holder };
      for (const name of missing) removed.add(name);
    } else {
      addresses[key] = { names: [...names, ...missing] };
    }
  }
  const updated: AliasRecord = { addresses, removed: [...removed] };
  if (JSON.stringify(updated) !== JSON.stringify(record)) await savedState.write(aliasRecordName, updated);
}

/**
 * For the set-up, whose first start may be on another host. `further` are the virtual addresses besides site.master. The aliases of a
 * restored backup take precedence. @throws Failure `storage-*`.
 */
export async function saveInitialAliases(
  site: SiteTable,
  savedState: SavedState,
  text: string,
  further: readonly string[],
): Promise<void> {
  const record = await readRecord(savedState);
  // The virtual host names are among these, until a start can tell them from the aliases.
  const found = [site.master, ...further.map(canonicalIp)].map((address) => [
    keyOf(address, site),
    { names: namesOf(entriesFor(address, text)).filter(aliasMatcher(site)) },
  ]);
  await savedState.write(aliasRecordName, {
    ...record,
    addresses: { ...Object.fromEntries(found), ...record.addresses },
  });
}

async function readRecord(savedState: SavedState | undefined): Promise<AliasRecord> {
  const record = ifValid<AliasRecord>(await savedState?.read(aliasRecordName), {
    addresses: anyObject,
    removed: anyList,
  });
  return record ?? { addresses: {}, removed: [] };
}

/** Identifies this host and its start of the address. After a restart, xcat-vip enters the address's line without the aliases. */
function holderOf(address: string): string {
  const state = vipState.all().find((one) => canonicalIp(one.address.ip) === address);
  return `${thisHost()} ${state?.startedAt ?? 0}`;
}

function keyOf(address: string, { master }: SiteTable): string {
  return address === master ? mainKey : address;
}

/** Returns a test for whether a name is neither this host's, nor one that xcat-vip enters, nor among the `others`. */
function aliasMatcher(site: SiteTable, others: readonly string[] = []): (name: string) => boolean {
  const virtual = vipState.all().flatMap(({ hostname, entry }) => hostname ?? entry ?? []);
  const names = [thisHost(), ...virtual, ...others].flatMap((name) => spellingsOf(name, site.domain));
  const reserved = [...hostIdentity(site).names, ...names];
  return (name) => !reserved.includes(name);
}
