import { OwnerLease } from '../../changes/runner/owner-lease';
import { errorToRefusal, Refusal, refuse } from '../../changes/runner/refusal';
import type { RemovalContext } from '../../changes/runner/step';
import { existsOnStorage } from '../../changes/transfer/file-operations';
import { shareddata } from '../../cluster/configuration/resources';
import { registeredExtraVips } from '../../cluster/state/colocated';
import { registeredParameters } from '../../cluster/state/group';
import { retireCommand, staleSharesByNode } from '../../cluster/state/retired';
import { findPeerMount } from '../../cluster/state/storage';
import { recordedExtraVips } from '../../features/extra-vips/preflight';
import { problem } from '../../findings/finding';
import { remedy, rollbackCmd } from '../../findings/remedy';
import { isBelow, outermostPaths, trimSlash } from '../../host/files/paths';
import type { VirtualAddress } from '../../host/network/virtual-address';
import { requiredValue } from '../../inspection/fact';
import { type Cluster, requiredCluster } from '../../inspection/facts/cluster';
import type { StorageFacts } from '../../inspection/facts/shared-directory';
import { type FactQueries, factQueries } from '../../inspection/queries';
import {
  discardDataProblem,
  isDataSetSuperseded,
  lostStorageAdvice,
  type RemovalState,
  removalProblem,
} from '../../inspection/rules/removal';
import { Journal } from '../../journal/journal';
import { lastCopyProgress } from '../../journal/removal-progress';
import { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import type { Log } from '../../ocf/log';
import { wordsOf } from '../../ocf/parameters';
import type { Options } from '../../options';
import { type Cib, nvpairValues, primitives } from '../../pacemaker/cib';
import { sharedServiceDirectories } from '../../resources/services/data/directories';
import { attachedPaths } from '../../xcat/attached-data';
import { standardPaths, toSharedPaths } from '../../xcat/layout';
import type { Manifest } from '../../xcat/records/manifest';
import { keptAddresses } from './kept-address/preflight';

const preflightMs = 60_000;

type Choices = Pick<Options, 'withoutStorage' | 'keepAddress'>;

/**
 * Checks that the set-up of this node can be removed, without changing anything. Returns undefined if the node is not set up. @throws
 * Refusal.
 */
export function prepareRemoval(log: Log, choices: Choices): Promise<RemovalContext | undefined> {
  return contextOf(log, choices).catch((error: unknown) => {
    if (!(error instanceof Failure)) throw error;
    const isOfStorage = /^(storage-|bad-manifest$)/.test(error.id);
    throw isOfStorage ? new Refusal([problem(error.message, lostStorageAdvice)]) : errorToRefusal(error);
  });
}

/** Describes what a removal with --without-storage loses, and what this node is left with, one line each. */
export function dataLossLines({ node, directory, set, journal }: RemovalContext): string[] {
  const copied = lastCopyProgress(set)?.paths ?? [];
  const wasFirst = journal.pastMemo('data') !== undefined;
  const ownData = wasFirst
    ? 'the data that it had when the pair was set up'
    : 'its own data, without the nodes of the pair';
  return [
    `nothing is copied from ${directory}, and nothing there is changed`,
    'lost, unless you have a backup: all changes since the set-up to tables, certificates, /install, /tftpboot, DNS, DHCP and other shared paths',
    `xCAT on ${node} is left with ${ownData}`,
    ...(copied.length > 0
      ? [`copied back by an earlier removal, and still using the virtual address: ${copied.join(', ')}`]
      : []),
    'no host answers at the virtual address until you set the pair up again, or run xcatha-setup restore',
  ];
}

async function contextOf(
  log: Log,
  { withoutStorage, keepAddress = false }: Choices,
): Promise<RemovalContext | undefined> {
  const deadline = Deadline.in(preflightMs);
  const journal = Journal.read();
  const site = factQueries(deadline, journal?.options);
  const set = requiredValue(await site.ownSet());
  // This applies even if the node has not joined yet: the run has already changed its names, links and services.
  if (journal?.unfinished) {
    throw new Refusal([problem('a run of the set-up was interrupted', remedy`roll it back first with ${rollbackCmd}`)]);
  }
  if (set === undefined) return undefined;
  if (!journal)
    throw new Refusal(['there is no journal of the set-up (/var/lib/xcatha/journal.json): undo it by hand']);
  const { directory, ip, hostname, database } = journal.options;
  const cluster = requiredCluster(await site.cluster());
  const { node, clusterNodes } = cluster;
  const others = clusterNodes.filter((name) => name !== node);
  const common = { node, others, directory, set, database, ip, journal, hold: new OwnerLease(directory, node, log) };
  const survey = { common, main: { ip, hostname }, cluster, site, deadline };
  if (withoutStorage) return contextWithoutStorage(survey);
  const context = await contextWithStorage(survey);
  return { ...context, kept: await keptAddresses(context, keepAddress, cluster.cib, deadline) };
}

/** What is known before the shared directory is read. */
interface Survey {
  /** The part of the context that is the same with and without the storage. */
  readonly common: Pick<
    RemovalContext,
    'node' | 'others' | 'directory' | 'set' | 'database' | 'ip' | 'journal' | 'hold'
  >;
  /** The main virtual address. */
  readonly main: VirtualAddress;
  readonly cluster: Cluster;
  readonly site: FactQueries;
  readonly deadline: Deadline;
}

/** The context for --without-storage, which never reads the shared directory. @throws Refusal. */
async function contextWithoutStorage({ common, main, cluster, site }: Survey): Promise<RemovalContext> {
  refuse(discardDataProblem(cluster.situation.activeNode));
  const configured = (await site.settings())?.attachments ?? [];
  const attachments = [...configured, ...attachedPaths()].map(({ path }) => path);
  return {
    ...common,
    manifest: undefined,
    isElsewhere: false,
    replacedBy: undefined,
    claim: undefined,
    linked: [],
    virtual: [main, ...registeredExtraVips(cluster.cib)],
    attachments: toSharedPaths(common.directory, outermostPaths(attachments)),
    takesData: false,
    withoutStorage: true,
  };
}

/** Decides whether this node copies the data back, and which paths it detaches. @throws Refusal; Failure `storage-*`. */
async function contextWithStorage(survey: Survey): Promise<RemovalContext> {
  const { common, main, cluster, site, deadline } = survey;
  const { node, directory, database } = common;
  const storage = requiredValue(await site.storage());
  const { manifest, owner, records } = storage;
  const { state, paths, isElsewhere, hasBegunCopy } = await examineData(survey, storage);
  refuse(removalProblem(state));

  const replacedBy = isDataSetSuperseded(state) ? manifest?.set : undefined;
  const ownManifest = replacedBy === undefined ? manifest : undefined;
  const holdsData = (state.active ?? state.lastOwner ?? node) === node;
  if (ownManifest) refuseStaleShares(cluster);
  if (holdsData && records.some((record) => record.node === node && record.former))
    throw new Refusal([`the virtual address has changed since ${node} was set up: first run xcatha-setup here`]);

  const attached = ownManifest
    ? [...paths, ...(await sharedServiceDirectories(directory, deadline))]
    : standardPaths(database);
  // Once everything has been copied, the shared directory is no longer needed.
  const isFinishingCopy = manifest === undefined && hasBegunCopy;
  return {
    ...common,
    virtual: [main, ...(state.registered ? registeredExtraVips(cluster.cib) : recordedExtraVips(records))],
    manifest: ownManifest,
    isElsewhere,
    replacedBy,
    peerMount: state.peerMount,
    claim: owner?.claim,
    isUnused: owner?.bySetup,
    takesData: ownManifest ? holdsData : isFinishingCopy,
    attachments: toSharedPaths(directory, outermostPaths(attached)),
    linked: ownManifest ? paths.filter((path) => !ownManifest.paths.includes(path)) : [],
  };
}

interface ExaminedData {
  readonly state: RemovalState;
  /** The paths whose data is in the shared directory; the standard ones if it has no manifest. */
  readonly paths: readonly string[];
  /** Another node has used the data last and copied it back, so a removal that was begun on this node is obsolete. */
  readonly isElsewhere: boolean;
  /** An earlier removal on this node has begun to copy the data back. */
  readonly hasBegunCopy: boolean;
}

/** Finds out which node has the data, and how far earlier removals have come. */
async function examineData(
  { common, cluster, site }: Survey,
  { manifest, owner }: StorageFacts,
): Promise<ExaminedData> {
  const { node, directory, set, database } = common;
  const { cib, clusterNodes, situation } = cluster;
  const registered = registeredParameters(cib) !== undefined;
  const copiedBack = manifest?.set === set ? undefined : requiredValue(await site.copiedBack());
  const lastProgress = lastCopyProgress(set);
  const isElsewhere = copiedBack === set && lastProgress?.claim !== owner?.claim;
  const progress = isElsewhere ? undefined : lastProgress;
  const paths = manifest ? await pathsOf(manifest, directory, cib) : standardPaths(database);
  const copied = progress?.paths;
  const state: RemovalState = {
    node,
    directory,
    set,
    found: manifest?.set,
    copiedBack,
    registered,
    copyingBack: copied !== undefined && paths.some((path) => !copied.includes(path)),
    active: registered ? situation.activeNode : undefined,
    // A node of a former cluster cannot take the data.
    lastOwner: clusterNodes.find((name) => name === owner?.node),
    peerMount: findPeerMount({ cib, situation, node }, directory),
  };
  return { state, paths, isElsewhere, hasBegunCopy: progress?.claim !== undefined };
}

/** @throws Refusal if this node has yet to get the current data of a retired share. */
function refuseStaleShares({ cib, node }: Cluster): void {
  const shares = staleSharesByNode(cib)[node];
  if (!shares) return;
  refuse(problem(`${node} still has its old content of ${shares.join(', ')}`, { command: retireCommand({ shares }) }));
}

/** All paths whose data is on the shared directory, also those that an administrator has added to the parameter `links` by hand. */
async function pathsOf(manifest: Manifest, directory: string, cib: Cib): Promise<string[]> {
  const links = primitives(cib)
    .filter(({ attributes }) => attributes.type === shareddata.type)
    .map((resource) => nvpairValues(resource, 'instance_attributes'))
    .filter((parameters) => trimSlash(parameters.directory ?? '') === directory)
    .flatMap((parameters) => wordsOf(parameters.links).map(trimSlash));
  const standard = standardPaths(manifest.database);
  // DIRECTORY/etc, for example, exists without being a copy of /etc.
  const added = links.filter((path) => !standard.some((own) => isBelow(own, [path])));
  const paths: string[] = [];
  for (const path of new Set([...manifest.paths, ...added])) {
    if (standard.includes(path) || (await existsOnStorage(directory, `${directory}${path}`))) paths.push(path);
  }
  return paths;
}
