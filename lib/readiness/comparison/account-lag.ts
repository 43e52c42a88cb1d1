import { type Finding, warning } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import { bootId } from '../../host/run-state';
import type { Deadline } from '../../ocf/deadline';
import { onlyReadable } from '../../pacemaker/attribute-records';
import { type AccountVersions, lagOf } from '../../resources/host-files/accounts/versions';
import { readLastRun } from '../../resources/host-files/report';
import { dataSetInUse } from '../../xcat/attached-data';
import { timerAdvice } from '../verdict';
import { type Header, readHeaders, reportKey } from './report';

/** What `status` says of the passive hosts' accounts. */
export interface AccountLag {
  /** By node, what is no fault yet. */
  readonly remarks: ReadonlyMap<string, string>;
  readonly findings: readonly Finding[];
}

/** @throws Failure as runToEnd. */
export async function readAccountLag(deadline: Deadline): Promise<AccountLag> {
  const headers = [...onlyReadable(await readHeaders(reportKey(), deadline))];
  const isOwn = ({ boot }: Header) => boot === bootId();
  // The active node may have saved more than it has published.
  if (dataSetInUse()) {
    const others = headers.filter(([, header]) => !isOwn(header));
    return judgeAccountLag(readLastRun()?.listing?.accountVersions, others, Date.now() / 1000);
  }
  const [, active] = headers.find(([, header]) => header.isActive && !isOwn(header)) ?? [];
  const passive = headers.filter(([, header]) => header !== active);
  return judgeAccountLag(active?.savedAccounts, passive, Date.now() / 1000);
}

/** `now` is in seconds since 1970. */
export function judgeAccountLag(
  saved: AccountVersions | undefined,
  passive: readonly (readonly [node: string, header: Pick<Header, 'mergedAccounts'>])[],
  now: number,
): AccountLag {
  const remarks = new Map<string, string>();
  const findings: Finding[] = [];
  if (!saved) return { remarks, findings };
  for (const [node, { mergedAccounts }] of passive) {
    if (!mergedAccounts) {
      remarks.set(node, 'its release of xcatha merges the accounts only at a takeover');
      continue;
    }
    const { version, error, revoked } = mergedAccounts;
    const lag = lagOf(version, saved, now);
    if (lag === 'due') remarks.set(node, 'it has yet to merge the latest accounts');
    if (lag === 'overdue') findings.push(overdueFinding(node, error));
    if (lag === 'none' && revoked !== undefined) {
      const evidence = `accounts are locked, deleted or damaged only on ${node}, and open on the active node: ${revoked}`;
      findings.push(warning(evidence, remedy`to see how to settle that ${{ command: 'xcatha-setup check' }}`));
    }
  }
  return { remarks, findings };
}

function overdueFinding(node: string, error: string | undefined): Finding {
  const evidence = `${node} has not merged the latest accounts, so access that you have revoked may still work there`;
  if (error === undefined) return warning(evidence, timerAdvice(node));
  return warning(`${evidence}: ${error}`, 'remove the cause; xcatha tries again within a minute');
}
