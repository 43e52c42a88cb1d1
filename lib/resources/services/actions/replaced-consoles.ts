import type { ActionContext } from '../../../ocf/agent';
import { asWarning } from '../../../ocf/log';
import { catalogue } from '../catalogue';
import { isConsoleServer } from '../consoles';
import { cachedSite, recordStarted, startedState } from '../started-services';
import { stopService } from './stop-service';
import type { RetryContext } from './with-retries';

/**
 * Stops the console server if the site table turns out to select confluent. The server starts before xcatd has answered, on the saved
 * settings, which may be older than that choice or come from a release that did not read it. A failure is only a warning.
 */
export async function stopReplacedConsoleServer({ instance, log }: ActionContext, retry: RetryContext): Promise<void> {
  const site = cachedSite()?.site;
  for (const service of startedState.recall(instance)?.services ?? []) {
    const reason = site && isConsoleServer(service.name) && catalogue[service.name].externalReason?.(site);
    if (!reason) continue;
    log.info(`${service.name} is stopped again: ${reason}`);
    await stopService(service, retry).then(
      () => recordStarted(instance, service.name, undefined),
      asWarning(log, `${service.name} was not stopped`),
    );
  }
}
