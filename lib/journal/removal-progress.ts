import { removeFile, replaceFile } from '../host/files/atomic-file';
import { readLocalFile } from '../host/files/local-file';
import type { NicAddress } from '../host/network/addresses';
import type { ServiceName } from '../resources/services/catalogue';
import { forgetBaselines } from '../xcat/records/baselines';
import { writeLocalSetId } from '../xcat/records/local-data-set';

/** The progress of a removal, so that it can resume after being killed. */
const progressFile = '/var/lib/xcatha/home.json';

/** A virtual address that stays on the host after a removal. */
export type KeptAddress = NicAddress & {
  readonly hostname?: string | undefined;
  /** The host takes that name as its own. */
  readonly namesHost?: boolean;
};

/** Which of the data has been copied back to this node's own disk. */
export interface CopyProgress {
  readonly set: string;
  readonly paths: readonly string[];
  /** The path that is completely copied and about to be moved into place. */
  readonly placing?: string;
  /**
   * The owner's claim on the shared directory at the time of the copy. A different claim means that the shared data has changed since, so
   * the copy is out of date.
   */
  readonly claim?: string;
  /** The services that were configured for the management node; undefined where there was none. */
  readonly services?: readonly ServiceName[] | undefined;
  /** The site's own units that ran with it. */
  readonly units?: readonly string[] | undefined;
  /** Set if the removal was begun with --keep-address. */
  readonly kept?: readonly KeptAddress[] | undefined;
}

/** What of a data set has been copied back, as long as `claim` is still the one on the shared directory. */
export function readCopyProgress(set: string, claim: string | undefined): CopyProgress {
  const known = lastCopyProgress(set);
  if (known?.claim !== undefined && known.claim === claim) return known;
  return { set, paths: [], services: known?.services, units: known?.units, kept: known?.kept };
}

/** Writes the progress durably, and returns it. Throws system errors. */
export async function writeCopyProgress(progress: CopyProgress): Promise<CopyProgress> {
  await replaceFile(progressFile, `${JSON.stringify(progress)}\n`);
  return progress;
}

/** Notes the addresses that the removal keeps, if any, for a run that resumes it. Throws system errors. */
export async function recordKeptAddresses({ set, kept }: Pick<CopyProgress, 'set' | 'kept'>): Promise<void> {
  if (kept) await writeCopyProgress({ set, paths: [], ...lastCopyProgress(set), kept });
}

/** The progress that a removal on this node has saved, even if the shared data has changed since. */
export function lastCopyProgress(set: string): CopyProgress | undefined {
  const text = readLocalFile(progressFile);
  const known = text === undefined ? undefined : (JSON.parse(text) as CopyProgress);
  return known?.set === set ? known : undefined;
}

/** Whether a removal has copied all these paths back. Its next step may have changed xCAT's tables. */
export function hasCopiedAll({ set, attachments }: { set: string; attachments: readonly { path: string }[] }): boolean {
  const copied = lastCopyProgress(set)?.paths ?? [];
  return attachments.every(({ path }) => copied.includes(path));
}

/** From now on the node belongs to no data set. */
export async function clearDataSetMembership(): Promise<void> {
  await writeLocalSetId(undefined);
  removeFile(progressFile);
  forgetBaselines();
}
