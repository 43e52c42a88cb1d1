import { hostMentionPlan, runningServiceConfigs } from '../../../changes/readdressing/service-files';
import { type RemovalContext, type RemovalStep, type StepIo, StepPlan } from '../../../changes/runner/step';
import { installDropIn } from '../../../host/programs/owned-units';
import { unitDefinition } from '../../../host/programs/unit-definition';
import { enableAtBoot } from '../../../host/programs/units';
import { lastCopyProgress } from '../../../journal/removal-progress';
import { Deadline } from '../../../ocf/deadline';
import { errorText } from '../../../ocf/failure';
import { asWarning, type Log, noLog } from '../../../ocf/log';
import { readSavedSite } from '../../../resources/saved-state/saved-site';
import { savedStateIn } from '../../../resources/saved-state/saved-state';
import { isNonXcatd, type NonXcatdService, startService } from '../../../resources/services/actions/start-service';
import { catalogue, needsOwnPackage, serviceNames } from '../../../resources/services/catalogue';
import { daemonConfigs, readdressDaemon } from '../../../resources/services/data/daemon-configs';
import { savedFiles } from '../../../resources/services/data/saved-files';
import { dropLostKeaAddresses } from '../../../resources/services/dhcp/configuration';
import { kea } from '../../../resources/services/dhcp/kea';
import { correctDnsConfiguration } from '../../../resources/services/dns/addresses';
import { updateVipRecords } from '../../../resources/services/dns/vip-records';
import { makeExportsPermanent } from '../../../resources/services/nfs/exports';
import { chooseServices, type ServiceInstance, withChosenUnits } from '../../../resources/services/selection';
import { dataSetInUse } from '../../../xcat/attached-data';
import { readSite, type SiteTable } from '../../../xcat/client';
import { unitNames } from '../../../xcat/distribution';
import { localHostAddressing } from './attributes';
import { originalUnitStates } from './restore-units';
import { applyExports, placesOf, restoreExports, serviceOperationMs } from './service-state';

/** The timeout for regenerating all configuration, which takes most of an hour with 10,000 nodes. */
const renewMs = 2 * 3600_000;

/**
 * On the node that gets the data, keeps xCAT in service: host names and root's ssh key stay, and the management node's services are started
 * and enabled at boot. DNS, DHCP and consoles keep their configuration, with the addresses that this node has afterwards. Failures are only warnings, since xCAT
 * itself works anyway.
 */
export const keepServicesRunningStep: RemovalStep = {
  id: 'own-services',
  title: ({ node, kept }) => `DNS, DHCP and consoles ${kept ? 'run on' : 'use the address of'} ${node}`,

  async check(context) {
    if (!context.takesData) return StepPlan.unneeded('xCAT does not stay on this node');
    return StepPlan.todo(
      'keep the /etc/hosts entries, the configuration of makentp, and the root ssh key that compute nodes accept',
      'back up any file that loses content as NAME.xcatha-before',
      `keep the configuration, zones and leases of DNS, DHCP and consoles${context.kept ? '' : ', and replace the virtual addresses in them'}`,
      ...(await remainingMentions(context).catch((error: unknown) => [
        `look there for other mentions of them: ${errorText(error)}`,
      ])),
      "start the services in use, with the cluster's settings of their units, and enable them at boot",
    );
  },

  async run(work) {
    const { context, say, warn } = work;
    const deadline = Deadline.in(renewMs);
    const savedState = savedStateIn(context.directory, deadline);
    const log: Log = { ...noLog, warning: warn };
    // In reverse, so that a slow makehosts cannot use up the time of the others.
    for (const { what, makePermanent } of [...savedFiles].reverse()) {
      const notes = await makePermanent?.(savedState, log, context.virtual).catch(asWarning(log, what));
      for (const line of notes ?? []) say(line);
    }
    const exported = makeExportsPermanent(placesOf(context), savedState).then(restoreExports).then(applyExports);
    await exported.catch(asWarning(log, 'NFS exports'));
    const site = await readSite(deadline);
    const recordedServices = lastCopyProgress(context.set)?.services;
    const asked = { names: (recordedServices ?? serviceNames).filter(needsOwnPackage), areRequired: false };
    const chosen = await chooseServices(asked, savedState, deadline);
    for (const service of withChosenUnits(chosen, site, log).filter(isNonXcatd)) {
      if (recordedServices === undefined && !ranBefore(service, context)) continue;
      const warnOfService = asWarning(log, `${service.name} may not be fully configured`);
      await startStandalone(service, site, work, deadline).catch(warnOfService);
    }
  },
};

/** The settings that will still name a virtual address. They can be read only while the shared data is attached. */
async function remainingMentions(context: RemovalContext): Promise<string[]> {
  if (context.kept || !dataSetInUse()) return [];
  const site = await readSavedSite(savedStateIn(context.directory, Deadline.in(serviceOperationMs)));
  const addressing = await localHostAddressing(context, { site: [{ key: 'domain', value: site.domain ?? '' }] });
  return addressing ? runningServiceConfigs(site).flatMap((one) => hostMentionPlan(one, addressing.exchange)) : [];
}

/**
 * Whether a service that xCAT configures was enabled or running before the set-up. If the management node never ran, only those services
 * are reconfigured.
 */
function ranBefore({ name, units }: ServiceInstance, context: RemovalContext): boolean {
  const { enabled, running } = originalUnitStates(context);
  return (
    catalogue[name].generator !== undefined && units.some((unit) => enabled.includes(unit) || running.includes(unit))
  );
}

/** Starts a service without the cluster. Unit settings that the cluster applied are made permanent. */
async function startStandalone(
  service: NonXcatdService,
  site: SiteTable,
  work: StepIo & { readonly context: RemovalContext },
  deadline: Deadline,
): Promise<void> {
  const { context, say, warn } = work;
  const [main = ''] = service.units;
  const configuration = daemonConfigs(site).find((config) => config.service.units[0] === main);
  // The cluster never ran this configuration, so the next step restores the service as it was.
  if (configuration?.state === 'edited') return;
  await keepUnitSettings(service, say, deadline);
  const changesDns = service.name === 'named' && !context.kept;
  if (changesDns) await correctDnsConfiguration(site, deadline);
  const addressing =
    !context.kept && (await localHostAddressing(context, { site: [{ key: 'domain', value: site.domain ?? '' }] }));
  if (addressing) await readdressDaemon(main, site, addressing.exchange, deadline);
  if (unitNames(kea.server).includes(main)) await dropLostKeaAddresses();
  const basis = configuration?.state === 'unused' ? 'madeAnew' : 'asItIs';
  const running = await startService(service, site, basis, { deadline, log: noLog, retries: 1, retryDelayMs: 0 });
  await enableAtBoot(running?.units ?? [], deadline);
  const failures =
    changesDns && running
      ? await updateVipRecords(site, deadline, [context.journal.options.hostname ?? []].flat())
      : [];
  for (const failure of failures) warn(`DNS was not updated: ${failure}`);
}

async function keepUnitSettings(
  { name, units }: ServiceInstance,
  say: StepIo['say'],
  deadline: Deadline,
): Promise<void> {
  for (const unit of units) {
    const settings = catalogue[name].settings?.(unitDefinition(unit)) ?? [];
    if (settings.length > 0) say(`${unit} is configured for xCAT in ${await installDropIn(unit, settings, deadline)}`);
  }
}
