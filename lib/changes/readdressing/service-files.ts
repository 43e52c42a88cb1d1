import { shortListText } from '../../findings/finding';
import { run } from '../../host/programs/run';
import { unitProcesses } from '../../host/programs/unit-processes';
import { restartUnit } from '../../host/programs/units';
import { Deadline } from '../../ocf/deadline';
import {
  type DaemonConfig,
  daemonConfigs,
  readdressDaemon,
  readdressedFiles,
  rewriteProblem,
} from '../../resources/services/data/daemon-configs';
import {
  appendLineNumbers,
  changedSettings,
  hostFinder,
  remainingHostMentions,
} from '../../resources/services/data/settings';
import { correctDnsConfiguration } from '../../resources/services/dns/addresses';
import { updateVipRecords } from '../../resources/services/dns/vip-records';
import type { SiteTable } from '../../xcat/client';
import type { ServerReplacements } from '../../xcat/references/replace-servers';
import type { StepIo } from '../runner/step';

const readdressMs = 120_000;

export function runningServiceConfigs(site: SiteTable): DaemonConfig[] {
  return daemonConfigs(site).filter(({ service }) => unitProcesses(service.units[0] ?? '').length > 0);
}

export function readdressPlan({ files, settings }: DaemonConfig, exchange: ServerReplacements): string[] {
  return [...changedSettings(settings(files, exchange))].map(
    ([path, names]) => `replace the address in ${path}: ${names}`,
  );
}

/** The lines of a plan for the settings that keep naming one of the hosts. */
export function hostMentionPlan({ files, settings }: DaemonConfig, exchange: ServerReplacements): string[] {
  return [...remainingHostMentions(files, exchange, settings)].map(
    ([path, mentions]) => `leave unchanged in ${path}, for you to review: ${shortListText(mentions)}`,
  );
}

/** Why the hosts cannot be replaced in these configurations. */
export async function readdressProblems(
  configurations: readonly DaemonConfig[],
  exchange: ServerReplacements,
): Promise<string[]> {
  const deadline = Deadline.in(readdressMs);
  const problems = configurations.map(
    async (one) =>
      partnerProblem(one, exchange) ?? (await rewriteProblem(one, readdressedFiles(one, exchange), deadline)) ?? [],
  );
  return (await Promise.all(problems)).flat();
}

/** The cluster runs one DHCP server, which cannot be its own partner. A partner elsewhere would have to be changed as well. */
function partnerProblem({ files, partners = [] }: DaemonConfig, exchange: ServerReplacements): string | undefined {
  const hostIn = hostFinder(exchange);
  const partner = partners.find(({ text }) => hostIn(text));
  if (!partner) return undefined;
  const [place] = appendLineNumbers(files.get(partner.path) ?? '', [[partner.start, partner.path]]);
  return (
    `${place} makes ${hostIn(partner.text)} a DHCP failover peer, but the cluster runs one DHCP server, at the virtual address: ` +
    "remove the `failover peer` statements or Kea's high-availability hook; " +
    'to keep a peer outside the cluster, enter the virtual address on both sides instead'
  );
}

/** Replaces server addresses in the configuration of the running services, and updates DNS for this node's current virtual addresses. */
export async function readdressDnsAndDhcp(
  site: SiteTable,
  exchange: ServerReplacements,
  warn: StepIo['warn'],
): Promise<void> {
  const deadline = Deadline.in(readdressMs);
  for (const { service } of runningServiceConfigs(site)) {
    const [unit = ''] = service.units;
    await readdressDaemon(unit, site, exchange, deadline);
    if (service.name !== 'named') continue;
    await correctDnsConfiguration(site, deadline);
    if ((await run('rndc', ['reconfig'], { deadline })).code !== 0) await restartUnit(unit, deadline);
    for (const failure of await updateVipRecords(site, deadline)) warn(`DNS was not updated: ${failure}`);
  }
}
