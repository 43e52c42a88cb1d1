import { NotApplicable } from '../../inspection/fact';
import { accountFinding } from './account-findings';
import {
  credentialFinding,
  type DetailedFinding,
  minorFileFinding,
  pluginFinding,
  synclistFinding,
  takeoverFileFinding,
} from './file-findings';
import type { Pair } from './pair';
import { passiveWritesFinding } from './passive-writes-finding';
import { forwardingFinding, jobFinding, routeFinding, timeFinding } from './state-findings';

/** One respect in which two hosts are compared. `judge` may throw NotApplicable. */
export interface HostComparison {
  readonly id: string;
  readonly title: string;
  readonly judge: (pair: Pair) => DetailedFinding;
  /** `takeover`: a difference makes a passive node not ready. `note`: the result is no part of an exit code. */
  readonly weight: 'takeover' | 'warning' | 'note';
}

function withWeight(weight: HostComparison['weight']) {
  return (id: string, title: string, judge: HostComparison['judge']): HostComparison => ({ id, title, judge, weight });
}

const [takeover, warning, note] = [withWeight('takeover'), withWeight('warning'), withWeight('note')];

export const comparisons: readonly HostComparison[] = [
  takeover('nodes-synclists', 'the sources of the synclists are the same on all nodes', synclistFinding),
  takeover('nodes-plugins', "xCAT's plugins are the same on all nodes", pluginFinding),
  takeover('nodes-credentials', "xCAT's other users have the same credentials on all nodes", credentialFinding),
  takeover(
    'nodes-files',
    "xCAT's files and the services' configuration are the same on all nodes",
    takeoverFileFinding,
  ),
  takeover('nodes-forwarding', 'IP forwarding is the same on all nodes', forwardingFinding),
  takeover('nodes-routes', "all nodes have equivalent routes to xCAT's networks", routeFinding),
  takeover('nodes-time', 'all nodes would serve NTP to compute nodes', timeFinding),
  warning('nodes-users', 'the local users and groups are the same on all nodes', accountFinding),
  warning('nodes-jobs', "xCAT's scheduled jobs run on whichever node is active", jobFinding),
  warning(
    'nodes-own-copy',
    "nothing has been written to a passive node's local copy of a shared path",
    passiveWritesFinding,
  ),
  note('nodes-other-files', 'the other local files and the packages have been compared', minorFileFinding),
];

/** The findings of those comparisons that apply. */
export function runComparisons(chosen: readonly Pick<HostComparison, 'judge'>[], pair: Pair): DetailedFinding[] {
  return chosen.flatMap(({ judge }) => {
    try {
      return judge(pair);
    } catch (error) {
      if (error instanceof NotApplicable) return [];
      throw error;
    }
  });
}
