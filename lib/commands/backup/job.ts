import type { StepIo } from '../../changes/runner/step';
import type { DatabaseConnection } from '../../xcat/cfgloc';
import type { Manifest } from '../../xcat/records/manifest';
import type { Omissions } from './omissions';
import type { PairDescription } from './running-pair';
import type { SpaceUsage } from './space-usage';

/** A backup being written: from the shared `directory` into `target`. */
export interface BackupJob extends Omit<StepIo, 'progress'> {
  readonly directory: string;
  readonly manifest: Manifest;
  readonly pair: PairDescription;
  readonly connection: DatabaseConnection;
  readonly target: string;
  readonly withInstall: boolean;
  readonly isNightly?: true | undefined;
  /** The paths of --exclude, with links resolved. */
  readonly excluded: readonly string[];
  readonly withoutImages?: true | undefined;
  readonly omissions?: Omissions;
  /** If set, files that would take new space are counted there, and not written. */
  readonly usage?: SpaceUsage;
}
