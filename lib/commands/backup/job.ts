import type { StepIo } from '../../changes/runner/step';
import type { DatabaseConnection } from '../../xcat/cfgloc';
import type { Manifest } from '../../xcat/records/manifest';
import type { PairDescription } from './running-pair';

/** A backup being written: from the shared `directory` into `target`. */
export interface BackupJob extends Omit<StepIo, 'progress'> {
  readonly directory: string;
  readonly manifest: Manifest;
  readonly pair: PairDescription;
  readonly connection: DatabaseConnection;
  readonly target: string;
  readonly withInstall: boolean;
  readonly withoutImages?: true | undefined;
}
