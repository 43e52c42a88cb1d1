import { randomUUID } from 'node:crypto';
import { OwnerLease } from '../../changes/runner/owner-lease';
import { askForSharedDirectory } from '../../changes/runner/relay/active-node';
import type { PreparationStep, SetupContext } from '../../changes/runner/step';
import { isAddressId } from '../../cluster/configuration/colocated';
import { vip } from '../../cluster/configuration/resources';
import { registeredAddresses } from '../../cluster/state/colocated';
import type { Finding } from '../../findings/finding';
import type { NicAddress } from '../../host/network/addresses';
import { isIPv4, sameNetwork } from '../../host/network/ip-address';
import type { VirtualAddress } from '../../host/network/virtual-address';
import { valueIfKnown, valueOrSkip } from '../../inspection/fact';
import type { Cluster } from '../../inspection/facts/cluster';
import { localSiteTable } from '../../inspection/facts/local-xcat';
import { unsharedFindings } from '../../inspection/rules/data';
import { accountWarnings } from '../../inspection/rules/node-mismatches';
import { setupFactQueries } from '../../inspection/setup-queries';
import { Journal } from '../../journal/journal';
import { Deadline } from '../../ocf/deadline';
import type { Log } from '../../ocf/log';
import type { ResolvedOptions, SetupOptions } from '../../options';
import { firewallWarnings } from '../../readiness/firewall';
import { readSavedSite } from '../../resources/saved-state/saved-site';
import { savedStateIn } from '../../resources/saved-state/saved-state';
import { configuredSharedPaths, standardPaths } from '../../xcat/layout';
import { managementHosts } from '../../xcat/records/management-hosts';
import type { NodeAddress } from '../../xcat/records/node-record';
import { preliminaryFencingStep } from './early-fencing';
import { examineHost, type Host, hostWarnings, Problems, softwareProblems } from './host-preflight';
import { type Admission, admit, type Member } from './member-preflight';

const preflightMs = 60_000;

/**
 * Checks the node, the cluster and the shared directory without changing anything, and builds the context of the set-up. If a preliminary
 * step must first make the shared directory available, returns that step instead.
 * @throws XcatMissing if that is the only problem; otherwise Refusal with every problem found. Checks that depend on a failed one are
 * skipped.
 */
export async function preflight(
  options: SetupOptions,
  earlier: Journal | undefined,
  log: Log,
): Promise<SetupContext | PreparationStep> {
  const relayed = await askForSharedDirectory(options);
  const deadline = Deadline.in(preflightMs);
  const site = setupFactQueries(deadline, options);
  const host = await examineHost({ options, earlier, relayed, site, deadline, problems: new Problems() });
  const { cluster, provided, storage, problems } = host;
  problems.add(...(await softwareProblems(options, valueIfKnown(await site.cfgloc()), deadline)));
  if (storage) return buildContext(await admit({ ...host, storage }), log);
  if (problems.any) throw problems.refusal();
  return provided ? provided.preliminaryStep(log) : preliminaryFencingStep(options, cluster);
}

/** Builds the context of the set-up's steps, with the warnings that the plan shows. */
async function buildContext(admission: Admission, log: Log): Promise<SetupContext> {
  const { member, former, engines, resolved, versions, outside, extras, further, ofLocalNodes } = admission;
  const { options, site, deadline, cluster, ofCluster, storage, provided, address, records } = member;
  const { directory, database, restore } = options;
  const { node, clusterNodes } = cluster;
  const { manifest, origin } = storage;
  const { extraVips } = further;
  const journal = journalOfRun(member);
  const accounts = valueOrSkip(await site.accounts());
  const hasExternalDns = await usesExternalDns(member);
  const findings = [
    ...(await hostWarnings(member, further.warnings, hasExternalDns)),
    ...accountWarnings(origin, admission.otherHosts, { node, accounts }, directory),
  ];
  const inventory = manifest || restore ? undefined : await site.inventory();
  // Last, because without xcatd each table takes seconds to read.
  if (member.takesData && !manifest) {
    const virtual = [{ ...address, hostname: resolved.hostname }, ...extraVips] as const;
    const unshared = await hostOnlyFacts(member, virtual, resolved);
    findings.push(...unsharedFindings({ outside, ...unshared }, { directory, database, shares: extras.shares }));
  }
  return {
    ...ofCluster,
    ...resolved,
    ...extras,
    ...engines,
    ...provided?.context,
    options,
    address,
    former,
    extraVips,
    newNetmasks: idsWithNewPrefix(cluster, [address, ...extraVips]),
    ownAddresses: ownAddressesOf(member.held, [address, ...extraVips]),
    // Once a data set exists, the step "shares" handles the site's own paths.
    attachments: configuredSharedPaths(directory, standardPaths(database), manifest ? [] : extras.shares),
    node,
    clusterNodes,
    manifest,
    origin,
    owner: storage.owner,
    fileSystem: storage.type,
    ownFileSystem: storage.ownFileSystem,
    relayed: member.relayed,
    records,
    activeOn: member.activeOn,
    isNew: member.isNew,
    departed: member.departed,
    versions,
    accounts,
    inventory,
    hasExternalDns,
    journal,
    mode: journal.mode,
    set: manifest?.set ?? journal.set,
    hold: new OwnerLease(directory, node, log),
    warnings: [
      ...ofLocalNodes,
      ...findings.filter(hasRemedy),
      ...(await firewallWarnings(site, deadline)),
      ...member.fencingWarnings,
      ...extras.warnings,
    ],
  };
}

/** Whether site.externaldns is set in the shared data, or in this node's xCAT until the set-up has saved the site table there. */
export async function usesExternalDns({ options, storage, relayed, deadline }: Host): Promise<boolean> {
  const saved = relayed?.site ?? (storage.manifest && (await readSavedSite(savedStateIn(options.directory, deadline))));
  if (saved?.master) return saved.externalDns === true;
  // A restore does not use this node's tables.
  return !options.restore && (await localSiteTable()).externalDns === true;
}

/** Continues the journal of an interrupted run, or begins a new one. */
function journalOfRun({ options, earlier, former, cluster, storage, provided }: Member): Journal {
  if (earlier?.unfinished) return earlier;
  const { manifest } = storage;
  const set = manifest?.set ?? provided?.set ?? options.restore?.set ?? randomUUID();
  return Journal.begin({ options, mode: manifest ? 'join' : 'create', node: cluster.node, set }, former);
}

/** Finds what xCAT uses on this host alone, and where its data names a single host. */
async function hostOnlyFacts(
  { site, cluster, ofCluster, records }: Member,
  virtual: readonly [VirtualAddress, ...VirtualAddress[]],
  resolved: ResolvedOptions,
) {
  const nodes = managementHosts(cluster.clusterNodes, [cluster.node], resolved.nodes);
  return {
    hostFiles: await site.hostFiles(),
    webFiles: await site.webFiles(),
    mentions: await site.mentions({ virtual, nodes, records, clusterAddresses: ofCluster.clusterAddresses }),
  };
}

function hasRemedy(finding: Finding | undefined): finding is Finding {
  return Boolean(finding?.remedy);
}

/** Of the further addresses, the set-up changes only those that it has registered itself, with a prefix. */
function idsWithNewPrefix({ cib }: Cluster, planned: readonly NicAddress[]): string[] {
  return registeredAddresses(cib)
    .filter(({ id, prefix }) => id === vip.name || (isAddressId(id) && prefix !== undefined))
    .filter(({ ip, prefix }) => planned.some((one) => one.ip === ip && one.prefix !== prefix))
    .map(({ id }) => id);
}

/** This node's first address in each network. The kernel's primary one may be a former address of the host that becomes virtual. */
function ownAddressesOf(held: readonly NicAddress[], virtual: readonly { readonly ip: string }[]): NodeAddress[] {
  const own = held.filter(({ ip, nic }) => nic !== 'lo' && isIPv4(ip) && !virtual.some((one) => one.ip === ip));
  const firstBeside = ({ nic, ip, prefix }: NicAddress) =>
    own.find((other) => other.nic === nic && other.prefix === prefix && sameNetwork(other.ip, ip, prefix));
  return own.filter((address) => firstBeside(address) === address).map(({ nic, ip, prefix }) => ({ nic, ip, prefix }));
}
