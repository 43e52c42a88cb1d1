import { errorToRefusal, Refusal, refuseProblems, XcatMissing } from '../../changes/runner/refusal';
import type { SharedDirectoryInfo } from '../../changes/runner/relay/protocol';
import { checkTemplates } from '../../cluster/configuration/render';
import { registeredAddresses } from '../../cluster/state/colocated';
import type { ProvidedStorage } from '../../features/feature';
import { storageFeature } from '../../features/features';
import { type Finding, isProblem, type Message } from '../../findings/finding';
import { resolveInterface } from '../../host/network/add-address';
import type { NicAddress } from '../../host/network/addresses';
import { requiredValue, valueIfKnown, valueOrSkip } from '../../inspection/fact';
import type { Cluster } from '../../inspection/facts/cluster';
import type { StorageFacts } from '../../inspection/facts/shared-directory';
import {
  databaseTool,
  dbiDriver,
  moduleFacts,
  optionalTools,
  requiredTools,
  rsync,
  tar,
  toolFacts,
} from '../../inspection/facts/tools';
import { bootMountFinding } from '../../inspection/rules/boot-mounts';
import { quorumDeviceFinding } from '../../inspection/rules/cluster';
import { keaDdnsFinding } from '../../inspection/rules/dhcp';
import { toolFinding } from '../../inspection/rules/host';
import { resolverFinding } from '../../inspection/rules/names';
import { dependentNameFindings } from '../../inspection/rules/needed-names';
import { netmaskWarning } from '../../inspection/rules/netmask';
import { interfaceStateProblem, nodeRunningGroup, vipPlacementProblem } from '../../inspection/rules/prerequisites';
import { exportsFinding } from '../../inspection/rules/services';
import { accessFindings, directoryFinding } from '../../inspection/rules/storage';
import { bootAddressFinding } from '../../inspection/rules/vip';
import type { setupFactQueries } from '../../inspection/setup-queries';
import type { Journal } from '../../journal/journal';
import type { Deadline } from '../../ocf/deadline';
import { directoryLocationProblem, type SetupOptions } from '../../options';
import { refuseMysql } from '../../resources/database/mariadb/server';
import { provisionerFor } from '../../resources/database/provisioners';
import type { DatabaseLocation } from '../../xcat/cfgloc';
import { notInstalledReason } from '../../xcat/installation';
import { type ExaminedCluster, examineCluster } from './cluster-preflight';
import { storageAwaitsFencing } from './early-fencing';

type Site = ReturnType<typeof setupFactQueries>;

/** Collects problems, so that one refusal names as many as possible. */
export class Problems {
  readonly found: Message[] = [];

  get any(): boolean {
    return this.found.length > 0;
  }

  add(...problems: readonly (Message | undefined)[]): void {
    this.found.push(...problems.filter((one) => one !== undefined));
  }

  /** Returns the result of a check. If it throws, adds its problems and returns undefined. */
  async attempt<T>(check: () => T | Promise<T>): Promise<T | undefined> {
    try {
      return await check();
    } catch (error) {
      this.add(...errorToRefusal(error).problems);
      return undefined;
    }
  }

  refusal(): Refusal {
    return new Refusal(this.found);
  }
}

/** What every phase of the preflight works with. */
interface Survey {
  readonly options: SetupOptions;
  readonly earlier: Journal | undefined;
  readonly relayed: SharedDirectoryInfo | undefined;
  readonly site: Site;
  readonly deadline: Deadline;
  readonly problems: Problems;
}

/** The result of the first phase: what does not depend on the data set. */
interface ExaminedHost extends Survey, ExaminedCluster {
  /** The virtual address, with its interface and prefix on this node. */
  readonly address: NicAddress;
  /** The addresses that this node has now. */
  readonly held: readonly NicAddress[];
  /** Set if a feature provides the shared directory, as --drbd does. */
  readonly provided: ProvidedStorage | undefined;
  /** Undefined if a preliminary step must mount the shared directory first. */
  readonly storage: StorageFacts | undefined;
}

/** A host whose shared directory could be examined. */
export interface Host extends ExaminedHost {
  readonly storage: StorageFacts;
}

/** Checks what does not depend on the data set. @throws XcatMissing; Refusal. */
export async function examineHost(survey: Survey): Promise<ExaminedHost> {
  const { options, relayed, site, deadline, problems } = survey;
  const examined = await problems.attempt(() => examineCluster(site, options, deadline));
  const placed = await problems.attempt(() => placeVip(site, options, examined?.cluster));
  if (options.database === 'mariadb') await problems.attempt(() => refuseMysql(deadline));
  problems.add(...(await bootMountFindings(site)).filter(isProblem));
  const isProvided = storageFeature.isRequested(options);
  await problems.attempt(() => checkTemplates(options.templates, isProvided ? [storageFeature.sampleResource()] : []));
  const provided = examined && (await problems.attempt(() => storageFeature.examine({ ...survey, ...examined })));
  const needsFencing = examined !== undefined && (await storageAwaitsFencing(site, options, examined.cluster));
  const isUnmounted = needsFencing || (isProvided && !provided?.canBeExamined);
  const storage =
    relayed?.storage ??
    (isUnmounted ? undefined : await problems.attempt(() => usableStorage(site, options.directory, provided)));
  const missing = await site.missingOfXcat();
  const installable = notInstalledReason() !== undefined;
  if (!problems.any && installable) throw new XcatMissing(missing);
  // What this run installs itself is not a problem.
  if (!installable || options.xcatInstall === undefined) problems.add(...missing);
  if (!examined || !placed || problems.any) throw problems.refusal();
  return { ...survey, ...examined, ...placed, provided, storage };
}

/** Determines the interface and prefix of the virtual address on this node. @throws Refusal. */
async function placeVip(site: Site, { ip, nic, netmask }: SetupOptions, cluster: Cluster | undefined) {
  const link = await site.link(nic);
  const held = valueOrSkip(await site.addresses());
  const isManaged = cluster !== undefined && nodeRunningGroup(cluster) === cluster.node;
  refuseProblems(
    interfaceStateProblem(link.nic, link.state) ?? vipPlacementProblem(ip, link.nic, netmask, held, isManaged),
  );
  return { address: resolveInterface(ip, link.text, netmask, held), held };
}

/** @throws Refusal where the shared directory is missing or unusable; Failure `storage-*`. */
async function usableStorage(site: Site, directory: string, provided: ProvidedStorage | undefined) {
  const storage: StorageFacts = { ...requiredValue(await site.storage()), ...provided?.expected };
  refuseProblems(directoryFinding(directory, storage));
  const place = storage.real === directory ? undefined : directoryLocationProblem(storage.real);
  if (place) throw new Refusal([`${directory} leads to ${storage.real}, which ${place}`]);
  refuseProblems(accessFindings(directory, storage).find(isProblem));
  return storage;
}

/** Returns what may be corrected after the set-up, and so does not stop it. `ofAddresses` is listed after the main address's findings. */
export async function hostWarnings(
  host: Host,
  ofAddresses: readonly (Finding | undefined)[],
  hasExternalDns: boolean,
): Promise<(Finding | undefined)[]> {
  const { site, cluster, findings, address, storage } = host;
  const { ip } = address;
  return [
    ...findings,
    netmaskWarning(address, withoutVirtual(host)),
    bootAddressFinding(ip, valueIfKnown(await site.persistent()) ?? []),
    ...ofAddresses,
    ...(await bootMountFindings(site)),
    ...dependentNameFindings(valueIfKnown(await site.dependentNames()) ?? [], cluster, (await site.corosync()) ?? ''),
    hasExternalDns ? undefined : resolverFinding(ip, valueIfKnown(await site.resolverObstacle())),
    toolFinding(valueOrSkip(await site.tools()), optionalTools, false),
    storage.manifest ? undefined : keaDdnsFinding(valueIfKnown(await site.missingKeaDdns())),
    quorumDeviceFinding(valueIfKnown(await site.clusterUnits()) ?? []),
    exportsFinding(valueIfKnown(await site.exportsWithoutFsid()) ?? [], storage.type),
  ];
}

async function bootMountFindings(site: Site): Promise<Finding[]> {
  return (valueIfKnown(await site.competingMounts()) ?? []).map(bootMountFinding);
}

/** This node's addresses, without those that the cluster has started. */
export function withoutVirtual({ held, cluster }: Host): NicAddress[] {
  const virtual = registeredAddresses(cluster.cib).map(({ ip }) => ip);
  return held.filter(({ ip }) => !virtual.includes(ip));
}

/**
 * Returns what this node lacks for a set-up or restore: programs, the database server, and Perl's driver for it. `cfgloc` is that of the
 * data which this node is to use, if it can be read. @throws Error if Perl does not run.
 */
export async function softwareProblems(
  { database, ip, restore }: SetupOptions,
  cfgloc: DatabaseLocation | undefined,
  deadline: Deadline,
): Promise<Message[]> {
  const tools = [...requiredTools, rsync, ...(restore?.backup ? [tar] : [])];
  const installed = toolFacts();
  if (database !== 'sqlite') {
    const driver = dbiDriver(database, cfgloc?.word);
    tools.push(databaseTool(database), driver);
    // The tables will be migrated.
    if (cfgloc?.engine === 'sqlite' && !restore?.backup) tools.push(databaseTool('sqlite'));
    Object.assign(installed, await moduleFacts(driver, deadline));
  }
  return [...(provisionerFor(database)?.missing(ip) ?? []), ...[toolFinding(installed, tools, true)].filter(isProblem)];
}
