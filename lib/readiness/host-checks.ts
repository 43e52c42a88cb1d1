import { type Finding, mergeFindings, ok, problem, warning } from '../findings/finding';
import { remedy } from '../findings/remedy';
import { type Check, type CheckUser, takeoverCheck } from '../inspection/check';
import { type Fact, fact, NotApplicable, type Results, valueIfKnown, valueOrSkip } from '../inspection/fact';
import { factWrappers } from '../inspection/fact-wrappers';
import {
  accountDifferences,
  type Difference,
  interfaceDifferences,
  tableInterfaces,
} from '../inspection/facts/node-differences';
import { allVirtualAddresses } from '../inspection/facts/settings';
import { notSetUpFinding } from '../inspection/placement/placement-causes';
import { clusterOrSkip, settingsOrSkip, skipIfPassive } from '../inspection/preconditions';
import type { FactQueries, Facts } from '../inspection/queries';
import { interfaceFindings } from '../inspection/rules/dhcp';
import { versionProblems } from '../inspection/rules/node-mismatches';
import type { Deadline } from '../ocf/deadline';
import type { TableInterfaces } from '../xcat/records/data-set-origin';
import type { Host } from '../xcat/references/host-naming';
import { comparedVersions, type KnownHost, knownHosts, linksDownOf, readDescriptions } from './description';
import type { Requirements } from './requirements';

export function hostFactQueries(site: FactQueries, deadline: Deadline) {
  const { ofSetup, ofXcat } = factWrappers(site);
  return {
    descriptions: ofSetup(() => readDescriptions(deadline)),
    comparedVersions: ofXcat((database) => comparedVersions(database, site, deadline)),
    linksDown: fact(async () => linksDownOf(valueOrSkip(await site.addresses()))),
  };
}

export interface HostFacts extends Facts, Results<ReturnType<typeof hostFactQueries>> {
  /** Only in the readiness test, where they stand in for xCAT's tables and the shared files. */
  readonly needs?: Fact<Requirements>;
}

/** Compares this host with the descriptions of the others. */
export const hostAgreementChecks: readonly Check<HostFacts>[] = [
  takeoverCheck('nodes-versions', 'the nodes have the same xCAT, distribution and database server', versionFinding),
  takeoverCheck(
    'nodes-accounts',
    'the owners of shared files have the same UIDs and GIDs on all nodes',
    accountFinding,
  ),
  takeoverCheck('nodes-interfaces', "the interfaces that xCAT's tables name exist on all nodes", interfaceFinding),
];

/** The hosts to compare this one with. For a takeover, only the active one counts. @throws NotApplicable if none is known. */
function otherHosts(facts: HostFacts, user: CheckUser): KnownHost[] {
  settingsOrSkip(facts);
  const { cib, node, clusterNodes, situation } = clusterOrSkip(facts);
  const others = clusterNodes.filter((name) => name !== node && (user === 'check' || name === situation.activeNode));
  // A description outlasts the removal of its node, until Pacemaker stops there.
  const current = [...valueOrSkip(facts.descriptions)].filter(([name]) => !notSetUpFinding(cib, name));
  const hosts = knownHosts(others, new Map(current), valueIfKnown(facts.storage)?.records ?? []);
  if (hosts.length === 0) throw new NotApplicable('no other node has described itself: it is offline, or not set up');
  return hosts;
}

function byName<T extends { readonly node: string }>(hosts: readonly T[]): T[] {
  return hosts.toSorted((one, other) => one.node.localeCompare(other.node));
}

function versionFinding(facts: HostFacts, user: CheckUser): Finding {
  const others = otherHosts(facts, user);
  const own = valueOrSkip(facts.comparedVersions);
  const wrong = others.flatMap((other) =>
    // Other checks report a database server that is missing.
    versionProblems({ databaseVersion: other.databaseVersion, ...own }, other).map(
      (found): Finding => (other.isRecorded ? { ...found, severity: 'warning' } : found),
    ),
  );
  return mergeFindings(
    ok([own.xcatVersion, own.distribution, own.databaseVersion].filter(Boolean).join(', ')),
    ...wrong,
  );
}

function accountFinding(facts: HostFacts, user: CheckUser): Finding {
  const others = otherHosts(facts, user).flatMap(({ node, accounts }) => (accounts ? [{ node, accounts }] : []));
  const owners = facts.needs ? valueOrSkip(facts.needs).owners : valueOrSkip(facts.owners);
  if (!owners || others.length === 0) throw new NotApplicable('no other node has listed its accounts');
  const hosts = byName([...others, { node: clusterOrSkip(facts).node, accounts: valueOrSkip(facts.accounts) }]);
  // The account names of the node that the data came from are the reference.
  hosts.sort((one, other) => Number(other.node === owners.from) - Number(one.node === owners.from));
  const different = accountDifferences(owners, hosts, settingsOrSkip(facts).directory);
  return mergeFindings(
    ok(`${owners.users.length + owners.groups.length} beside root`),
    ...different.map(({ text, advice }) => warning(text, advice)),
  );
}

function interfaceFinding(facts: HostFacts, user: CheckUser): Finding {
  const named = namedInterfaces(facts);
  const { hostname, ip } = settingsOrSkip(facts);
  const { node } = clusterOrSkip(facts);
  const hosts = hostsWithUsableAddresses(facts, user);
  const differencesOf = (compared: readonly Host[]) => interfaceDifferences(named, compared, hostname, ip);
  const different = differencesOf(hosts);
  if (user === 'readiness') {
    // An interface that the active node lacks too makes no difference in a failover.
    const { addresses = [] } = hosts.find((host) => host.node !== node) ?? {};
    const anyway = differencesOf(hosts.map((host) => ({ ...host, addresses }))).map(({ text }) => text);
    const own = different.filter(({ text, nodes }) => nodes?.includes(node) && !anyway.includes(text));
    return mergeFindings(...own.map(missingInterfaceFinding));
  }
  const sources = different.map(({ source }) => source);
  // If site.dhcpinterfaces names an interface that a node lacks, the other DHCP findings only follow from that.
  const rest = sources.includes('site.dhcpinterfaces') ? [] : interfaceFindings(facts, sources);
  const evidence = named.dhcp || named.networks.join(', ') || 'none is named';
  return mergeFindings(ok(evidence), ...different.map(missingInterfaceFinding), ...rest);
}

function namedInterfaces(facts: HostFacts): TableInterfaces {
  if (facts.needs) {
    const { interfaces } = valueOrSkip(facts.needs);
    if (!interfaces) throw new NotApplicable('the active node could not read its tables');
    return interfaces;
  }
  skipIfPassive(facts);
  const { site, networks } = valueOrSkip(facts.tables);
  return tableInterfaces(site, networks);
}

/** This host and the others, with their own addresses. Those of a passive node count only on an interface that is up. */
function hostsWithUsableAddresses(facts: HostFacts, user: CheckUser): Host[] {
  const { node, situation } = clusterOrSkip(facts);
  const virtual = allVirtualAddresses(settingsOrSkip(facts)).map(({ ip }) => ip);
  const others = otherHosts(facts, user).filter(({ addresses }) => addresses);
  if (others.length === 0) throw new NotApplicable('no other node has listed its addresses');
  const own = { node, addresses: valueOrSkip(facts.addresses), linksDown: valueOrSkip(facts.linksDown) };
  return byName([...others, own]).map(({ node: name, addresses = [], linksDown = [] }) => ({
    node: name,
    addresses: addresses
      .filter(({ ip }) => !virtual.includes(ip))
      .filter(({ nic }) => name === situation.activeNode || !linksDown.includes(nic)),
  }));
}

function missingInterfaceFinding({ source, text, advice }: Difference): Finding {
  // Only Kea uses networks.mgtifname.
  const report = source === 'networks.mgtifname' ? warning : problem;
  return report(text, remedy`bring it up with its address, or name another one: ${advice}`);
}
