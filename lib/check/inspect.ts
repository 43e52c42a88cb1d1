import { inShell, shellAmong } from '../cluster/configuration/shell';
import { Deadline } from '../ocf/deadline';
import { messageOf } from '../ocf/failure';
import { answersTo, NotApplicable, seen } from '../site/fact';
import type { Check, State, Verdict } from '../site/finding';
import { certificateChecks } from '../site/rules/certificates';
import { clusterChecks } from '../site/rules/cluster';
import { dataChecks } from '../site/rules/data';
import { databaseChecks } from '../site/rules/database';
import { fencingChecks } from '../site/rules/fencing';
import { groupChecks } from '../site/rules/group';
import { hostChecks } from '../site/rules/host';
import { nameChecks } from '../site/rules/names';
import { networkChecks } from '../site/rules/network';
import { nodeChecks } from '../site/rules/nodes';
import { runningChecks } from '../site/rules/running';
import { serviceChecks } from '../site/rules/services';
import { storageChecks } from '../site/rules/storage';
import { xcatChecks } from '../site/rules/xcat';
import { type Look, siteQuestions } from '../site/site';

/** All checks by group, with what the group is about, in the order in which they are shown. */
export const groups: Readonly<Record<string, readonly [about: string, checks: readonly Check[]]>> = {
  host: ['this node', hostChecks],
  cluster: ['the cluster', clusterChecks],
  fencing: ['fencing', fencingChecks],
  group: ['the group g-xcat', [...groupChecks, ...runningChecks]],
  storage: ['the shared directory', storageChecks],
  data: ["xCAT's data", dataChecks],
  nodes: ['the nodes compared', nodeChecks],
  network: ['the virtual address', networkChecks],
  names: ['names', nameChecks],
  database: ['the database', databaseChecks],
  xcat: ['xCAT', xcatChecks],
  services: ['services', serviceChecks],
  certificates: ['certificates', certificateChecks],
};

/** What came of one check. */
export interface Result extends Verdict {
  readonly id: string;
  readonly group: string;
  readonly title: string;
}

/** No look takes longer than this, ms; each part of it has a limit of its own. */
const lookMs = 60_000;

/** Looks at everything, changing nothing. What cannot be found out is kept as such; never throws. */
export function lookAtSite(): Promise<Look> {
  return answersTo(siteQuestions(Deadline.in(lookMs)));
}

/** Every check's verdict on what was gathered, in the order of the table. Never throws. */
export function inspect(look: Look): Result[] {
  return Object.entries(groups).flatMap(([group, [, checks]]) => checks.map((check) => resultOf(check, group, look)));
}

/** The result of one check, with its advice in the words of this node's cluster shell. Never throws. */
export function resultOf(check: Check, group: string, look: Look): Result {
  const verdict = verdictOf(check, look);
  const advice = inShell(verdict.advice, shellAmong(seen(look.tools) ?? {}));
  return { id: check.id, group, title: check.title, ...verdict, advice };
}

export function checkNamed(id: string): Check {
  const found = Object.values(groups)
    .flatMap(([, checks]) => checks)
    .find((check) => check.id === id);
  if (!found) throw new Error(`there is no check ${id}`);
  return found;
}

/** The verdict of one check, whatever it throws. */
export function verdictOf({ judge }: Check, look: Look): Verdict {
  try {
    return judge(look);
  } catch (error) {
    return { state: error instanceof NotApplicable ? 'skipped' : 'unknown', evidence: messageOf(error), advice: '' };
  }
}

/** Exit code of a run, by the worst state: 0 all is well, 1 something is wrong or could not be found out, 2 a problem. */
export function severityOf(found: readonly State[]): 0 | 1 | 2 {
  if (found.includes('problem')) return 2;
  return found.includes('warning') || found.includes('unknown') ? 1 : 0;
}
