import { removeFile, replaceFile } from '../host/files/atomic-file';
import { readLocalFile } from '../host/files/local-file';
import type { ServiceName } from '../services/catalogue';
import { writeLocalSet } from '../xcat/manifest';

/** How far a removal has got: read again after it was killed. */
const progressFile = '/var/lib/xcatha/home.json';

/** Which of the data has been copied back to this node's own disk. */
export interface CopyProgress {
  readonly set: string;
  readonly paths: readonly string[];
  /** Copied whole, and about to take its place. */
  readonly placing?: string;
  /**
   * The claim on the shared directory under which it was copied. Another one there means that the shared
   * data has changed since: what was copied back is old then.
   */
  readonly claim?: string;
  /** The services that were configured for the management node; undefined where there was none. */
  readonly services?: readonly ServiceName[];
  /** The site's own units that ran with it. */
  readonly units?: readonly string[];
}

/** What of a data set has been copied back, as long as `claim` is still the one on the shared directory. */
export function readCopyProgress(set: string, claim: string | undefined): CopyProgress {
  const known = savedProgress(set);
  if (known?.claim !== undefined && known.claim === claim) return known;
  return {
    set,
    paths: [],
    ...(known?.services && { services: known.services }),
    ...(known?.units && { units: known.units }),
  };
}

/** Writes it durably, and returns it. Throws system errors. */
export async function writeCopyProgress(progress: CopyProgress): Promise<CopyProgress> {
  await replaceFile(progressFile, `${JSON.stringify(progress)}\n`);
  return progress;
}

/** What a removal on this node has noted, whatever has become of the shared data since. */
export function savedProgress(set: string): CopyProgress | undefined {
  const text = readLocalFile(progressFile);
  const known = text === undefined ? undefined : (JSON.parse(text) as CopyProgress);
  return known?.set === set ? known : undefined;
}

/** From now on the node belongs to no data set. */
export async function forgetSet(): Promise<void> {
  await writeLocalSet(undefined);
  removeFile(progressFile);
}
