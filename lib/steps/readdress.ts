import { run } from '../host/programs/run';
import { unitProcesses } from '../host/programs/unit-processes';
import { restartUnit } from '../host/programs/units';
import { Deadline } from '../ocf/deadline';
import { readdressUnit, type SiteConfiguration, siteConfigurations } from '../services/data/site-configuration';
import { correctDnsConfiguration } from '../services/dns/addresses';
import { updateOwnRecords } from '../services/dns/own-records';
import type { SiteTable } from '../xcat/client';
import type { ServerReplacements } from '../xcat/references/replace-servers';
import type { StepIo } from './step';

const limitMs = 120_000;

export function runningConfigurations(site: SiteTable): SiteConfiguration[] {
  return siteConfigurations(site).filter(({ service }) => unitProcesses(service.units[0] ?? '').length > 0);
}

/** Replaces server addresses in the configuration of the running services, and updates DNS for this node's current virtual addresses. */
export async function readdressRunning(
  site: SiteTable,
  exchange: ServerReplacements,
  warn: StepIo['warn'],
): Promise<void> {
  const deadline = Deadline.in(limitMs);
  for (const { service } of runningConfigurations(site)) {
    const [unit = ''] = service.units;
    await readdressUnit(unit, site, exchange, deadline);
    if (service.name !== 'named') continue;
    await correctDnsConfiguration(site, deadline);
    if ((await run('rndc', ['reconfig'], { deadline })).code !== 0) await restartUnit(unit, deadline);
    for (const failure of await updateOwnRecords(site, deadline)) warn(`DNS was not updated: ${failure}`);
  }
}
