import type { Problem } from '../../../ocf/failure';

/** What xcat-services asks about xcatd's database. The agent passes that on to lib/resources/database. Neither question throws. */
export interface DatabaseQuestions {
  /** Why the database keeps its clients waiting, if it does. */
  readonly whyWaiting: () => Promise<Problem | undefined>;
  /** The fault in xCAT's files or tables with which xcatd must not be started, if there is one. */
  readonly whyUnusable: () => Promise<Problem | undefined>;
}
