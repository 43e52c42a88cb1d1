import { hostname, networkInterfaces } from 'node:os';
import { textLines } from '../../host/files/text-file';
import { type HostsLine, namesInLine, parseHostsLine } from '../../host/names/hosts-file';
import { staticHostname } from '../../host/names/static-hostname';
import type { Deadline } from '../../ocf/deadline';
import { definedNodes, make, type Site } from '../client';
import { appendLines, dropFormerNodeLines, hostsText, makeNodeLines, restoreLines, wholeHostsText } from './nodelines';
import type { RoleState } from './rolestate';

const savedName = 'hosts';
/** Names saved by the set-up or an older xcatha, without the lines that makehosts makes. */
const unmadeName = 'names';

/**
 * Restores the names in /etc/hosts: the lines that makehosts made, and those of an administrator. DNS and DHCP take all names from
 * there, and silently drop a missing one (docs/xcat.md, section 5). `makehosts` is run always, only where no complete list was saved, or
 * never. `settled`: they were restored here before, and this node has been the management node since.
 * @throws Failure `make-failed`, `storage-*`; system errors.
 */
export async function restoreNames(
  site: Site,
  makehosts: 'always' | 'auto' | 'never',
  settled: boolean,
  roleState: RoleState | undefined,
  deadline: Deadline,
): Promise<void> {
  const own = ownNames(site);
  const complete = asLines(await roleState?.read(savedName));
  const saved = settled ? linesToSave(wholeHostsText(), own) : (complete ?? (await unmadeLines(roleState)));
  if (makehosts === 'always' || (makehosts === 'auto' && complete === undefined)) {
    await makeNodeLines(await definedNodes(deadline), () => make(['makehosts'], deadline));
  } else if (settled || complete === undefined) {
    await makeNodeLines([], async () => undefined);
  } else {
    const moved = await movedNodes(linesToSave(hostsText(), own), complete, deadline);
    await makeNodeLines(moved, () => dropFormerNodeLines(moved));
  }
  await restoreLines(linesToAdd(hostsText(), saved, own));
  if (roleState) await saveNames(site, roleState);
}

/**
 * Nodes whose address in this host's /etc/hosts (`here`) differs from the saved one, left by an earlier makehosts in one of its many forms.
 * Of all other names an administrator's line counts, so xCAT is asked, where there is such a difference.
 */
async function movedNodes(here: readonly string[], saved: readonly string[], deadline: Deadline): Promise<string[]> {
  const pairsIn = (lines: readonly string[]) =>
    lines.flatMap((line) => {
      const { address = '', names = [] } = parseHostsLine(line.toLowerCase()) ?? {};
      return names.map((name) => ({ name, pair: `${address} ${name}` }));
    });
  const [names, pairs] = [new Set<string>(), new Set<string>()];
  for (const { name, pair } of pairsIn(saved)) {
    names.add(name);
    pairs.add(pair);
  }
  const different = pairsIn(here).filter(({ name, pair }) => names.has(name) && !pairs.has(pair));
  if (different.length === 0) return [];
  const moved = new Set(different.map(({ name }) => name));
  return (await definedNodes(deadline)).filter((node) => moved.has(node.toLowerCase()));
}

/** Saves the present names for the next node. @throws Failure `storage-*`; system errors. */
export async function saveNames(site: Site, roleState: RoleState, text = wholeHostsText()): Promise<void> {
  // A makehosts that was killed has emptied the file.
  if (text === '') return;
  // Restored lines come first in the file: sorted, they are the same text on each node.
  await roleState.write(savedName, linesToSave(text, ownNames(site)).sort());
}

/** Saves the names of a host with xCAT that has not been the cluster's management node yet. @throws as saveNames. */
export async function saveFirstNames(site: Site, roleState: RoleState): Promise<void> {
  await roleState.write(unmadeName, { lines: linesToSave(wholeHostsText(), ownNames(site)) });
}

/** Removes the saved names. @throws Failure `storage-*`. */
export async function dropNames(roleState: RoleState): Promise<void> {
  for (const name of [savedName, unmadeName]) await roleState.remove(name);
}

/**
 * Writes all names permanently on a node that goes on with xCAT on its own disk: those of makehosts, and the saved ones.
 * @throws Failure `make-failed`, `storage-*`; system errors.
 */
export async function keepNames(site: Site, roleState: RoleState): Promise<void> {
  await make(['makehosts'], roleState.deadline);
  const saved = asLines(await roleState.read(savedName)) ?? (await unmadeLines(roleState));
  await appendLines(linesToAdd(wholeHostsText(), saved, ownNames(site)));
}

async function unmadeLines(roleState: RoleState | undefined): Promise<string[]> {
  const unmade = (await roleState?.read(unmadeName)) as { readonly lines?: unknown } | undefined;
  return asLines(unmade?.lines) ?? [];
}

function asLines(value: unknown): string[] | undefined {
  return Array.isArray(value) ? value.map(String) : undefined;
}

/** The addresses on this node's interfaces, its own name, and the management node's, with the domain and without. */
function ownNames({ master, domain }: Site): OwnNames {
  const addresses = Object.values(networkInterfaces()).flatMap((nic) => nic?.map(({ address }) => address) ?? []);
  const hostNames = [hostname(), staticHostname() ?? ''].filter(Boolean);
  const names = hostNames.flatMap((name) => {
    const short = name.split('.')[0] ?? name;
    return [name, short, ...(domain ? [`${short}.${domain}`] : [])];
  });
  return { addresses: new Set([...addresses, master]), names: new Set(names.map((name) => name.toLowerCase())) };
}

/** What a host is known by: its own addresses and names (in lower case), among them those of the management node that it is just now. */
export interface OwnNames {
  readonly addresses: ReadonlySet<string>;
  readonly names: ReadonlySet<string>;
}

/** Loopback, the unspecified address, link-local and multicast: every host has its own lines for these. */
const everyHosts = /^(127\.|0\.0\.0\.0$|169\.254\.|255\.|22[4-9]\.|23\d\.|::1?$|fe[89ab0]|ff)/i;

/** What of a hosts text the management node takes with it: all entries that speak neither of this host nor of what every host has. */
export function linesToSave(text: string, own: OwnNames): string[] {
  return textLines(text).filter((line) => {
    const entry = parseHostsLine(line);
    return entry !== undefined && !isElsewhere(entry, own);
  });
}

/** The saved lines that a hosts text lacks. A name that the text has already stays what it is there. */
export function linesToAdd(text: string, saved: readonly string[], own: OwnNames): string[] {
  const known = new Set(text.split('\n').flatMap(namesInLine));
  return saved.flatMap((line) => {
    const entry = parseHostsLine(line);
    if (!entry || isElsewhere(entry, own)) return [];
    const lacking = entry.names.filter((name) => !known.has(name.toLowerCase()));
    if (lacking.length === entry.names.length) return [line];
    return lacking.length > 0 ? [`${entry.address} ${lacking.join(' ')}`] : [];
  });
}

/** Letters, digits, hyphens and dots: what a name server takes (RFC 1123). makedns fails of any other name in /etc/hosts. */
const hostName = /^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/i;

/** An entry that stays where it is: of this host, of what every host has, or with a name that is none. */
function isElsewhere({ address, names }: HostsLine, own: OwnNames): boolean {
  if (everyHosts.test(address) || own.addresses.has(address)) return true;
  return names.some((name) => !hostName.test(name) || own.names.has(name.toLowerCase()));
}
