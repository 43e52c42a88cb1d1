import {
  hostMentionPlan,
  readdressDnsAndDhcp,
  readdressPlan,
  readdressProblems,
  runningServiceConfigs,
} from '../../../changes/readdressing/service-files';
import { isActiveHere } from '../../../changes/runner/membership';
import { type SetupContext, type Step, type StepIo, StepPlan } from '../../../changes/runner/step';
import { runAgent } from '../../../cluster/change/agent-run';
import {
  exchangeMainAddress,
  extraVipParameters,
  setMainAddress,
  withPreferredNode,
} from '../../../cluster/change/main-address';
import { addressResourceId } from '../../../cluster/configuration/colocated';
import { groupId } from '../../../cluster/configuration/model';
import { retireCommand } from '../../../cluster/state/retired';
import { readClusterStatus } from '../../../cluster/state/status';
import { extraVipDefinition } from '../../../features/extra-vips/resources';
import { stopExtraVips } from '../../../features/extra-vips/steps';
import {
  type Finding,
  itemList,
  listText,
  type Message,
  mergeFindings,
  problem,
  shortListText,
  toObservation,
  warning,
} from '../../../findings/finding';
import { writeConfigFiles } from '../../../host/files/config-files';
import { readLocalFile } from '../../../host/files/local-file';
import { firstLabel, hostsFile, renameHost } from '../../../host/names/hosts-file';
import { readLatin1, revertBlock } from '../../../host/names/text-block';
import { nicAddresses } from '../../../host/network/addresses';
import { findNetworkOf, sameNetwork } from '../../../host/network/ip-address';
import { findDuplicateHost } from '../../../host/network/neighbours';
import { shellWord } from '../../../host/programs/shell-word';
import { filesNamingHosts } from '../../../inspection/facts/unshared-paths';
import { Journal } from '../../../journal/journal';
import { Deadline } from '../../../ocf/deadline';
import { errorText } from '../../../ocf/failure';
import { noLog } from '../../../ocf/log';
import { waitForIdleCluster } from '../../../pacemaker/access';
import { provisionerFor } from '../../../resources/database/provisioners';
import { hiddenLines, replaceHostsLines } from '../../../resources/saved-state/hosts-entries';
import { readSavedSite, saveSite } from '../../../resources/saved-state/saved-site';
import { savedStateIn } from '../../../resources/saved-state/saved-state';
import { reloadConserverIfChanged } from '../../../resources/services/consoles';
import { readdressedConserver } from '../../../resources/services/data/console-conf';
import { findRecordsToHosts } from '../../../resources/services/dns/host-records';
import { readNamedConf } from '../../../resources/services/dns/named-conf';
import { moveVipRecords, removeVipRecords } from '../../../resources/services/dns/vip-records';
import { installedSshFiles, installSsh, savedHostKeys, sshFiles } from '../../../resources/services/ssh';
import { cacheSiteTable } from '../../../resources/services/started-services';
import { virtualAddressesHere } from '../../../resources/vip/state';
import { dataSetInUse } from '../../../xcat/attached-data';
import { cfglocFile, parseCfgloc, replaceCfglocHost } from '../../../xcat/cfgloc';
import { readSite, readTable, type SiteTable } from '../../../xcat/client';
import { readFileTables } from '../../../xcat/files/table-files';
import type { NodeRecord } from '../../../xcat/records/node-record';
import {
  type FormerAddress,
  keepsItsNodes,
  mainAddressReplacements,
  replacementsForNodes,
} from '../../../xcat/references/addressing';
import { putNodeRecord } from '../node-records';
import { attributesStep } from './attributes';
import { putCfgloc, xcatAccountAccess } from './database';
import { policyStep } from './policy';
import { registerStep } from './register';

// Changes the main virtual address and its name on the active node (--change-address). Until the group restarts with the new address, the
// cluster has both, so the pair serves and can fail over wherever the run is interrupted. If the new address is a further one already, the
// two change places, and the cluster keeps both.

const reconfigureMs = 120_000;
/** Longer than the stops and starts of all resources together, ms. */
const restartMs = 1_800_000;

/** A change of the address, or its reverse in a rollback. */
interface Change extends Pick<SetupContext, 'node' | 'directory' | 'database'> {
  readonly from: FormerAddress;
  readonly to: FormerAddress;
  readonly prefix: number;
}

function changeOf({ options, address, hostname, node, directory, database }: SetupContext): Change {
  const to = { ip: address.ip, hostname };
  return { from: options.former ?? to, to, prefix: address.prefix, node, directory, database };
}

function reversed(change: Change): Change {
  return { ...change, from: change.to, to: change.from };
}

function keepsBoth({ from, to }: Change): boolean {
  return (from.kept ?? to.kept) !== undefined;
}

const newAddress: Step<Change> = {
  id: 'new-address',
  name: 'the new address',
  title: ({ address }) => `the management node answers at ${address.ip}`,

  async check(context) {
    const { node, activeOn, journal, database } = context;
    const { from, to } = changeOf(context);
    if (!isActiveHere(context) || !dataSetInUse()) {
      const advice = journal.unfinished
        ? `wait until it runs on ${node}, or move it there`
        : `run this on ${activeOn ?? 'the active node'}`;
      return StepPlan.impossible(`the address can only be changed where the management node runs: ${advice}`);
    }
    if ((await readClusterStatus()).resources.some(({ managed }) => !managed))
      return StepPlan.impossible(
        `Pacemaker has to restart ${groupId}, and does not manage it now: end the maintenance`,
      );
    if (journal.isDone('new-address')) return StepPlan.done('added by an earlier run');
    const obstacle = journal.unfinished ? undefined : await obstacleTo(context);
    if (obstacle) return StepPlan.impossible(obstacle);
    const site = await readSite(Deadline.in(reconfigureMs));
    const exchange = replacementsForNodes(from, to, site.domain);
    const running = runningServiceConfigs(site);
    const problems = await readdressProblems(running, exchange);
    if (problems.length > 0) return StepPlan.impossible(...problems);
    const plan = StepPlan.todo(
      ...(from.ip === to.ip || from.kept
        ? []
        : [`add the resource ${addressResourceId(to.ip)} until the group has that address`]),
      ...(from.ip === to.ip || database === 'sqlite'
        ? []
        : [`make ${database} listen on ${to.ip}, and grant xCAT access from there`]),
      ...running.flatMap((config) => [...readdressPlan(config, exchange), ...hostMentionPlan(config, exchange)]),
      'update the running DNS and DHCP servers',
    );
    return { ...plan, warnings: await leftoverWarnings(context, site) };
  },

  async run({ context, note, warn }) {
    const change = changeOf(context);
    const { from, to, prefix, node, database } = change;
    await note(change);
    if (from.ip !== to.ip && !from.kept) {
      // An address that cannot start must fail this step, and not the cluster, which would move the management node.
      const id = addressResourceId(to.ip);
      await runAgent(extraVipDefinition(id), 'start', {
        node,
        parameters: { [id]: extraVipParameters({ ip: to.ip, prefix }) },
      });
      await registerAddresses(change, true);
    }
    if (from.ip !== to.ip) {
      const clients = from.kept ? hostsInNewNetwork(context).flatMap(({ ip }) => ip ?? []) : [];
      await provisionerFor(database)?.addAddress(xcatAccountAccess(to.ip, clients), Deadline.in(reconfigureMs));
    }
    await readdressServices(change, warn);
  },

  async undo({ memo: change, warn }) {
    const { from, to, node } = change;
    if (!dataSetInUse() || Journal.read()?.entry('attributes'))
      throw new Error(
        `${to.ip} stays until the rest is rolled back, for which the management node must run on ${node}`,
      );
    await readdressServices(reversed(change), warn);
    await adoptSiteTable(change);
    if (!from.kept) {
      await registerAddresses(change, false);
      await stopExtraVips(node, [addressResourceId(to.ip)]);
    }
    await dropOldAddress(reversed(change), warn);
  },
};

async function obstacleTo(context: SetupContext): Promise<Message | undefined> {
  const { address, extraVips, newShares } = context;
  const { from } = changeOf(context);
  const obstacle = await (from.kept ? furtherAddressProblem(context) : unusedAddressProblem(context));
  if (obstacle) return obstacle;
  const stale = context.records.filter(({ former }) => former).map(({ node }) => node);
  if (stale.length > 0)
    return `the last change of the address is incomplete: first run xcatha-setup on ${listText(stale)}`;
  const others = await registerStep.check({
    ...context,
    options: { ...context.options, former: undefined },
    address: { ...address, ...from.kept, ip: from.ip },
    extraVips: extraVips.map((one) =>
      one.ip === from.ip ? { ...address, registeredAs: addressResourceId(address.ip) } : one,
    ),
    hostname: from.hostname,
  });
  if (others.state === 'impossible')
    return mergeFindings(
      ...others.problems.map((message): Finding => ({ severity: 'problem', ...toObservation(message) })),
    );
  const changes = [...(others.state === 'todo' ? others.plan : []), ...newShares.map((path) => `share ${path}`)];
  if (changes.length > 0)
    return `the pair has other changes to make (${shortListText(changes)}): first run xcatha-setup with --vip ${from.ip} --hostname ${from.hostname}`;
  return undefined;
}

async function unusedAddressProblem(context: SetupContext): Promise<Message | undefined> {
  const { address } = context;
  const { from, to, prefix } = changeOf(context);
  const deadline = Deadline.in(reconfigureMs);
  const held = await nicAddresses(deadline);
  const now = held.find(({ ip }) => ip === from.ip);
  if (now?.nic !== address.nic || now.prefix !== prefix || !sameNetwork(from.ip, to.ip, prefix)) {
    const command = `xcatha-setup --extra-vip ${shellWord(`${to.ip},${address.nic}`)}`;
    return problem(
      `${to.ip}/${prefix} on ${address.nic} is not in the network of ${from.ip}, whose nodes would lose their server`,
      ['first add it as a further address', { command }],
    );
  }
  if (from.ip === to.ip) return undefined;
  const ofNodes = [...held, ...context.records.flatMap(({ addresses = [] }) => addresses)].map(({ ip }) => ip);
  const isKnown = [...ofNodes, ...context.clusterAddresses].includes(to.ip);
  if (isKnown || (await findDuplicateHost(to.ip, address.nic, deadline)))
    return `${to.ip} is in use: choose another --vip`;
  const owner = (await readTable('hosts', deadline)).find(({ ip }) => ip === to.ip)?.node;
  if (owner !== undefined && owner !== to.hostname)
    return `${to.ip} is the address of xCAT's node ${owner}: choose another --vip`;
  return undefined;
}

async function furtherAddressProblem(context: SetupContext): Promise<Message | undefined> {
  const { address, database, node, newNetmasks } = context;
  const id = addressResourceId(address.ip);
  const resource = (await readClusterStatus()).resources.find((one) => one.id === id);
  if (!resource) return `${address.ip} belongs to a resource of your own: delete that, and add it with --extra-vip`;
  if (!resource.nodes.includes(node)) return `${id} does not run on ${node}: see xcatha-setup status`;
  if (newNetmasks.length > 0) return `${address.ip} has another netmask: leave out --netmask`;
  const unknown = hostsInNewNetwork(context).flatMap((host) => (host.ip ? [] : host.node));
  if (database === 'sqlite' || unknown.length === 0) return undefined;
  const evidence = `${database} must admit ${listText(unknown)} from its own address in the network of ${address.ip}`;
  return `${evidence}, which is not recorded: add that address, and run xcatha-setup there`;
}

/** The address from which each host connects to the database at the new address, as far as it is known. */
function hostsInNewNetwork({ records, node, ownAddresses, address }: SetupContext) {
  return records.map((record) => {
    const own = record.node === node ? ownAddresses : (record.addresses ?? []);
    return { node: record.node, ip: findNetworkOf(address.ip, own)?.ip };
  });
}

/** Describes what keeps the old address or name. */
async function leftoverWarnings(context: SetupContext, site: SiteTable): Promise<Message[]> {
  const { from, to, directory } = changeOf(context);
  const deadline = Deadline.in(reconfigureMs);
  const exchange = mainAddressReplacements(from, to, site.domain);
  const old = listText([
    ...(from.ip === to.ip ? [] : [from.ip]),
    ...(from.hostname === to.hostname ? [] : [from.hostname]),
  ]);
  const tables = await readFileTables((table) => readTable(table, deadline));
  const { files, unsearched } = await filesNamingHosts(tables, exchange, directory);
  const { records } = await findRecordsToHosts(readNamedConf(site), exchange, deadline);
  // This run replaces the management node's own DNS record. Records that point to its name stay valid if the name does not change.
  const oldName = firstLabel(from.hostname);
  const newName = firstLabel(to.hostname);
  const foreign = records.filter(
    (record) => firstLabel(record) !== oldName && firstLabel(record.replace(/.* /, '')) !== newName,
  );
  const defined = (await readTable('hosts', deadline)).find(({ ip }) => ip === from.ip && ip !== to.ip)?.node;
  const correction = { command: `chdef ${defined} ip=${to.ip}` };
  return [
    files.length > 0 && itemList(`these files of yours keep naming ${old}`, files),
    unsearched.length > 0 && `there was no time to search ${shortListText(unsearched)} for ${old}`,
    foreign.length > 0 && itemList(`these DNS records keep pointing to ${old}`, foreign),
    defined && warning(`xCAT's node ${defined} keeps ${from.ip}, which makehosts would write`, correction),
    `replace ${old} yourself in /etc/xcatha.conf on both nodes, in images, and on other hosts such as DHCP relays, firewalls and name servers; then make a new backup`,
  ].flatMap((text) => text || []);
}

const restart: Step<Change & { readonly records: readonly NodeRecord[] }> = {
  id: 'main-address',
  name: `the address of ${groupId}`,
  title: ({ address, hostname }) => `the management node is ${hostname} (${address.ip})`,

  async check(context) {
    const { from, to, database, node } = changeOf(context);
    const others = context.records.flatMap((record) => (record.node === node ? [] : record.node));
    const consoleFiles = readdressedConserver(mainAddressReplacements(from, to, undefined)).keys();
    const places = ['DNS', ...consoleFiles, 'the ssh socket', "the nodes' records"].map((place) => `in ${place}`);
    const plan = StepPlan.todo(
      ...(database === 'sqlite' ? [] : [`${cfglocFile}: host=${to.ip}`]),
      `xcat-vip: ip=${to.ip} hostname=${to.hostname}`,
      ...(from.kept ? [`keep ${from.ip} as the further address ${addressResourceId(from.ip)}`] : []),
      `Pacemaker restarts ${groupId}: all services are down while it stops and starts, for longer than in a move`,
      `replace ${from.hostname} (${from.ip}) ${listText(places)}`,
    );
    const later = `afterwards, run xcatha-setup on ${listText(others)}, to correct its /etc/hosts and its ssh socket`;
    const retirement = warning(`${from.ip} stays in use, as a further address`, [
      'when no node needs it any more, run on the active node and then on the other',
      { command: retireCommand({ extraVips: [from.ip] }) },
    ]);
    const warnings = [...(others.length > 0 ? [later] : []), ...(from.kept ? [retirement] : [])];
    return { ...plan, warnings, stopsServices: true };
  },

  async run({ context, memo, note, warn }) {
    const change = changeOf(context);
    const { node, directory } = change;
    const { records } = memo ?? context;
    await note({ ...change, records });
    await adoptSiteTable(change);
    for (const record of records) await putNodeRecord(directory, record.node, changedRecord(record, context));
    await pointToDatabase(change);
    await withPreferredNode(node, () => registerAddresses(reversed(change), false));
    await dropOldAddress(change, warn);
  },

  /** Needs no running management node, since the new address may be what keeps it from starting. */
  async undo({ memo: { records, ...change } }) {
    const { from, to, node, directory, database } = change;
    if (dataSetInUse() && from.ip !== to.ip && !from.kept) {
      // The database may be down; then its old address has not been dropped either.
      await provisionerFor(database)
        ?.addAddress(xcatAccountAccess(from.ip), Deadline.in(reconfigureMs))
        .catch(() => {});
    }
    for (const record of records) await putNodeRecord(directory, record.node, record);
    await pointToDatabase(reversed(change));
    await withPreferredNode(node, () => registerAddresses(change, true));
  },
};

function changedRecord(record: NodeRecord, context: SetupContext): NodeRecord {
  const { from, to, node, prefix } = changeOf(context);
  const former = { ip: from.ip, hostname: from.hostname };
  const changed = { ...record, ...to, ...(record.node !== node && { former }) };
  if (!from.kept) return changed;
  const { extraVips = [], addresses = [] } = record;
  const nic = findNetworkOf(to.ip, addresses)?.nic ?? context.address.nic;
  const kept = { ip: from.ip, prefix: from.kept.prefix, nic: record.nic };
  return { ...changed, nic, prefix, extraVips: [...extraVips.filter(({ ip }) => ip !== to.ip), kept] };
}

/** Gives the group the address `from`, with `to` beside it if that is kept, and waits until the management node runs here. */
async function registerAddresses(change: Change, isKept: boolean): Promise<void> {
  const { from, to, prefix, node } = change;
  const awaitRestart = async () => {
    await waitForIdleCluster(restartMs);
    if ((await readClusterStatus()).activeNode !== node)
      throw new Error(`the management node does not run on ${node}: see xcatha-setup status`);
  };
  if (keepsBoth(change)) return exchangeMainAddress(from, { ip: to.ip, hostname: from.kept?.nameOfNew }, awaitRestart);
  await setMainAddress(from, { ip: to.ip, prefix }, isKept);
  await awaitRestart();
}

async function readdressServices({ from, to, directory }: Change, warn: StepIo['warn']): Promise<void> {
  const site = await readSavedSite(savedStateIn(directory, Deadline.in(reconfigureMs)));
  // In a rollback, the nodes of the new address's network keep it too.
  const exchange = keepsItsNodes(to, from) ? new Map() : replacementsForNodes(from, to, site.domain);
  await readdressDnsAndDhcp(site, exchange, warn);
}

/** Tells the monitors, and the next start, of the new site.master: they test DNS and the web server at that address. */
async function adoptSiteTable({ node, directory }: Change): Promise<void> {
  const deadline = Deadline.in(reconfigureMs);
  const { site } = await cacheSiteTable(await readSite(deadline), { node, deadline, log: noLog });
  await saveSite(site, savedStateIn(directory, deadline));
}

/** xcatd reads cfgloc when it starts. */
async function pointToDatabase({ from, to, directory }: Change): Promise<void> {
  const path = directory + cfglocFile;
  const text = readLocalFile(path);
  if (text !== undefined && parseCfgloc(text).host === from.ip) await putCfgloc(replaceCfglocHost(text, to.ip), path);
}

/** Removes what had to stay while the node had both addresses. xCAT works without this, so a failure is only a warning. */
async function dropOldAddress(change: Change, warn: StepIo['warn']): Promise<void> {
  const { from, to, directory, database } = change;
  const deadline = Deadline.in(reconfigureMs);
  const savedState = savedStateIn(directory, deadline);
  const updateDns = async () => {
    await readdressServices(change, warn);
    const site = await readSavedSite(savedState);
    if (!runningServiceConfigs(site).some(({ service }) => service.name === 'named')) return;
    const hostname = from.kept?.nameOfNew === to.hostname ? undefined : from.kept?.nameOfNew;
    const failures = [
      ...(await moveVipRecords(site, from, to, deadline)),
      ...(await removeVipRecords(site, [{ ip: to.ip, hostname }], deadline)),
    ];
    for (const failure of failures) warn(`DNS was not updated: ${failure}`);
  };
  const updateSsh = async () => {
    const keys = Object.keys(installedSshFiles()).length > 0 ? await savedHostKeys(savedState) : undefined;
    if (!keys) return;
    const addresses = virtualAddressesHere().map(({ ip }) => ip);
    await installSsh(sshFiles(keys, addresses), deadline);
  };
  // The other node gets the file when it becomes active.
  const updateConserver = async () => {
    const files = readdressedConserver(mainAddressReplacements(from, to, (await readSavedSite(savedState)).domain));
    await writeConfigFiles(files);
    if (files.size > 0) reloadConserverIfChanged();
  };
  const updateDatabase = async () =>
    from.ip !== to.ip && !keepsBoth(change) && provisionerFor(database)?.dropAddress(from.ip, deadline);
  const updates = { DNS: updateDns, conserver: updateConserver, ssh: updateSsh, [database]: updateDatabase };
  for (const [what, update] of Object.entries(updates))
    await update().catch((error: unknown) => warn(`${what} may still have ${from.ip}: ${errorText(error)}`));
}

/** Corrects the administrator's line for the virtual address: on the active node, and on each other node at its next set-up. */
export const hostsEntryStep: Step<Record<string, string>> = {
  id: 'hosts-entry',
  name: `the line in ${hostsFile}`,
  title: ({ address, hostname }) => `${hostsFile} maps ${hostname} to ${address.ip}`,
  applies: ({ former }) => former !== undefined,

  async check(context) {
    const lines = Object.entries(renamedLines(context));
    if (lines.length === 0) return StepPlan.done('it has no line for the former address');
    return StepPlan.todo(...lines.map(([before, after]) => `${after.trim()} (old value: ${before.trim()})`));
  },

  async run({ context, memo, note }) {
    const lines = { ...memo, ...renamedLines(context) };
    await note(lines);
    await replaceHostsLines(new Map(Object.entries(lines)));
  },

  undo: ({ memo }) => replaceHostsLines(new Map(Object.entries(memo).map(([before, after]) => [after, before]))),
};

function renamedLines({ former, ip, hostname }: SetupContext): Record<string, string> {
  if (!former) return {};
  const lines = (revertBlock(readLatin1(hostsFile), 'xcat-vip') ?? '')
    .split('\n')
    .concat(hiddenLines())
    .map((line) => [line, renameHost(line, former, { ip, hostname })] as const);
  return Object.fromEntries(lines.filter(([before, after]) => before !== after));
}

/** The undo of "attributes" would give up on a passive node. Here the new address must stay for as long as the tables name it. */
const tables: typeof attributesStep = {
  ...attributesStep,
  async undo(work) {
    if (!dataSetInUse()) throw new Error('the management node does not run on this node');
    await attributesStep.undo?.(work);
  },
};

/** The steps of a run with --change-address. /etc/hosts comes before the restart, which would take the old line for a node's and carry it. */
export const addressChangePlan: readonly Step[] = [newAddress, policyStep, tables, hostsEntryStep, restart];
