import { refuse } from '../../../changes/runner/refusal';
import { diskId, siteMountOrderId } from '../../../cluster/configuration/model';
import { parseFileSystem } from '../../../cluster/configuration/storage';
import type { SetupOptions } from '../../../options';
import { queryCib } from '../../../pacemaker/access';
import { findConstraint, resourceParameters } from '../../../pacemaker/cib';

/** The disk of a site's own resource may hold more than the shared directory, which a change of the disk would leave behind. @throws Refusal. */
export async function refuseChangeOfSiteDisk(options: SetupOptions): Promise<void> {
  const cib = await queryCib().catch(() => undefined);
  const resource = cib && findConstraint(cib, siteMountOrderId)?.attributes.then;
  if (resource && parseFileSystem(options)?.device !== resourceParameters(cib, diskId)?.device)
    refuse(
      `--device does not replace the disk of your own ${resource}: see "Moving to other storage" in docs/guide/storage.md`,
    );
}
