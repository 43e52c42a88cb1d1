import { Refusal } from '../../changes/runner/refusal';
import { pingId, preferenceId } from '../../cluster/configuration/model';
import { shareddata } from '../../cluster/configuration/resources';
import { propertySets, readPropertySet } from '../../cluster/property-set';
import { withClusterSettings } from '../../cluster/state/current-record';
import { isStarted } from '../../cluster/state/status';
import { features } from '../../features/features';
import { isProblem } from '../../findings/finding';
import { type Fact, requiredValue, valueIfKnown } from '../../inspection/fact';
import type { Cluster } from '../../inspection/facts/cluster';
import type { Settings } from '../../inspection/facts/settings';
import { databaseTool, tar, toolFacts } from '../../inspection/facts/tools';
import type { FactQueries } from '../../inspection/queries';
import { toolFinding } from '../../inspection/rules/host';
import { Deadline } from '../../ocf/deadline';
import { type OptionTexts, optionTable } from '../../options';
import { type Cib, findConstraint, resourceParameters } from '../../pacemaker/cib';
import { provisionerFor } from '../../resources/database/provisioners';
import { readOwner } from '../../resources/shared-data/owner';
import { dataSetInUse } from '../../xcat/attached-data';
import { standardPaths } from '../../xcat/layout';
import type { Manifest } from '../../xcat/records/manifest';
import type { NodeRecord } from '../../xcat/records/node-record';
import { toOptionTexts } from '../setup/read-options';
import { recordedOptions } from '../setup/resolve-options';
import type { BackupIndex } from './format';

// What a backup and a restore of the tables need to know about the pair that is running.

const queryMs = 60_000;

/** What the index of a backup says about the pair. */
export type PairDescription = Omit<BackupIndex, 'format' | 'created' | 'trees' | 'siteFiles' | 'files'>;

/** The node that has the shared data, unless it is this one or the cluster knows of none. */
export function otherActiveNode(answer: Fact<Cluster | undefined>): string | undefined {
  const cluster = valueIfKnown(answer);
  const data = cluster?.situation.resources.find(({ id }) => id === shareddata.name);
  const [node] = data && isStarted(data) ? data.nodes : [];
  return node === cluster?.node ? undefined : node;
}

/** The claim with which this node has the data attached. Each start of the management node makes a new one. @throws Failure `storage-*`. */
export async function heldClaim(directory: string): Promise<string | undefined> {
  const owner = await readOwner(directory, Deadline.in(queryMs));
  return owner?.state === 'held' && dataSetInUse() ? owner.claim : undefined;
}

/** Describes the pair whose data is attached here. @throws Refusal if a program is missing; Error; Failure `storage-*`. */
export async function describePair(
  directory: string,
  site: FactQueries,
): Promise<{ readonly manifest: Manifest; readonly pair: PairDescription; readonly cib: Cib | undefined }> {
  const { manifest, owner, records } = requiredValue(await site.storage());
  const settings = await site.registered();
  const record = records.find(({ node }) => node === owner?.node) ?? records[0];
  if (!manifest || !owner || !settings || !record)
    throw new Error(`${directory} holds no complete data set; see xcatha-setup status`);
  const { set, database, paths } = manifest;
  const tools = toolFinding(toolFacts(), [tar, databaseTool(database)], true);
  if (isProblem(tools)) throw new Refusal([tools]);
  const cib = valueIfKnown(await site.cluster())?.cib;
  const pair: PairDescription = {
    node: owner.node,
    set,
    database,
    records,
    shares: paths.filter((path) => !standardPaths(database).includes(path)),
    versions: requiredValue(await site.versions()),
    serverUnit: (await provisionerFor(database)?.before(Deadline.in(queryMs)))?.unit,
    options: setupOptionsForRestore(settings, withClusterSettings(record, cib), cib),
  };
  return { manifest, pair, cib };
}

/**
 * Returns the options that would set the pair up on new hosts. Fencing is omitted, because the old devices may control other machines by
 * then.
 */
export function setupOptionsForRestore(settings: Settings, record: NodeRecord, cib: Cib | undefined): OptionTexts {
  const { directory, ip, database, attach } = settings;
  const { nic, filesystem, tuneCluster } = record;
  const ofFeatures: OptionTexts = Object.assign(
    {},
    ...features.map((one) => one.optionsOfPair?.(settings, record, cib)),
  );
  const texts = {
    ...toOptionTexts(recordedOptions(record)),
    // An administrator may have changed the settings in the cluster since the record was written.
    directory,
    nic,
    ip,
    database,
    attach,
    tuneCluster,
    ...(cib && clusterWideOptions(cib)),
    hostname: settings.hostname ?? record.hostname,
    netmask: String(settings.prefix ?? record.prefix),
    ...ofFeatures,
    device: ofFeatures.drbd === undefined ? filesystem?.device : undefined,
    fstype: filesystem?.type,
    mountOptions: filesystem?.options,
  };
  return Object.fromEntries(Object.entries(texts).filter(([, text]) => text !== undefined && String(text) !== ''));
}

/** These options apply to the pair, but only the host on which they were given has recorded them. */
function clusterWideOptions(cib: Cib) {
  const ping = resourceParameters(cib, pingId)?.host_list;
  // The ping agent also takes names, which a restore would refuse.
  const hasNames = ping !== undefined && optionTable.ping.problem(ping) !== undefined;
  return {
    ...(!hasNames && { ping }),
    // The recorded node may have been replaced since.
    prefer: findConstraint(cib, preferenceId)?.attributes.node,
    ...(readPropertySet(cib, propertySets.tuning) && { tuneCluster: true }),
  };
}
