import type { Finding, Message } from '../../findings/finding';
import { remedyText } from '../../findings/remedy';
import { Deadline } from '../../ocf/deadline';
import { errorText } from '../../ocf/failure';
import { obstacleFindings } from './checks';
import { comparisons, runComparisons } from './comparisons';
import { readPeers } from './facts';
import { keyFromCorosync, keyFromXcatCa } from './key';
import { makePair } from './pair';
import { localJobs, scanHost } from './scan';
import { passiveJobFindings } from './state-findings';

const limitMs = 45_000;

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
    const others = await readPeers(host, key, deadline);
    const peers = others.filter((one) => 'listing' in one);
    const peer = peers.find(({ listing }) => listing.isActive) ?? peers[0];
    if (!key || !peer) {
      const obstacles = obstacleFindings(key !== undefined, others);
      return obstacles.length > 0 ? alone(...obstacles) : alone(`no other host has listed its files yet: ${later}`);
    }
    const { scope, ignored: ignoredByOthers } = peer.listing;
    const { listing } = await scanHost({ isActive: false, scope, ignoredByOthers }, key, {}, deadline);
    const pair = makePair({ ...listing, node: host.node }, { ...peer.listing, node: peer.node }, peer.node);
    const findings = runComparisons(comparisons, pair).filter(
      ({ remedy = '', pending = [] }) => pending.length > 0 || remedyText(remedy) !== '',
    );
    const unread = pair.scope.tables ? [] : [`what xCAT's tables name is not compared yet: ${later}`];
    return {
      warnings: findings.filter(({ severity }) => severity === 'warning'),
      notes: [...findings.filter(({ severity }) => severity !== 'warning'), ...unread],
    };
  } catch (error) {
    return alone(`the hosts could not be compared (${errorText(error)}): ${later}`);
  }
}
