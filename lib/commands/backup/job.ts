import type { StepIo } from '../../changes/runner/step';
import type { Manifest } from '../../xcat/records/manifest';

/** A backup being written: from the shared `directory` into `target`. */
export interface BackupJob extends Omit<StepIo, 'progress'> {
  readonly directory: string;
  readonly manifest: Manifest;
  readonly target: string;
  readonly withInstall: boolean;
  readonly withoutImages?: true | undefined;
}
