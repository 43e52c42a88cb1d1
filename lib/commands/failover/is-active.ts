import { detachedPaths } from '../../host/storage/shared-path';
import { dataSetInUse } from '../../xcat/attached-data';
import { configurationDirectory } from '../../xcat/layout';
import { isSetUp } from '../../xcat/records/local-data-set';

/**
 * Implements `xcatha-failover --is-active`. Returns 0 if the shared data is attached and 1 on a passive node. If it cannot tell, it prints
 * a message and returns 2, so that a nightly job is not skipped silently for ever. It uses neither Pacemaker nor the shared storage.
 */
export function runIsActive(uid: number | undefined, complain: (line: string) => void): 0 | 1 | 2 {
  const refuse = (why: string) => {
    complain(`xcatha-failover: ${why}\n`);
    return 2 as const;
  };
  if (uid !== 0) return refuse('--is-active needs root');
  const set = dataSetInUse();
  if (set) return detachedPaths(set.attachments).some(({ path }) => path === configurationDirectory) ? 1 : 0;
  return isSetUp() ? 1 : refuse('this node is not set up, so it is neither active nor passive');
}
