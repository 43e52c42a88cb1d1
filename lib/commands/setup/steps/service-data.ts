import { existsSync } from 'node:fs';
import {
  hostMentionPlan,
  readdressDnsAndDhcp,
  readdressPlan,
  readdressProblems,
  runningServiceConfigs,
} from '../../../changes/readdressing/service-files';
import { hostNodes, isActiveHere, mustRunXcatHere } from '../../../changes/runner/membership';
import { plannedAddresses, type SetupContext, type Step, StepPlan, type StepRun } from '../../../changes/runner/step';
import {
  existsOnStorage,
  makeParents,
  moveTree,
  removeEmptyParents,
  removeFromStorage,
} from '../../../changes/transfer/file-operations';
import { hasUnrecordedAddress } from '../../../features/extra-vips/steps';
import { type Finding, shortListText, warning } from '../../../findings/finding';
import { resolveLinks } from '../../../host/files/atomic-file';
import { type ConfigFiles, writeConfigFiles } from '../../../host/files/config-files';
import { isBelow, unusedPath } from '../../../host/files/paths';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { copyToShared } from '../../../host/storage/copy-to-shared';
import type { SharedPath } from '../../../host/storage/shared-path';
import { readAddressing } from '../../../inspection/facts/host-addresses';
import { localSiteTable } from '../../../inspection/facts/local-xcat';
import { dnsLoopWarnings } from '../../../inspection/facts/resolving';
import { stopServices } from '../../../local-services';
import { Deadline } from '../../../ocf/deadline';
import { readSavedSite } from '../../../resources/saved-state/saved-site';
import { savedStateIn } from '../../../resources/saved-state/saved-state';
import { catalogue, serviceNames, unitsOf } from '../../../resources/services/catalogue';
import { type ConsoleServer, isConsoleServer, saveConsoleServer } from '../../../resources/services/consoles';
import { checkedRewrite, type DaemonConfig, daemonConfigs } from '../../../resources/services/data/daemon-configs';
import { backUpConfiguration, serviceSharedPaths } from '../../../resources/services/data/directories';
import { dropDataRecords, markConfigured } from '../../../resources/services/data/record';
import { replaceHostsInText } from '../../../resources/services/data/settings';
import { chooseDhcp, dhcpUnits } from '../../../resources/services/dhcp/dhcpd';
import { dnsCorrections } from '../../../resources/services/dns/addresses';
import { findRecordsToHosts } from '../../../resources/services/dns/host-records';
import type { ServiceInstance } from '../../../resources/services/selection';
import { dataSetInUse } from '../../../xcat/attached-data';
import type { SiteTable } from '../../../xcat/client';
import { relabel } from '../../../xcat/labels';
import type { ServerReplacements } from '../../../xcat/references/replace-servers';
import type { DataUndo } from './data';

const serviceDataMs = 120_000;
const zonesMs = 30_000;

/** What the first node has copied. A running pair records nothing, since a change to a virtual address needs no rollback there. */
interface Memo {
  readonly directory: string;
  readonly copies: readonly string[];
}

/**
 * DNS, DHCP and consoles keep their existing configuration, zones and leases, which the first node copies to the shared directory. Only the
 * hosts' addresses are replaced: in the copy, and later on the active node.
 */
export const serviceDataStep: Step<Memo> = {
  id: 'service-data',
  name: 'the configuration of DNS, DHCP and consoles',
  title: () => 'DNS, DHCP and consoles keep their configuration, with the virtual addresses',
  applies: ({ options }) => !options.restore,

  async check(context) {
    if (context.mode === 'join')
      return isActiveHere(context) && dataSetInUse()
        ? checkRunning(context)
        : StepPlan.unneeded('it is in the shared data');
    if (context.journal.isDone('service-data') || !mustRunXcatHere(context))
      return StepPlan.done('copied by an earlier run');
    const site = await localSiteTable();
    const exchange = await exchangeFor(context, site);
    const kept = daemonConfigs(site).filter((config) => isKept(config, site));
    const problems = await readdressProblems(kept, exchange);
    if (problems.length > 0) return StepPlan.impossible(...problems);
    const movesDns = site.master !== context.address.ip && kept.some(({ service }) => service.name === 'named');
    const plan = StepPlan.todo(
      'stop xcatd, DHCP and DNS until the cluster starts them',
      ...kept.map(
        ({ service }) => `keep the configuration of ${service.units[0]}: ${pathsOf(service, context).join(', ')}`,
      ),
      ...kept.flatMap((config) => [...readdressPlan(config, exchange), ...hostMentionPlan(config, exchange)]),
      ...(movesDns ? dnsNotes(context) : []),
      ...confluentNotes(site, context),
      `the first start generates ${kept.length > 0 ? 'any other' : 'the'} configuration from xCAT's tables`,
    );
    return { ...plan, warnings: await copyWarnings(site, exchange, context) };
  },

  async run(work) {
    const { context, warn } = work;
    const site = await readSavedSite(savedStateIn(context.directory, Deadline.in(serviceDataMs)));
    const exchange = await exchangeFor(context, site);
    if (context.mode === 'join') return readdressDnsAndDhcp(site, exchange, warn);
    await stopServices(context.database, ['http', 'tftp']);
    await copyAll(site, exchange, work);
  },

  async undo({ memo }) {
    await dropDataRecords(savedStateIn(memo.directory, Deadline.in(serviceDataMs)));
    await removeCopies(memo);
  },
};

function dnsNotes({ address, node }: SetupContext): string[] {
  return [
    `dynamic zones with ${node} as name server get the virtual host name there`,
    'named.conf gets lines marked /* xcatha */, so that named listens on the virtual addresses and sends from them',
    `secondary name servers and forwarders must accept the management node as ${address.ip}`,
  ];
}

async function copyWarnings(
  site: SiteTable,
  hosts: ServerReplacements,
  { directory }: SetupContext,
): Promise<string[]> {
  const configurations = daemonConfigs(site);
  const notKept = configurations.flatMap((one) => {
    const why = one.state === 'unused' ? undefined : whyNotKept(one, site);
    const [file] = one.files.keys();
    return why ? [`${file} is not taken over, because ${why}; a copy goes to ${directory}/.xcatha/kept`] : [];
  });
  const dns = configurations.find((one) => one.service.name === 'named' && isKept(one, site));
  const loops = await dnsLoopWarnings(site, dns !== undefined, Deadline.in(serviceDataMs));
  return [...notKept, ...loops, ...(dns ? await recordWarnings(dns.files, hosts) : [])];
}

async function recordWarnings(configuration: ConfigFiles, hosts: ServerReplacements): Promise<string[]> {
  const { records, unread } = await findRecordsToHosts(configuration, hosts, Deadline.in(zonesMs));
  const advice = 'point those that mean the management node to the virtual address';
  return [
    records.length > 0 && `these DNS records keep pointing to a single host: ${shortListText(records)}; ${advice}`,
    unread.length > 0 &&
      `named-checkzone did not read ${shortListText(unread)}: look there for records that point to a single host`,
  ].flatMap((text) => text || []);
}

async function exchangeFor(context: SetupContext, { domain = '' }: SiteTable): Promise<ServerReplacements> {
  const { records, clusterAddresses } = context;
  const hosts = { virtual: plannedAddresses(context), nodes: hostNodes(context), records, clusterAddresses };
  return (await readAddressing(hosts, { site: [{ key: 'domain', value: domain }] }, Deadline.in(serviceDataMs)))
    .exchange;
}

function isKept(configuration: DaemonConfig, site: SiteTable): boolean {
  return whyNotKept(configuration, site) === undefined;
}

function whyNotKept({ service: { name, units }, state }: DaemonConfig, site: SiteTable): string | undefined {
  const elsewhere = catalogue[name].externalReason?.(site);
  if (elsewhere) return `${elsewhere}, so the cluster does not run ${units[0]}`;
  const [chosen] = name === 'dhcpd' ? dhcpUnits(chooseDhcp(site.dhcpBackend).backend) : units;
  if (chosen !== units[0]) return `site.dhcpbackend selects ${chosen}`;
  if (state === 'serving') return undefined;
  return `it serves ${name === 'named' ? 'no zone for site.domain' : 'no network of this host'}: xCAT will generate a new one`;
}

function pathsOf(service: ServiceInstance, { directory }: SetupContext): string[] {
  const files = catalogue[service.name].data?.files ?? [];
  return [...serviceSharedPaths([service], directory).map(({ path }) => path), ...files.filter(existsSync)];
}

async function copyAll(site: SiteTable, exchange: ServerReplacements, work: StepRun<Memo>): Promise<void> {
  const { directory, attachments } = work.context;
  const savedState = savedStateIn(directory, Deadline.in(serviceDataMs));
  const all = daemonConfigs(site).filter(({ state }) => state !== 'unused');
  const kept = all.filter((one) => isKept(one, site));
  const services = kept.map(({ service }) => service);
  const places = serviceSharedPaths(services, directory);
  await copyDirectories(places, savedState.deadline, work);
  for (const one of kept) {
    const rewritten = await checkedRewrite(one, exchange, savedState.deadline);
    await writeConfigFiles(inCopies(rewritten, [...places, ...attachments]));
    await markConfigured(one.service, savedState, (text) => replaceHostsInText(text, exchange, one.settings));
  }
  await saveConsoleServer(savedState, consoleServerAmong(services, work.context));
  for (const { service } of all.filter((one) => !kept.includes(one))) {
    const copy = await backUpConfiguration(service, serviceSharedPaths([service], directory), savedState);
    work.say(`the former configuration of ${service.units[0]} is kept in ${copy}`);
  }
}

async function copyDirectories(places: readonly SharedPath[], deadline: Deadline, work: StepRun<Memo>): Promise<void> {
  const { context, memo, note } = work;
  const { directory } = context;
  if (memo) await removeCopies(memo);
  // Move existing directories aside, so that an undo deletes only this step's copies.
  for (const { source } of places)
    if (await existsOnStorage(directory, source)) await moveTree(source, unusedPath(`${source}.xcatha-before`));
  await note({ directory, copies: places.map(({ source }) => source) });
  for (const place of places) {
    await makeParents(place.source.slice(directory.length), directory);
    await copyToShared(place, directory, deadline);
    await relabel([place.source], work.warn, work.stop);
  }
}

/**
 * Maps the files to the paths of their copies in the shared directory. Single files have no copy there; they are kept in the saved state.
 */
function inCopies(files: ConfigFiles, places: readonly SharedPath[]): ConfigFiles {
  const copies = new Map<string, string>();
  for (const [file, text] of files) {
    const real = resolveLinks(file);
    for (const { path, source } of places) {
      if (isBelow(real, [source])) copies.set(real, text);
      else if (isBelow(real, [path])) copies.set(source + real.slice(path.length), text);
    }
  }
  return copies;
}

/** Chooses the console server. If both are configured, it is the one that ran before the set-up, or else goconserver. */
function consoleServerAmong(
  services: readonly ServiceInstance[],
  { journal }: SetupContext,
): ConsoleServer | undefined {
  const ran = journal.memo<DataUndo>('data')?.running ?? [];
  const servers = services.flatMap(({ name, units }) => (isConsoleServer(name) ? [{ name, units }] : []));
  return (servers.find(({ units }) => units.some((unit) => ran.includes(unit))) ?? servers.at(-1))?.name;
}

async function removeCopies({ directory, copies }: Memo): Promise<void> {
  for (const source of copies) {
    await removeFromStorage(source);
    await removeFromStorage(`${source}.xcatha-incoming`);
    await removeEmptyParents(source.slice(directory.length), directory);
  }
}

async function checkRunning(context: SetupContext): Promise<StepPlan> {
  const deadline = Deadline.in(serviceDataMs);
  const site = await readSavedSite(savedStateIn(context.directory, deadline));
  const exchange = await exchangeFor(context, site);
  const running = runningServiceConfigs(site);
  const problems = await readdressProblems(running, exchange);
  if (problems.length > 0) return StepPlan.impossible(...problems);
  const plan = running.flatMap((one) => {
    const changes = readdressPlan(one, exchange);
    return changes.length > 0 ? [...changes, `restart ${one.service.units[0]}`] : [];
  });
  if (
    running.some(({ service }) => service.name === 'named') &&
    (hasUnrecordedAddress(context) || (await dnsCorrections(site, deadline)).size > 0)
  )
    plan.push('have named listen on the virtual addresses, send from them, and know their names');
  const warnings = runningConsoleWarnings(site);
  if (plan.length === 0) return { ...StepPlan.done('it names no single host as a server'), warnings };
  return { ...StepPlan.todo(...plan, ...running.flatMap((one) => hostMentionPlan(one, exchange))), warnings };
}

/** What the plan tells a site whose consoles are served by confluent. */
export function confluentNotes({ usesConfluent }: SiteTable, { units }: Pick<SetupContext, 'units'>): string[] {
  if (!usesConfluent) return [];
  const needs = units.some(({ name }) => name === 'confluent')
    ? 'confluent runs as a --unit, and needs --share for its configuration and data'
    : 'confluent itself moves only with --unit for its service, and --share for its configuration and data';
  return ['run no console server, because site.consoleservice is confluent', needs];
}

/** For the active node, where an earlier release or an earlier setting has started a console server. The next start does not. */
export function runningConsoleWarnings({ usesConfluent }: SiteTable): Finding[] {
  const units = usesConfluent ? serviceNames.filter(isConsoleServer).flatMap(unitsOf) : [];
  return units
    .filter((unit) => unitProcesses(unit).length > 0)
    .map((unit) =>
      warning(`site.consoleservice is confluent, and rcons refuses to work while ${unit} runs`, [
        'the cluster no longer starts it; stop it',
        { command: `systemctl stop ${unit}` },
      ]),
    );
}
