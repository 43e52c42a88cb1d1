import { addHeading, toFailure } from '../../findings/finding';
import { siteObstacle } from '../../inspection/rules/takeover-obstacles';
import type { Deadline } from '../../ocf/deadline';
import { savedStateIn } from '../../resources/saved-state/saved-state';
import { xcatdProcesses } from '../../resources/services/xcatd/service';
import { siteMistake } from '../../resources/services/xcatd/site-faults';
import { dataSetInUse } from '../../xcat/attached-data';
import { readTable } from '../../xcat/client';

// A running xcatd survives mistakes in the site table with which the next one cannot work. The monitor takes up to a minute to report such
// a mistake or its repair, and finds some of them only after xcatd has failed.

/** What the site table has just shown. */
export interface SiteAnswer {
  readonly mistake: string | undefined;
}

/** An xcatd that hangs must not hold up the move: it is a good reason for one. */
const answerMs = 10_000;

/** Asks the management node's xcatd for the site table. Undefined if it runs on another node, or does not answer. */
export async function querySiteTable(deadline: Deadline): Promise<SiteAnswer | undefined> {
  const directory = dataSetInUse()?.directory;
  if (directory === undefined || xcatdProcesses().length === 0) return undefined;
  const limit = deadline.within(answerMs);
  try {
    const rows = await readTable('site', limit);
    return { mistake: await siteMistake(rows, savedStateIn(directory, limit)) };
  } catch {
    return undefined;
  }
}

/** Without Pacemaker, refuses to stop an xcatd that could not be started again. @throws Failure `no-other-node`. */
export async function requireWorkingSite(deadline: Deadline): Promise<void> {
  const mistake = (await querySiteTable(deadline))?.mistake;
  if (mistake === undefined) return;
  throw toFailure('no-other-node', addHeading('no other node can become the management node', siteObstacle(mistake)));
}
