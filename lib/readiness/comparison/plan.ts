import { type Finding, type Message, shortListText } from '../../findings/finding';
import { remedyText } from '../../findings/remedy';
import { Deadline } from '../../ocf/deadline';
import { errorText } from '../../ocf/failure';
import { keyFromCorosync } from '../../pacemaker/attribute-records';
import { type AccountsForecast, forecastAccounts, summarizeHost } from '../../resources/host-files/accounts/summary';
import { accountMemoryOf, readHostRecord } from '../../resources/host-files/host-record';
import { movesAccounts } from '../../resources/host-files/own-files';
import { listOwnFiles } from '../../resources/host-files/passive';
import { obstacleFindings } from './checks';
import { ignoreFile } from './compared-paths';
import { comparisons, runComparisons } from './comparisons';
import { readReports } from './facts';
import { exclusionsOf } from './moving-files';
import { makePair } from './pair';
import { keyFromXcatCa, reportKey } from './report';
import { localJobs, scanHost } from './scan';
import { passiveJobFindings } from './state-findings';

const limitMs = 45_000;
const namedAccounts = 50;

/** A host that is about to be set up. */
interface Newcomer {
  readonly node: string;
  readonly clusterNodes: readonly string[];
  readonly directory: string;
  readonly shared: readonly string[];
  /** Whether another host has been set up before it. */
  readonly isLater: boolean;
}

/** The jobs of this host that would overwrite current files with those that a passive node has at the `shared` paths. Never throws. */
export function copyingJobProblems(directory: string | undefined, shared: readonly string[]): Finding[] {
  return passiveJobFindings(localJobs({ directory, shared }).filter(({ copies }) => copies));
}

export interface WarningsAndNotes {
  readonly warnings: readonly Message[];
  readonly notes: readonly Message[];
}

/** What the plan says of a new host's jobs, and of its differences from the host that is set up. Changes nothing, and never throws. */
export async function comparisonForPlan(host: Newcomer): Promise<WarningsAndNotes> {
  const alone = (...notes: Message[]) => ({ warnings: passiveJobFindings(localJobs(host)), notes });
  if (!host.isLater) return alone();
  const later = 'run xcatha-setup check after the set-up';
  try {
    const deadline = Deadline.in(limitMs);
    const key = keyFromCorosync() ?? (await keyFromXcatCa(host.directory, deadline));
    const others = await readReports(
      host.clusterNodes.filter((node) => node !== host.node),
      key,
      deadline,
    );
    const peers = others.filter((one) => 'listing' in one);
    const peer = peers.find(({ listing }) => listing.isActive) ?? peers[0];
    if (!key || !peer) {
      const obstacles = obstacleFindings(key !== undefined, others);
      return obstacles.length > 0 ? alone(...obstacles) : alone(`no other host has listed its files yet: ${later}`);
    }
    const { scope, ignored: ignoredByOthers } = peer.listing;
    const { listing } = await scanHost({ isActive: false, scope, ignoredByOthers }, key, {}, deadline);
    const { savedFiles } = peer.listing;
    const ownFiles = savedFiles && (await listOwnFiles(savedFiles, exclusionsOf(scope, ignoredByOthers), deadline));
    const pair = makePair(
      { ...listing, node: host.node, movesFiles: true, ownFiles },
      { ...peer.listing, node: peer.node },
      peer.node,
    );
    const findings = runComparisons(comparisons, pair).filter(
      ({ remedy = '', pending = [] }) => pending.length > 0 || remedyText(remedy) !== '',
    );
    const unread = pair.scope.tables ? [] : [`what xCAT's tables name is not compared yet: ${later}`];
    return {
      warnings: [
        ...findings.filter(({ severity }) => severity === 'warning'),
        ...accountWarnings(host.node, pair.forecast?.accounts),
      ],
      notes: [...findings.filter(({ severity }) => severity !== 'warning'), ...unread],
    };
  } catch (error) {
    return alone(`the hosts could not be compared (${errorText(error)}): ${later}`);
  }
}

/** What the plan of a host that is set up says of the accounts that the passive host has yet to merge. Changes nothing, and never throws. */
export async function accountsForPlan({
  node,
  clusterNodes,
}: Pick<Newcomer, 'node' | 'clusterNodes'>): Promise<Message[]> {
  try {
    const all = (await readReports(clusterNodes, reportKey(), Deadline.in(limitMs))).filter((one) => 'listing' in one);
    const active = all.find(({ listing }) => listing.savedFiles);
    const saved = active?.listing.savedFiles;
    const { isIgnored } = exclusionsOf(
      {},
      all.flatMap(({ listing }) => listing.ignored),
    );
    if (!saved?.accounts || !movesAccounts(isIgnored)) return [];
    const other = active?.node === node ? all.find((one) => one !== active) : undefined;
    const accounts =
      active?.node === node
        ? other?.listing.ownFiles?.accounts
        : await summarizeHost(accountMemoryOf(readHostRecord(saved.origin)));
    return accountWarnings(other?.node ?? node, accounts && forecastAccounts(saved.accounts, accounts, isIgnored));
  } catch {
    return [];
  }
}

function accountWarnings(node: string, forecast: AccountsForecast | undefined): Message[] {
  const verbs = { add: forecast?.added, change: forecast?.changed, delete: forecast?.deleted };
  const texts = Object.entries(verbs).flatMap(([verb, names = []]) =>
    names.length > 0 ? `${verb} ${shortListText(names, namedAccounts)}` : [],
  );
  if (texts.length === 0) return [];
  return [
    `${node} merges the management node's accounts, which will ${texts.join('; ')}. To keep accounts from moving, list /etc/passwd in ${ignoreFile}`,
  ];
}
