import { type Finding, listText, problem, warning } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import { firstLabel } from '../../host/names/hosts-file';
import { conflictingAddress, namesOfAddress } from '../../host/names/name-service';
import type { SetupOptions } from '../../options';
import { standardPaths } from '../../xcat/layout';
import type { DataSetOrigin } from '../../xcat/records/data-set-origin';
import type { Manifest } from '../../xcat/records/manifest';
import type { NodeRecord } from '../../xcat/records/node-record';
import { type AccountsOfNode, accountDifferences } from '../facts/node-differences';
import type { Versions } from '../facts/versions';

/** Returns a record without the nodes that were removed from the cluster, which are no longer waited for. A `successor` replaces them. */
export function withoutRemovedNodes(
  record: NodeRecord,
  clusterNodes: readonly string[],
  successor?: string,
): NodeRecord {
  if (!record.nodes) return record;
  const nodes = record.nodes.flatMap((name) => (clusterNodes.includes(name) ? name : (successor ?? [])));
  return { ...record, nodes: [...new Set(nodes)] };
}

/** Why the list of nodes cannot be used: it must have this node, and all that have joined. */
export function nodeListProblem(
  node: string,
  nodes: readonly string[] | undefined,
  records: readonly NodeRecord[],
): Finding | undefined {
  const given = nodes?.join(',');
  if (nodes && !nodes.includes(node)) {
    return problem(
      `--nodes was ${given} when the others were set up, without ${node}`,
      `give --nodes ${given},${node} to add it`,
    );
  }
  const omitted = records.map((record) => record.node).filter((name) => nodes && !nodes.includes(name));
  if (omitted.length === 0) return undefined;
  return problem(
    `--nodes ${given} leaves out ${listText(omitted)}, where xcatha-setup has run`,
    `give --nodes ${given},${omitted.join(',')}`,
  );
}

/**
 * Why a name cannot be used for the virtual address. With a cluster node's name, the cluster tools and name lookups would mistake the
 * active node for that node. A name that `hosts` (the text of /etc/hosts) maps to another address would resolve to that address.
 */
export function hostnameProblem(
  hostname: string,
  ip: string,
  clusterNodes: readonly string[],
  hosts: string,
): Finding | undefined {
  const taken = ['localhost', ...clusterNodes].find((name) => firstLabel(name) === firstLabel(hostname));
  if (taken !== undefined) {
    const whose = taken === 'localhost' ? 'of the loopback address' : `of the cluster node ${taken}`;
    return problem(`--hostname ${hostname} is the name ${whose}`, 'give the virtual address a name of its own');
  }
  const other = conflictingAddress(hosts, hostname, ip);
  if (other !== undefined) {
    return problem(
      `/etc/hosts gives ${hostname} the address ${other}, not ${ip}`,
      'correct that line, or give another name with --hostname',
    );
  }
  const node = clusterNodes.find((name) =>
    namesOfAddress(hosts, ip).some((alias) => firstLabel(alias) === firstLabel(name)),
  );
  if (node === undefined) return undefined;
  return problem(
    `${ip} is the address of the cluster node ${node} in /etc/hosts`,
    'the management node needs one of its own',
  );
}

/** These options cannot be changed in place: they are stored in xCAT's tables, in links and in the cluster configuration. */
export const removeFirstAdvice = 'to change it, first run xcatha-setup remove on each node that is set up';

export const changeAddressAdvice = 'to change it, run xcatha-setup on the active node with --change-address';

/** Why the requested database is not that of the data set; also checked on a node that has joined. */
export function databaseProblem({ directory, database }: SetupOptions, manifest: Manifest): Finding | undefined {
  if (manifest.database === database) return undefined;
  return problem(
    `${directory} holds a ${manifest.database} data set, not ${database}`,
    `give --database ${manifest.database}; ${removeFirstAdvice}`,
  );
}

/** The versions of another host. */
export interface HostVersions extends Versions {
  readonly node: string;
  /** It has published no description, so they are from the record of its last set-up, and may be outdated. */
  readonly isRecorded?: boolean;
}

/**
 * Why this node cannot join the data set on the shared directory. Versions are compared with those of the hosts that have joined, because
 * the manifest has the version that created the data, before any upgrade. Records count only if no host describes itself.
 */
export function joinProblems(
  { directory, database }: SetupOptions,
  manifest: Manifest,
  versions: Versions,
  others: readonly (HostVersions & Pick<NodeRecord, 'joined'>)[],
): Finding[] {
  if (manifest.database !== database) return [];
  const made = { node: 'the node that created the data set', xcatVersion: manifest.xcatVersion };
  const described = others.filter(({ isRecorded }) => !isRecorded);
  const compared: readonly HostVersions[] = [described, others].find(({ length }) => length > 0) ?? [made];
  const problems = [
    ...clockProblems(others, Date.now() / 1000),
    ...compared.flatMap((other) => versionProblems(versions, other)),
  ];
  const paths = standardPaths(database);
  if (paths.some((path) => !manifest.paths.includes(path))) {
    const both = `${manifest.paths.join(', ')}, expected ${paths.join(', ')}`;
    problems.push(problem(`${directory} holds ${both}`, 'use the same version of xcatha on all nodes'));
  }
  return problems;
}

/** One problem for each version that differs between this node and a node that has joined. */
export function versionProblems(here: Versions, there: HostVersions): Finding[] {
  const { node, isRecorded } = there;
  const advice = 'install the same version on all nodes';
  const compared: readonly (readonly [string, string | undefined, string | undefined])[] = [
    ['xCAT', here.xcatVersion, there.xcatVersion],
    ['the distribution', here.distribution, there.distribution],
    ['the database server', here.databaseVersion, there.databaseVersion],
  ];
  return compared.flatMap(([what, mine, its]) => {
    if (its === undefined || mine === its) return [];
    if (!isRecorded) return problem(`${node} has ${what} ${its}, this node ${mine ?? 'none'}`, advice);
    return problem(
      `${node} had ${what} ${its} at its last set-up, this node has ${mine ?? 'none'}`,
      `${advice}; if ${node} has it already, it reports that once it is online with this release of xcatha`,
    );
  });
}

/** The clock difference that is still harmless for certificates and logs. */
export const clockToleranceSeconds = 60;
export const clockAdvice = remedy`correct both clocks: ${{ command: 'chronyc makestep' }}`;

/**
 * Reports nodes whose join time is in this node's future, so their clocks are ahead. A clock that is behind cannot be told from an earlier
 * join. `now` is the local time, in seconds since 1970.
 */
export function clockProblems(records: readonly Pick<NodeRecord, 'node' | 'joined'>[], now: number): Finding[] {
  return records.flatMap(({ node, joined }) => {
    const ahead = Math.round((joined ?? 0) - now);
    if (ahead <= clockToleranceSeconds) return [];
    return problem(`the clock of ${node} is at least ${ahead} s ahead of this node's`, clockAdvice);
  });
}

/** Warns about accounts that own shared files and have another UID or GID on this node. */
export function accountWarnings(
  origin: DataSetOrigin | undefined,
  hosts: readonly Pick<NodeRecord, 'node' | 'accounts'>[],
  own: AccountsOfNode,
  directory: string,
): Finding[] {
  if (!origin) return [];
  // The node that the data came from goes first, because its account names are the reference.
  const others = hosts
    .flatMap(({ node, accounts }) => (accounts && node !== own.node ? [{ node, accounts }] : []))
    .sort((one, other) => Number(other.node === origin.node) - Number(one.node === origin.node));
  return accountDifferences(origin.owners, [...others, own], directory).map((one) => warning(one.text, one.advice));
}
