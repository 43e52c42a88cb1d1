import type { ClusterOptions, Companion } from '../cluster/configuration/model';
import type { Cib } from '../pacemaker/cib';
import type { Settings } from '../site/facts/settings';
import type { Options, OptionTexts } from '../site/options';
import type { SetupContext } from '../steps/step';
import type { NodeRecord } from '../xcat/records/node-record';

/**
 * What the commands do alike for every feature. A feature's options.ts exports it. Checks and steps have a fixed place in their order, so
 * lib/check/inspect.ts lists those of checks.ts, and lib/setup/plan.ts those of steps.ts.
 */
export interface Feature {
  /** Validates its options without examining the system. Returns one message for each problem, naming the option. */
  optionProblems(options: Options): string[];
  /** What `generate` adds to the configuration for valid options. */
  generated?(options: Options): Promise<Pick<ClusterOptions, 'further' | 'filesystem'>>;
  /** The resources that the set-up registers. */
  resources?(context: SetupContext, cib: Cib): Companion[];
  /** The options that would set up this pair again, for a backup. `record` is this node's. */
  optionsOfPair?(settings: Settings, record: NodeRecord, cib: Cib | undefined): OptionTexts;
}
