import {
  hostMentionPlan,
  readdressDnsAndDhcp,
  readdressProblems,
  runningServiceConfigs,
} from '../../changes/readdressing/service-files';
import {
  type CorrectionsUndo,
  correctionPlan,
  correctWithUndo,
  type StaleReferences,
  undoCorrections,
} from '../../changes/readdressing/tables';
import { type Step, StepPlan } from '../../changes/runner/step';
import { enableResources, setTargetRoleAndWait } from '../../cluster/change/resource-settings';
import { isAddressId } from '../../cluster/configuration/colocated';
import { groupId } from '../../cluster/configuration/model';
import { registeredExtraVips } from '../../cluster/state/colocated';
import { itemList, type Message, problem, toError } from '../../findings/finding';
import { crmMonCommand } from '../../findings/remedy';
import { firstLabel } from '../../host/names/hosts-file';
import { nicAddresses } from '../../host/network/addresses';
import { isIPv4 } from '../../host/network/ip-address';
import { parseVirtualAddress } from '../../host/network/virtual-address';
import { clusterAddresses, readAddressing, readPairNetwork } from '../../inspection/facts/host-addresses';
import { allVirtualAddresses } from '../../inspection/facts/settings';
import { Deadline } from '../../ocf/deadline';
import { errorText } from '../../ocf/failure';
import { provisionerFor } from '../../resources/database/provisioners';
import { changedSettings } from '../../resources/services/data/settings';
import { correctDnsConfiguration } from '../../resources/services/dns/addresses';
import { findRecordsToHosts } from '../../resources/services/dns/host-records';
import { removeVipRecords } from '../../resources/services/dns/vip-records';
import { setSshAddresses, sshAddresses, sshDirectory, sshSocket } from '../../resources/services/ssh';
import { dataSetInUse } from '../../xcat/attached-data';
import { readSite, readTable, type SiteTable, siteOf } from '../../xcat/client';
import { recordedHosts } from '../../xcat/records/management-hosts';
import { bootFilePaths, findBootFiles } from '../../xcat/references/boot-files';
import { manualFixLines, readServerTables } from '../../xcat/references/corrections';
import { replacementsForRetired, retirementChanges } from '../../xcat/references/retired-addresses';
import { changedTables, type TableRows } from '../../xcat/references/rows';
import type { RetirableOption, RetireFacts } from '../feature';

/** Sized for 10,000 nodes. */
const searchMs = 600_000;
const reconfigureMs = 120_000;

export const retirableAddresses: RetirableOption = {
  option: 'extraVips',
  nameOf: (text) => parseVirtualAddress(text).ip,
  registered: (cib) => registeredExtraVips(cib).map(({ ip }) => ip),
  leftOver: ({ addresses }) => addresses.map(({ ip }) => ip),
};

/** Comes first, so that nodes are sent elsewhere while the address still answers. */
export const retireReferencesStep: Step<CorrectionsUndo, RetireFacts> = {
  id: 'retire-references',
  name: "xCAT's tables and boot files",
  title: (context) => `xCAT's tables and boot files do not name ${addressList(context)}`,
  applies: ({ addresses }) => addresses.length > 0,

  async check(context) {
    // xcatd may be stopped for the last copy by now.
    if (context.journal.isDone('retire-references')) return StepPlan.done('changed by an earlier run');
    const found = await referencesTo(context);
    const plan = correctionPlan(found.references);
    return { ...StepPlan.todoOr(plan, StepPlan.done('none does')), warnings: found.warnings };
  },

  async run(work) {
    await correctWithUndo(async () => (await referencesTo(work.context)).references, work);
  },

  async undo(work) {
    if (dataSetInUse()) await undoCorrections(work);
    else work.warn(notActive);
  },
};

const notActive = 'this node is not active any more: to enter the address again, run xcatha-setup on the active node';

async function referencesTo(context: RetireFacts): Promise<{ references: StaleReferences; warnings: string[] }> {
  const { cluster, storage, settings } = context;
  const deadline = Deadline.in(searchMs);
  const tables = await readServerTables(deadline);
  const succession = await successionIn(context, tables);
  const hosts = {
    virtual: remainingAddresses(context),
    nodes: recordedHosts(cluster.clusterNodes, storage?.records ?? []),
    records: storage?.records ?? [],
    clusterAddresses: clusterAddresses(cluster.cib),
  };
  const addressing = await readAddressing(hosts, tables, deadline);
  const { exchange } = succession;
  const changes = retirementChanges(tables, addressing, succession);
  const shared = settings.attachments.map(({ path }) => path);
  const files = await findBootFiles(bootFilePaths(tables, shared), exchange, deadline);
  const manualFixes = succession.stranded.length > 0 ? manualFixLines(changedTables(tables, changes), addressing) : [];
  return {
    references: { addressing: { ...addressing, exchange }, tables, changes, files, shared },
    warnings: [
      ...manualFixes.map((text) => `afterwards ${text}, which does not follow a failover`),
      ...(changes.length + files.length > 0
        ? [`running nodes lose ${addressList(context)}: update them, or boot them`]
        : []),
    ],
  };
}

function remainingAddresses({ settings, request }: RetireFacts) {
  const [main, ...further] = allVirtualAddresses(settings);
  return [main, ...further.filter(({ ip }) => !request.extraVips.includes(ip))] as const;
}

async function successionIn(context: RetireFacts, tables: TableRows) {
  const pair = await readPairNetwork(remainingAddresses(context), tables, Deadline.in(reconfigureMs));
  const floating = clusterAddresses(context.cluster.cib).filter((ip) => !pair.virtual.some((one) => one.ip === ip));
  const held = pair.held.filter(({ ip }) => ![...floating, ...context.request.extraVips].includes(ip));
  return replacementsForRetired(context.addresses, { ...pair, held });
}

function addressList({ addresses }: RetireFacts): string {
  return addresses.map(({ ip }) => ip).join(', ');
}

interface ServicesMemo {
  /** The resources that this step has stopped. */
  readonly stopped: readonly string[];
  /** Pairs of this host's own address and the retired one that it has replaced. */
  readonly reverse: readonly (readonly [string, string])[];
}

/** The address is stopped first: while it is here, the units of DNS and DHCP enter it again whenever they start. */
export const retireServicesStep: Step<ServicesMemo, RetireFacts> = {
  id: 'retire-services',
  name: 'the address in DNS and DHCP',
  title: (context) => `${addressList(context)} is stopped, and DNS and DHCP do not name it`,
  applies: ({ addresses }) => addresses.length > 0,

  async check(context) {
    const { registered, addresses, journal } = context;
    if (journal.isDone('retire-services')) return StepPlan.done('changed by an earlier run');
    const members = registered.extraVips.filter(({ id }) => !isAddressId(id));
    if (members.length > 0) {
      const advice = `its stop would restart ${groupId}: delete the resource yourself, then run this again`;
      return StepPlan.impossible(
        ...members.map(({ ip, id }) => `${ip} is ${id}, a member of the group, and ${advice}`),
      );
    }
    const { site, exchange } = await siteAndSuccession(context);
    const running = runningServiceConfigs(site);
    const problems = await readdressProblems(running, exchange);
    if (problems.length > 0) return StepPlan.impossible(...problems);
    const edits = running
      .filter(({ service }) => service.name !== 'named')
      .flatMap((config) =>
        [...changedSettings(config.settings(config.files, exchange))].map(
          ([path, names]) => `edit ${path}, and restart ${config.service.units[0]}: ${names}`,
        ),
      );
    const plan = StepPlan.todo(
      ...registered.extraVips.map(({ id }) => `stop ${id}`),
      ...edits,
      ...running.flatMap((config) => hostMentionPlan(config, exchange)),
      'have named listen on the remaining addresses, and send from them',
      ...addresses.flatMap(({ ip, hostname }) => (hostname ? `delete the DNS records of ${hostname} for ${ip}` : [])),
    );
    return { ...plan, warnings: await recordWarnings(context, site) };
  },

  async run({ context, memo, note, warn }) {
    const { registered, addresses, cluster } = context;
    const { site, exchange, stranded } = await siteAndSuccession(context);
    const ids = registered.extraVips.map(({ id }) => id);
    const stopped = ids.filter((id) => !cluster.situation.resources.some((one) => one.id === id && one.disabled));
    const reverse = [...exchange]
      .filter(([ip, own]) => isIPv4(ip) && stranded.includes(ip) && own !== site.master)
      .map(([ip, own]) => [own, ip] as const);
    await note(memo ?? { stopped, reverse });
    await setTargetRoleAndWait(ids, true);
    const deadline = Deadline.in(reconfigureMs);
    const left = (await nicAddresses(deadline)).find(({ ip }) => addresses.some((one) => one.ip === ip));
    if (left) throw toError(problem(`${left.ip} is still on ${left.nic}`, crmMonCommand));
    // What only xcatha's own lines name needs no restart of named.
    if (namedConfiguration(site)) await correctDnsConfiguration(site, deadline);
    await readdressDnsAndDhcp(site, exchange, warn);
    if (!namedConfiguration(site)) return;
    for (const failure of await removeVipRecords(site, addresses, deadline)) warn(`DNS was not updated: ${failure}`);
  },

  async undo({ memo: { stopped, reverse }, warn }) {
    await enableResources(stopped);
    if (!dataSetInUse()) return warn(notActive);
    if (stopped.length > 0)
      await readdressDnsAndDhcp(await readSite(Deadline.in(reconfigureMs)), new Map(reverse), warn);
  },
};

async function siteAndSuccession(context: RetireFacts) {
  const site = await readTable('site', Deadline.in(reconfigureMs));
  return { site: siteOf(site), ...(await successionIn(context, { site })) };
}

function namedConfiguration(site: SiteTable) {
  return runningServiceConfigs(site).find(({ service }) => service.name === 'named')?.files;
}

/** Warns about the site's own DNS records that name a retired address. Only the administrator knows what they should point to. */
async function recordWarnings({ addresses }: RetireFacts, site: SiteTable): Promise<Message[]> {
  const configuration = namedConfiguration(site);
  if (!configuration) return [];
  const own = addresses.flatMap(({ ip, hostname }) => [ip, ...(hostname ? [firstLabel(hostname)] : [])]);
  const hosts = new Map(own.map((word) => [word, '']));
  const { records } = await findRecordsToHosts(configuration, hosts, Deadline.in(reconfigureMs));
  return records.length > 0 ? [itemList('change or delete these DNS records of your own', records)] : [];
}

/** PostgreSQL would log a warning about the missing address at each start. MariaDB listens on all addresses. */
export const retireListenersStep: Step<never, RetireFacts> = {
  id: 'retire-listeners',
  name: "PostgreSQL's addresses",
  title: (context) => `PostgreSQL is not configured for ${addressList(context)}`,
  applies: ({ addresses, settings }) => addresses.length > 0 && settings.database === 'postgresql',
  check: async (context) => StepPlan.todo(`remove ${addressList(context)} from listen_addresses`),

  async run({ context: { addresses }, warn }) {
    for (const { ip } of addresses) {
      await provisionerFor('postgresql')
        .dropAddress(ip, Deadline.in(reconfigureMs))
        .catch((error: unknown) => warn(`listen_addresses may still have ${ip}: ${errorText(error)}`));
    }
  },
};

export const retireSshStep: Step<never, RetireFacts> = {
  id: 'retire-ssh',
  name: 'the ssh host keys',
  title: ({ request }) => `${sshSocket} does not answer for ${request.extraVips.join(', ')}`,
  applies: ({ request, journal }) =>
    sshAddresses().some((ip) => request.extraVips.includes(ip)) || journal.entry('retire-ssh')?.state === 'begun',
  check: async () => StepPlan.todo(`edit the settings in ${sshDirectory}, and restart ${sshSocket}`),

  async run({ context: { request }, warn }) {
    const remaining = sshAddresses().filter((ip) => !request.extraVips.includes(ip));
    await setSshAddresses(remaining, Deadline.in(reconfigureMs)).catch((error: unknown) => warn(errorText(error)));
  },
};
