import { existsSync } from 'node:fs';
import { pingId } from '../../cluster/configuration/model';
import { shareddata, vip } from '../../cluster/configuration/resources';
import { registeredExtraVips } from '../../cluster/state/colocated';
import { registeredParameters } from '../../cluster/state/group';
import { isGroupBroken } from '../../cluster/state/missing';
import { readDrbdRecord } from '../../features/drbd/record';
import { parseDiskPath, resourceFile } from '../../features/drbd/resource-file';
import { readLocalFile } from '../../host/files/local-file';
import { absolutePathProblem, trimSlash } from '../../host/files/paths';
import { type NicAddress, nicAddresses } from '../../host/network/addresses';
import { splitAlias } from '../../host/network/interfaces';
import { prefixLength } from '../../host/network/ip-address';
import { hostIpInSubnet } from '../../host/network/virtual-address';
import { shellWord } from '../../host/programs/shell-word';
import { storageFacts } from '../../inspection/facts/shared-directory';
import { Journal } from '../../journal/journal';
import { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import type { OptionName, Options, OptionTexts } from '../../options';
import { queryCib } from '../../pacemaker/access';
import { type Cib, clusterNodes, fencingSetting, findResource, resourceParameters } from '../../pacemaker/cib';
import { anyTarget, arbiterId, fenceId } from '../../pacemaker/fencing/devices';
import { cfglocFile, type DatabaseLocation, parseCfgloc, readCfgloc } from '../../xcat/cfgloc';
import { isSetUp } from '../../xcat/records/local-data-set';
import type { NodeRecord } from '../../xcat/records/node-record';
import { readPendingOptions } from './compat/pending-options';
import { optionDefaults, optionKey, optionRowsHaving, toOptionTexts } from './read-options';

// Fills in the options that the set-up needs before it can read the shared directory. The others are inherited by resolveOptions.

export interface InheritedOptions {
  /** Where the options come from, worded to follow "taken from". */
  readonly source: string;
  readonly texts: OptionTexts;
}

export interface CompletedOptions {
  readonly texts: OptionTexts;
  /** The options that were filled in, by source. */
  readonly taken: readonly InheritedOptions[];
}

/** What this node can find out about an earlier set-up. */
export interface OptionSources {
  /** The options of a run that was interrupted on this node, or else of its last complete one. */
  readonly interrupted?: Options | undefined;
  readonly last?: Options | undefined;
  readonly cib?: Cib | undefined;
  /** The disk in this node's DRBD resource file. */
  readonly drbdDisk?: string | undefined;
  /** The node records in the shared directory, if that directory was given. */
  readonly records?: readonly NodeRecord[] | undefined;
  readonly held: readonly NicAddress[];
  /** The database of this node's xCAT, before the set-up. */
  readonly cfgloc?: DatabaseLocation | undefined;
}

const factsMs = 30_000;
const remembered = optionRowsHaving('remembered').map(([name]) => name);

/** Adds the known options to the given ones. `fallback` has the lowest priority. Never throws: the set-up reports what cannot be read. */
export async function completeOptions(given: OptionTexts, fallback?: InheritedOptions): Promise<CompletedOptions> {
  const deadline = Deadline.in(factsMs);
  const journal = tryCall(() => Journal.read());
  const cib = await queryCib({ deadline }).catch(() => undefined);
  const { directory } = given;
  const needsRecords = cib && !registeredParameters(cib) && directory && !absolutePathProblem(directory);
  const storage = needsRecords ? await storageFacts(trimSlash(directory), deadline).catch(() => undefined) : undefined;
  const evidence: OptionSources = {
    interrupted: journal?.unfinished ? journal.options : undefined,
    last: isSetUp() ? journal?.options : undefined,
    cib,
    drbdDisk: parseDiskPath(tryCall(() => readLocalFile(resourceFile))),
    records: storage?.records.filter(({ set }) => set === storage.manifest?.set),
    held: await nicAddresses(deadline).catch(() => []),
    cfgloc: isSetUp() ? undefined : await readCfgloc(deadline).then(parseCfgloc, () => undefined),
  };
  return completeOptionsFrom(given, evidence, fallback);
}

/** Completes the options from evidence that has already been gathered. */
export function completeOptionsFrom(
  given: OptionTexts,
  evidence: OptionSources,
  fallback?: InheritedOptions,
): CompletedOptions {
  if (evidence.interrupted) return fillIn(given, [ofInterruptedRun(evidence.interrupted)]);
  const sources = [...sourcesOf(given, evidence), ...(fallback ? [fallback] : [])];
  const ip = given.ip ?? sources.find(({ texts }) => texts.ip !== undefined)?.texts.ip;
  // A node that joins, or a restore, takes the engine of that data, whatever the local xCAT uses.
  const local = sources.some(({ texts }) => texts.directory !== undefined) ? [] : ofCfgloc(evidence.cfgloc);
  if (sources.length === 0 || ip === undefined) return fillIn(given, [...sources, ...local]);
  const beside = (nic?: string) => hostIpInSubnet({ ip, nic: nic && splitAlias(nic).nic }, evidence.held);
  const hostAddress = beside(given.nic) ?? beside();
  // The interface may have another name on this host, and the netmask of its network is the default. Once a source has that, a later one
  // must not supply an older netmask.
  const netmask = sources.find(({ texts }) => texts.netmask !== undefined)?.texts.netmask;
  const isUsual = netmask !== undefined && prefixLength(netmask) === hostAddress?.prefix;
  const fitted = sources.map(({ source, texts }) => {
    const isForeign = hostAddress !== undefined && texts.nic !== undefined && !beside(texts.nic);
    return { source, texts: without(texts, ...(isForeign ? ['nic'] : []), ...(isUsual ? ['netmask'] : [])) };
  });
  return fillIn(given, [
    ...fitted,
    ...local,
    ...(hostAddress ? [{ source: "this node's addresses", texts: { nic: hostAddress.nic } }] : []),
  ]);
}

function ofCfgloc(location: DatabaseLocation | undefined): InheritedOptions[] {
  return location && location.engine !== 'other' ? [{ source: cfglocFile, texts: { database: location.engine } }] : [];
}

/** Returns the options of an interrupted run, which can only be resumed with the same ones. */
function ofInterruptedRun(options: Options): InheritedOptions {
  const { databasePasswordFile: file } = options;
  const spent = file !== undefined && !existsSync(file) ? ['databasePasswordFile'] : [];
  return { source: 'the interrupted run', texts: without(toOptionTexts(options), 'dryRun', 'yes', 'json', ...spent) };
}

/** Returns the sources in order of priority. The cluster configuration precedes all records, since an administrator may have changed it. */
function sourcesOf(
  { directory, changeAddress, ip }: OptionTexts,
  { last, cib, drbdDisk, records = [] }: OptionSources,
): InheritedOptions[] {
  const lastRun = "this node's last set-up";
  const disk = cib && readDrbdRecord(cib) && drbdDisk ? [{ source: resourceFile, texts: { drbd: drbdDisk } }] : [];
  if (cib && (registeredParameters(cib) || (last && isGroupBroken(cib)))) {
    // A further address that becomes the main one stays in its network.
    const further = changeAddress ? registeredExtraVips(cib).find((one) => one.ip === ip) : undefined;
    const placement = further && { nic: further.nic, netmask: further.prefix?.toString() };
    const registered = only({ ...registeredTexts(cib), ...placement }, ...remembered);
    return [
      ...disk,
      { source: "the cluster's configuration", texts: registered },
      ...(last ? [{ source: lastRun, texts: { ...ofDeletedResources(last, cib), ...stillNeeded(last, cib) } }] : []),
    ];
  }
  const pending = cib && readPendingOptions(cib);
  const sources = [
    ...(last ? [{ source: lastRun, texts: only(toOptionTexts(last), ...remembered) }] : []),
    ...(pending ? [{ source: "the first node's set-up", texts: pending }] : []),
    ...records.slice(0, 1).map(ofRecord),
  ];
  // The options of another shared directory are those of another data set.
  const isSameSet = ({ texts }: InheritedOptions) =>
    directory === undefined || texts.directory === trimSlash(directory);
  return [...disk, ...sources.filter(isSameSet)];
}

function registeredTexts(cib: Cib): OptionTexts {
  const { ip, nic, hostname, cidr_netmask: netmask } = resourceParameters(cib, vip.name) ?? {};
  const { directory, database } = resourceParameters(cib, shareddata.name) ?? {};
  const drbd = readDrbdRecord(cib)?.device;
  // Passing on --no-fencing changes nothing in the cluster here, and the set-up warns about it.
  const fencing = fencingSetting(cib).enabled;
  return only({ directory, nic, ip, hostname, netmask, database, drbd, fencing }, ...remembered);
}

/** Returns the options of the last run whose resources an administrator has deleted since. */
function ofDeletedResources(last: Options, cib: Cib): OptionTexts {
  const ofAddress = findResource(cib, vip.name) ? [] : ['ip', 'hostname', 'netmask'];
  const ofData = findResource(cib, shareddata.name) ? [] : ['directory', 'database'];
  return only(toOptionTexts(last), ...ofAddress, ...ofData);
}

/**
 * Returns the options of the last run that cannot be read from a registered group. Release 3e3a6b7 registered fencing devices without the
 * arbiter, which --fence or --sbd adds. The devices' parameters are in the CIB, so only their names are returned.
 */
function stillNeeded({ nic, templates, fences = [], sbd }: Options, cib: Cib): OptionTexts {
  const lacksArbiter = fencingSetting(cib).enabled && !findResource(cib, arbiterId);
  const hasDevice = (node = ''): boolean =>
    lacksArbiter && [anyTarget, ...clusterNodes(cib)].includes(node) && findResource(cib, fenceId(node)) !== undefined;
  const named = fences.map(deviceName).filter((text) => hasDevice(text.split('=')[0]));
  const fencing = { ...(named.length > 0 && { fences: named }), ...(sbd && hasDevice(anyTarget) && { sbd }) };
  const ping = Object.keys(fencing).length > 0 ? resourceParameters(cib, pingId)?.host_list : undefined;
  const kept = templates !== undefined && existsSync(templates) ? templates : undefined;
  return only({ nic, templates: kept, ping, ...fencing }, 'ping', ...remembered);
}

function ofRecord({ node, directory, nic, ip, hostname, prefix, database, nodes }: NodeRecord): InheritedOptions {
  const texts = { directory, nic, ip, hostname, netmask: String(prefix), database, nodes: nodes?.join(',') };
  return { source: `the record of ${node} in ${directory}`, texts: only(texts, ...remembered) };
}

/** Mutually exclusive groups of options. Once an option of one group is set, none of the other is filled in. */
const exclusiveOptions: readonly (readonly [readonly OptionName[], readonly OptionName[]])[] = [
  [['fences', 'sbd'], ['fencing']],
  [['after'], ['device', 'drbd', 'drbdAddresses', 'fstype', 'mountOptions']],
  [['device'], ['drbd', 'drbdAddresses']],
];

function fillIn(given: OptionTexts, sources: readonly InheritedOptions[]): CompletedOptions {
  let texts = given;
  const taken: InheritedOptions[] = [];
  const has = (names: readonly OptionName[]): boolean => names.some((name) => texts[name] !== undefined);
  const hasRival = (name: OptionName): boolean =>
    exclusiveOptions.some(([one, other]) => (one.includes(name) && has(other)) || (other.includes(name) && has(one)));
  for (const { source, texts: known } of sources) {
    const names = (Object.keys(known) as OptionName[]).filter(
      (name) => known[name] !== undefined && known[name] !== optionDefaults[name] && !has([name]) && !hasRival(name),
    );
    if (names.length > 0) taken.push({ source, texts: only(known, ...names) });
    texts = { ...texts, ...only(known, ...names) };
  }
  return { texts, taken };
}

/** Returns the line that tells the administrator which options were filled in. It omits the parameters of fencing devices. */
export function inheritedOptionsText({ source, texts }: InheritedOptions): string {
  const words = Object.entries(texts).flatMap(([name, text]) => {
    const flag = `--${optionKey(name)}`;
    if (typeof text === 'boolean') return [flag];
    return [text].flat().flatMap((one) => [flag, shellWord(name === 'fences' ? deviceName(one) : one)]);
  });
  return `taken from ${source}: ${words.join(' ')}`;
}

/** Returns the NODE=AGENT part of a --fence value. */
function deviceName(text: string): string {
  return text.replace(/:.*/s, '');
}

function only(
  texts: { readonly [Key in OptionName]?: OptionTexts[Key] | undefined },
  ...names: readonly string[]
): OptionTexts {
  return Object.fromEntries(Object.entries(texts).filter(([name, text]) => names.includes(name) && text !== undefined));
}

function without(texts: OptionTexts, ...names: readonly string[]): OptionTexts {
  return Object.fromEntries(Object.entries(texts).filter(([name]) => !names.includes(name)));
}
