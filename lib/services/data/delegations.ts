import { recallDelegations } from '../../host/storage/delegations';
import type { Deadline } from '../../ocf/deadline';
import { messageOf } from '../../ocf/failure';
import type { Log } from '../../ocf/log';
import type { SiteTable } from '../../xcat/client';
import type { Service } from '../service';

/**
 * Starts a service while a dead node's NFSv4 delegations on its files are recalled. A service that only reads the files, such as named,
 * serves at once; one that fails during the recall is started again afterwards. Returns only after the recall, so that no monitor finds the
 * service blocked.
 */
export async function startDuringRecall<T>(
  start: () => Promise<T>,
  { data, dataAt }: Pick<Service, 'data' | 'dataAt'>,
  site: SiteTable,
  deadline: Deadline,
  log: Log,
): Promise<T> {
  const directories = [...(data?.directories ?? []), ...(dataAt?.(site).siteDirectories ?? [])];
  const hadToWait = recallDelegations(directories, deadline).catch((error: unknown) => {
    log.warning(messageOf(error));
    return false;
  });
  const [first] = await Promise.allSettled([start(), hadToWait]);
  if (first.status === 'fulfilled') return first.value;
  if (await hadToWait) return start();
  throw first.reason;
}
