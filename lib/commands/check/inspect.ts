import { drbdChecks, drbdFactQueries } from '../../features/drbd/checks';
import { extraVipChecks, extraVipFactQueries } from '../../features/extra-vips/checks';
import { unitChecks, unitFactQueries } from '../../features/units/checks';
import type { Finding, Severity } from '../../findings/finding';
import { trackWait } from '../../host/waiting';
import { afterXcatd } from '../../inspection/after-xcatd';
import type { Check } from '../../inspection/check';
import { NotApplicable, type Results, runQueries, valueIfKnown } from '../../inspection/fact';
import { type FactQueries, factQueries } from '../../inspection/queries';
import { certificateChecks } from '../../inspection/rules/certificates';
import { clusterChecks } from '../../inspection/rules/cluster';
import { dataChecks } from '../../inspection/rules/data';
import { databaseChecks } from '../../inspection/rules/database';
import { fencingChecks } from '../../inspection/rules/fencing';
import { groupChecks } from '../../inspection/rules/group';
import { groupStateChecks } from '../../inspection/rules/group-state';
import { hostChecks } from '../../inspection/rules/host';
import { nameChecks } from '../../inspection/rules/names';
import { nodeChecks } from '../../inspection/rules/nodes';
import { serviceNodeCheck } from '../../inspection/rules/service-nodes';
import { serviceChecks, serviceSettingChecks } from '../../inspection/rules/services';
import { storageChecks } from '../../inspection/rules/storage';
import { upgradeChecks } from '../../inspection/rules/upgrades';
import { networkChecks } from '../../inspection/rules/vip';
import { xcatChecks } from '../../inspection/rules/xcat';
import { skipUnansweredChecks } from '../../inspection/rules/xcatd-fault';
import { Deadline } from '../../ocf/deadline';
import { errorText } from '../../ocf/failure';
import { readinessCheck, verdictFactQueries } from '../../readiness/check';
import { localStateChecks } from '../../readiness/comparison/checks';
import { comparisonFactQueries } from '../../readiness/comparison/facts';
import type { DetailedFinding } from '../../readiness/comparison/file-findings';
import { askForReports } from '../../readiness/exchange';
import { firewallCheck, firewallFactQueries } from '../../readiness/firewall';
import { hostAgreementChecks, hostFactQueries } from '../../readiness/host-checks';
import { isSetUp } from '../../xcat/records/local-data-set';
import { backupCheck, backupFactQueries } from './backups';
import { withFullExitReasons } from './full-exit-reasons';
import { stuckBootFactQueries, stuckBootsCheck } from './stuck-boots';
import { restoreFactQueries, unfinishedRestoreCheck } from './unfinished-restore';

/** The questions behind all checks: the site's, and those that the higher layers bring. */
export function allFactQueries(deadline: Deadline) {
  const site = factQueries(deadline);
  return {
    ...site,
    ...hostFactQueries(site, deadline),
    ...comparisonFactQueries(site, deadline),
    ...verdictFactQueries(site, deadline),
    ...firewallFactQueries(site, deadline),
    ...extraVipFactQueries(site, deadline),
    ...unitFactQueries(site, deadline),
    ...drbdFactQueries(site, deadline),
    ...stuckBootFactQueries(site),
    ...backupFactQueries(site, deadline),
    ...restoreFactQueries(site, deadline),
  };
}

export type CheckFacts = Results<ReturnType<typeof allFactQueries>>;

/** All checks by group, in display order, with each group's heading. */
export const checkGroups: Readonly<Record<string, readonly [about: string, checks: readonly Check<CheckFacts>[]]>> = {
  host: ['this node', hostChecks],
  cluster: ['the cluster', clusterChecks],
  fencing: ['fencing', fencingChecks],
  group: ['the group g-xcat', [...groupChecks, ...groupStateChecks]],
  storage: ['the shared directory', [...storageChecks, ...drbdChecks]],
  data: ["xCAT's data", dataChecks],
  nodes: [
    'differences between the nodes',
    [...nodeChecks, ...hostAgreementChecks, ...localStateChecks, readinessCheck],
  ],
  network: ['the virtual IP address', [...networkChecks, ...extraVipChecks]],
  names: ['names', nameChecks],
  database: ['the database', [...databaseChecks, backupCheck, unfinishedRestoreCheck]],
  xcat: ['xCAT', [...xcatChecks, serviceNodeCheck, stuckBootsCheck]],
  services: ['services', [...serviceChecks, ...unitChecks, ...serviceSettingChecks, firewallCheck]],
  certificates: ['certificates', certificateChecks],
  upgrades: ['upgrades', upgradeChecks],
};

export const allChecks = Object.values(checkGroups).flatMap(([, checks]) => checks);

/** The result of one check. */
export interface CheckResult extends DetailedFinding {
  readonly id: string;
  readonly group: string;
  readonly title: string;
}

/** The overall timeout for gathering the facts. Each query also has its own, and what has waited for xcatd can end later. */
const gatherTimeoutMs = 60_000;

/** Gathers the facts for all checks, and changes nothing. Never throws: a fact that cannot be determined is marked as unknown. */
export async function gatherSiteFacts(): Promise<CheckFacts> {
  const deadline = Deadline.in(gatherTimeoutMs);
  const { comparison: _reports, readiness: _verdicts, descriptions: _hosts, ...local } = allFactQueries(deadline);
  const [own, published] = await Promise.all([runQueries(local), gatherPublishedFacts(local)]);
  const facts = { ...own, ...published };
  // Gathering can take a minute, and a report may be written meanwhile.
  return withFullExitReasons({ ...facts, now: new Date() }, afterXcatd(deadline));
}

/** What the nodes publish, once they have been asked to bring it up to date. */
async function gatherPublishedFacts(site: FactQueries) {
  const cluster = valueIfKnown(await site.cluster());
  const ask = () => (cluster && isSetUp() ? askForReports(cluster, 'check') : Promise.resolve(undefined));
  const answers = await trackWait('the reports of the nodes', ask).catch(() => undefined);
  const deadline = Deadline.in(gatherTimeoutMs);
  const { descriptions } = hostFactQueries(site, deadline);
  // If a passive node does not answer, its readiness says so.
  const ofActive = answers?.get(cluster?.situation.activeNode ?? '');
  return runQueries({
    descriptions,
    ...comparisonFactQueries(site, deadline, ofActive && 'why' in ofActive ? ofActive.why : undefined),
    ...verdictFactQueries(site, deadline, answers),
  });
}

/** Runs every check on the gathered facts, in the order of `checkGroups`. Never throws. */
export function runChecks(facts: CheckFacts): CheckResult[] {
  const results = Object.entries(checkGroups).flatMap(([group, [, checks]]) =>
    checks.map(({ id, title, judge }) => ({ ...runCheck(judge, facts), id, group, title })),
  );
  return skipUnansweredChecks(results, facts);
}

/** Runs one check. An exception becomes a `skipped` or `unknown` finding. */
export function runCheck(judge: Check<CheckFacts>['judge'], facts: CheckFacts): Finding {
  try {
    return judge(facts, 'check');
  } catch (error) {
    return { severity: error instanceof NotApplicable ? 'skipped' : 'unknown', evidence: errorText(error) };
  }
}

/** Exit code of a run, by the worst severity: 0 ok, 1 warning or unknown, 2 problem. */
export function worstExitCode(found: readonly Severity[]): 0 | 1 | 2 {
  if (found.includes('problem')) return 2;
  return found.includes('warning') || found.includes('unknown') ? 1 : 0;
}
