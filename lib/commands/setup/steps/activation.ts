import { existsSync, lstatSync } from 'node:fs';
import { isActiveHere, isAwaitingNodes, mustRunXcatHere } from '../../../changes/runner/membership';
import {
  type RemovalContext,
  type RemovalStep,
  type SetupContext,
  type Step,
  StepPlan,
} from '../../../changes/runner/step';
import { mergeIntoShared } from '../../../changes/transfer/switch/hidden-writes';
import { requireNoWriters, writerWaitMs } from '../../../changes/transfer/switch/writers';
import { type AgentEnvironment, agentCommand, runAgent } from '../../../cluster/change/agent-run';
import {
  parametersFor,
  resourceDefinitions,
  shareddata,
  vip as xcatVip,
} from '../../../cluster/configuration/resources';
import { startedExtraVips, stopExtraVips } from '../../../features/extra-vips/steps';
import { readLocalFile } from '../../../host/files/local-file';
import { hasBlocks } from '../../../host/names/text-block';
import { addAddress, type NicAddress, nicAddresses } from '../../../host/network/addresses';
import { sameIp } from '../../../host/network/ip-address';
import { findDuplicateHost } from '../../../host/network/neighbours';
import { clusterManagedUnits, releaseUnits } from '../../../host/programs/owned-units';
import { processesToBeKilled } from '../../../host/storage/disk-holders';
import { originalPath, sharedPathState } from '../../../host/storage/shared-path';
import { localDatabaseEngine } from '../../../inspection/facts/local-xcat';
import { killedProcessesText } from '../../../inspection/rules/data';
import { networkServices, restartTftp, startXcatd, stopServices } from '../../../local-services';
import { Deadline } from '../../../ocf/deadline';
import { hostsRecord } from '../../../resources/saved-state/hosts-entries';
import { keyOverridesPath } from '../../../resources/saved-state/root-keys';
import { nodeOwnerId, releaseOwnership } from '../../../resources/shared-data/owner';
import { vipState } from '../../../resources/vip/state';
import { attachedPaths } from '../../../xcat/attached-data';
import type { DatabaseEngine } from '../../../xcat/layout';
import { manifestFile } from '../../../xcat/records/manifest';
import { newManifest } from './data';
import { awaitSharedWriters, writerFinder } from './merge-writes';
import { toGroupOptions } from './register';

/**
 * During the set-up, the first node temporarily acts as the management node: xCAT runs on the copy, at the virtual address. The agents
 * themselves bring up both, as they will in the cluster, which also tests them. The step "deactivate" ends this. A removal cleans up what
 * the cluster has left behind.
 */

const hostOperationMs = 15_000;

/** Checks that no other host has the virtual address, by ARP and not by ping alone. Changes nothing. */
export const duplicateAddressStep: Step = {
  id: 'vip-free',
  name: 'the duplicate address check',
  title: ({ address }) => `virtual address ${address.ip} is not in use`,

  async check({ address, activeOn, owner, node, registered }) {
    if (activeOn !== undefined) return StepPlan.done('it is managed by the cluster');
    const other = await findDuplicateHost(address.ip, address.nic, Deadline.in(hostOperationMs));
    if (other === undefined) return StepPlan.done('no other host answers for it');
    if (owner?.state === 'held' && owner.node !== node && !registered) {
      return StepPlan.impossible(
        `${address.ip} is in use by ${owner.node}, where xcatha-setup is running or was killed: let it finish there`,
      );
    }
    const who = other === 'unknown' ? 'another host' : `the host with hardware address ${other}`;
    return StepPlan.impossible(
      `${address.ip} is in use: ${who} answers for it on ${address.nic}; choose another --vip, or stop that host`,
    );
  },
};

interface VipMemo {
  readonly setting: AgentEnvironment;
  readonly directory: string;
  readonly node: string;
  /** The address as this node held it before the set-up, if it did. xCAT may reach its database through it. */
  readonly before: NicAddress | undefined;
}

/**
 * The address is started first, so that an xCAT that reaches its database through it can be stopped, and restarted in a rollback. Before
 * that, the node takes ownership of the shared directory, so that only one of two concurrent set-ups continues.
 */
export const vipStep: Step<VipMemo> = {
  id: 'vip',
  name: 'the virtual address',
  title: ({ address, hostname }) => `${address.ip} and the host name ${hostname} are temporarily on this node`,

  async check(context) {
    if (!mustRunXcatHere(context)) return StepPlan.unneeded('nothing on this node needs it now');
    return StepPlan.todo(agentCommand(xcatVip, 'start'));
  },

  async run({ context, memo, note }) {
    const { address, directory, node, hold } = context;
    const setting = trialAgentEnvironment(context);
    const held = await nicAddresses(Deadline.in(hostOperationMs));
    await note(memo ?? { setting, directory, node, before: held.find(({ ip }) => ip === address.ip) });
    await hold.take();
    await runAgent(xcatVip, 'start', setting);
  },

  async undo({ memo: { setting, directory, node, before } }) {
    await runAgent(xcatVip, 'stop', setting);
    if (before) await addAddress(before, Deadline.in(hostOperationMs));
    await releaseOwnership(directory, nodeOwnerId(node), Deadline.in(hostOperationMs));
  },
};

/**
 * Returns the agent parameters with which the group will be registered, except that set_nameserver is off: no name server answers at the
 * address yet.
 */
export function trialAgentEnvironment(context: SetupContext): AgentEnvironment {
  const parameters = parametersFor({ ...toGroupOptions(context), setNameserver: 'false' });
  return { node: context.node, isTrial: true, parameters };
}

/** Starts xCAT on the copy. All later changes go there, so this node's local data stays unchanged. */
export const attachStep: Step<{ readonly database: DatabaseEngine; readonly setting: AgentEnvironment }> = {
  id: 'links',
  name: 'xCAT on the shared directory',
  title: ({ directory }) => `xCAT temporarily runs on ${directory}`,

  async check(context) {
    if (!mustRunXcatHere(context)) return StepPlan.unneeded('the cluster attaches it on the active node');
    return StepPlan.todo(agentCommand(shareddata, 'start'), 'start xcatd and its database');
  },

  async run(work) {
    const { context, note, warn } = work;
    const { database, directory, attachments } = context;
    const setting = trialAgentEnvironment(context);
    await note({ database, setting });
    // A killed run may have left xcatd running.
    await stopServices(database, context.options.restore ? [] : networkServices());
    await requireNoWriters(writerFinder(context), writerWaitMs.outage, work);
    await runAgent(shareddata, 'start', setting);
    await restartTftp();
    for (const attachment of attachments) await mergeIntoShared(attachment, directory, warn);
    // If a migration to another engine was killed, cfgloc in the copy shows which engine has the tables.
    await startXcatd(localDatabaseEngine() === 'sqlite' ? 'sqlite' : database);
  },

  async undo({ memo: { database, setting }, progress, warn }) {
    await awaitSharedWriters({ attachments: attachedPaths(), units: [], database }, { progress, warn });
    // The servers of boot files would keep the shared directory busy.
    await stopServices(database, ['named', 'dhcpd']);
    await runAgent(shareddata, 'stop', setting);
    warn("xCAT's tables and /etc/xcat are as before the set-up: repeat any xCAT command that you ran during it");
  },
};

/**
 * Makes the copy the data set and this node passive, so that the cluster decides where the management node runs. It needs no undo, since it
 * only stops what earlier steps started.
 */
export const deactivateStep: Step = {
  id: 'deactivate',
  name: 'the deactivation',
  title: ({ node }) => `${node} is passive until the cluster starts the resources`,

  async check(context) {
    const { mode, journal } = context;
    if (isActiveHere(context)) return StepPlan.unneeded('the cluster runs the management node here');
    if (mode === 'join') return StepPlan.unneeded('a joining node is not activated');
    if (journal.isDone('deactivate')) return StepPlan.done('deactivated by an earlier run');
    const plan = StepPlan.todo("stop xCAT's services", agentCommand(shareddata, 'stop'), agentCommand(xcatVip, 'stop'));
    const processes = isAwaitingNodes(context) ? await processesToBeKilled(context.directory) : [];
    return processes.length > 0 ? { ...plan, warnings: [killedProcessesText(processes)] } : plan;
  },

  async run(work) {
    const { context, say } = work;
    const { database, manifest, directory, hold } = context;
    const setting = trialAgentEnvironment(context);
    await awaitSharedWriters(context, work);
    await stopServices(database);
    if (!manifest) await manifestFile(directory).write(newManifest(context), Deadline.in(hostOperationMs));
    // The agent releases the directory.
    await hold.pause();
    // The stop of a trial ends no holder of the disk, but this disk may be moved to the next node without another stop.
    await runAgent(shareddata, 'stop', { ...setting, isTrial: !isAwaitingNodes(context) });
    if (isAwaitingNodes(context))
      say(
        'until the group starts, files written to the shared paths stay on this node: xcatha-setup check then names them',
      );
    await stopExtraVips(context.node);
    await runAgent(xcatVip, 'stop', setting);
  },
};

/**
 * Removes what a crashed or unstopped management node has left on this node: the address, lines in the name resolution files, and links to
 * the shared directory, through which later steps would change the shared data. It runs the agents' stop actions.
 */
export const removeLeftoversStep: RemovalStep = {
  id: 'role-over',
  title: ({ node }) => `leftovers of the management node are removed from ${node}`,

  async check(context) {
    const left = await findLeftovers(context);
    const owned = clusterManagedUnits().map((unit) => `${unit} is controlled by the cluster`);
    if (left.length + owned.length === 0) return StepPlan.done('none found');
    const commands = left.length === 0 ? [] : stops.map((definition) => agentCommand(definition, 'stop'));
    // With links, the stop itself moves what is in the way.
    const inTheWay = context.attachments.filter(
      ({ path }) =>
        context.journal.options.attach === 'bind' &&
        existsSync(originalPath(path)) &&
        lstatSync(path, { throwIfNoEntry: false })?.isDirectory(),
    );
    const warnings = inTheWay.map(({ path }) => `${notRestoredText(originalPath(path))}${inUseAdvice}`);
    return { ...StepPlan.todo(...left.map(({ text }) => text), ...owned, ...commands), warnings };
  },

  async run({ context, warn }) {
    // Where the cluster has just stopped the management node here, little is left to do.
    const needed = (await findLeftovers(context)).length > 0 ? stops : [];
    for (const definition of needed) await runAgent(definition, 'stop', settingOf(context));
    await stopExtraVips(context.node);
    await releaseUnits(clusterManagedUnits(), Deadline.in(hostOperationMs));
    const left = await findLeftovers(context);
    const lasting = left.filter(({ isSetAside }) => !isSetAside);
    if (lasting.length > 0) throw new Error(`not removed: ${lasting.map(({ text }) => text).join('; ')}`);
    // The original path has been recreated meanwhile, for example by a package upgrade.
    for (const { text } of left) warn(`${text}${inUseAdvice}`);
  },
};

const notRestoredText = (path: string) => `${path} has not been restored`;
const inUseAdvice = ', but its original path is in use: move away the one that is not needed';
const stops = [...resourceDefinitions].reverse();
/** Files to which the management node adds lines, and the agents' records of local files that they have moved aside. */
const nameFiles = ['/etc/hosts', '/etc/resolv.conf', '/etc/nsswitch.conf'];
const notes = [hostsRecord, keyOverridesPath];

interface Leftover {
  readonly text: string;
  /** A local directory that a start has moved aside. It may have to stay there. */
  readonly isSetAside?: boolean;
}

async function findLeftovers({ attachments, ip, kept }: RemovalContext): Promise<Leftover[]> {
  // An interrupted run of --keep-address may have added the address, which xcat-vip then has no record of.
  const isKept = kept !== undefined && vipState.recall(xcatVip.name) === undefined;
  const addresses = isKept ? [] : await nicAddresses(Deadline.in(hostOperationMs));
  const attached = attachments.filter((attachment) => sharedPathState(attachment) === 'attached');
  const aside = attachments.map(({ path }) => originalPath(path)).filter((path) => existsSync(path));
  const edited = nameFiles.filter((path) => hasBlocks(readLocalFile(path) ?? ''));
  return [
    ...attached.map(({ path, source }) => ({ text: `${path} is attached to ${source}` })),
    ...aside.map((path) => ({ text: notRestoredText(path), isSetAside: true })),
    ...edited.map((path) => ({ text: `${path} has lines added by xcatha` })),
    ...notes.filter((path) => existsSync(path)).map((path) => ({ text: `${path} exists` })),
    ...addresses.filter((held) => sameIp(held.ip, ip)).map(({ nic }) => ({ text: `${ip} is on ${nic}` })),
    ...startedExtraVips().map((id) => ({ text: `${id} is started` })),
  ];
}

/** Returns the agent parameters as the set-up would register them, since the group may already be removed from the cluster. */
function settingOf({ node, ip, directory, database, attachments, journal }: RemovalContext): AgentEnvironment {
  const { nic, hostname, netmask, attach } = journal.options;
  const links = attachments.map(({ path }) => path).join(',');
  return { node, parameters: parametersFor({ ip, directory, database, nic, hostname, netmask, attach, links }) };
}
