import { existsSync } from 'node:fs';
import { type AgentEnvironment, agentCommand, runAgent } from '../../cluster/change/agent-run';
import { parametersFor, resourceDefinitions, shareddata, vip as xcatVip } from '../../cluster/configuration/resources';
import { readLocalFile } from '../../host/files/local-file';
import { hasBlocks } from '../../host/names/text-block';
import { addAddress, type HeldAddress, heldAddresses } from '../../host/network/addresses';
import { sameIp } from '../../host/network/ip-address';
import { otherHostAnswering } from '../../host/network/neighbours';
import { ownedUnitsNow, releaseUnits } from '../../host/programs/owned-units';
import { asidePath, attachmentState } from '../../host/storage/attachment';
import { Deadline } from '../../ocf/deadline';
import { hostsRecord } from '../../role-state/hosts-entries';
import { keysRecord } from '../../role-state/root-keys';
import { claimant, releaseOwnership } from '../../shared-data/owner';
import { engineHere } from '../../site/facts/own-xcat';
import { startXcatd, stopServices } from '../../site/local-services';
import {
  isActiveHere,
  type RemovalContext,
  type RemovalStep,
  type SetupContext,
  type Step,
  StepPlan,
} from '../../steps/step';
import type { DatabaseEngine } from '../../xcat/layout';
import { writeManifest } from '../../xcat/manifest';
import { startedExtraVips, stopExtraVips } from '../extra-vips';
import { manifestOf } from './data';

/*
 * The first node acts as the management node for the time of the set-up: xCAT works there on the copy, under the virtual address. The
 * agents themselves bring both, as they will in the cluster, which shows that they can. The step "deactivate" ends that, and a removal
 * ends what the cluster has left of it.
 */

const limitMs = 15_000;

/** Checks that no other host has the virtual address, by ARP and not by ping alone. Changes nothing. */
export const vipFree: Step = {
  id: 'vip-free',
  name: 'the duplicate address check',
  title: ({ address }) => `virtual address ${address.ip} is not in use`,

  async check({ address, activeOn, owner, node, registered }) {
    if (activeOn !== undefined) return StepPlan.done(`it is managed by the cluster, active on ${activeOn}`);
    const other = await otherHostAnswering(address.ip, address.nic, Deadline.in(limitMs));
    if (other === undefined) return StepPlan.done('no host answers for it');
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
  /** Where the address was on this node before: xCAT may reach its database there. */
  readonly before: HeldAddress | undefined;
}

/**
 * The address comes first: an xCAT that reaches its database there can be stopped, and started again where all is taken back. Before that
 * the node becomes the owner of the shared directory: of two set-ups begun at the same time, only one continues.
 */
export const vip: Step<VipMemo> = {
  id: 'vip',
  name: 'the virtual address',
  title: ({ address, hostname }) => `${address.ip} and the host name ${hostname} are temporarily on this node`,

  async check(context) {
    if (!needsActivation(context)) return StepPlan.unneeded('nothing on this node needs it now');
    return StepPlan.todo(agentCommand(xcatVip, 'start'));
  },

  async run({ context, memo, note }) {
    const { address, directory, node, hold } = context;
    const setting = trialSetting(context);
    const held = await heldAddresses(Deadline.in(limitMs));
    await note(memo ?? { setting, directory, node, before: held.find(({ ip }) => ip === address.ip) });
    await hold.take();
    await runAgent(xcatVip, 'start', setting);
  },

  async undo({ memo: { setting, directory, node, before } }) {
    await runAgent(xcatVip, 'stop', setting);
    if (before) await addAddress(before, Deadline.in(limitMs));
    await releaseOwnership(directory, claimant(node), Deadline.in(limitMs));
  },
};

/**
 * Whether this node still has to act as the management node for the set-up: only the first node, until the step "deactivate"; after that no
 * xCAT runs here that could be asked. For a node that joins, xCAT's attributes and policy are in the shared data already, and the address
 * may be in use elsewhere.
 */
export function needsActivation({ mode, journal }: SetupContext): boolean {
  return mode === 'create' && journal.entry('deactivate') === undefined;
}

/** As the group will be registered, but for the name server: none answers at the address yet. */
export function trialSetting(context: SetupContext): AgentEnvironment {
  const { address, hostname, directory, database, attach, node } = context;
  const { ip, prefix, nic } = address;
  const shareList = context.shares.join(',');
  const parameters = parametersFor({
    ip,
    netmask: String(prefix),
    nic,
    hostname,
    directory,
    database,
    attach,
    shareList,
  });
  const { name } = xcatVip;
  return {
    node,
    isTrial: true,
    parameters: { ...parameters, [name]: { ...parameters[name], set_nameserver: 'false' } },
  };
}

/** Whatever xCAT is told from now on is written into the copy: this node's own xCAT stays as it was. */
export const links: Step<{ readonly database: DatabaseEngine; readonly setting: AgentEnvironment }> = {
  id: 'links',
  name: 'xCAT on the shared directory',
  title: ({ directory }) => `xCAT temporarily runs on ${directory}`,

  async check(context) {
    if (!needsActivation(context)) return StepPlan.unneeded('the cluster attaches it on the active node');
    return StepPlan.todo(agentCommand(shareddata, 'start'), 'start xcatd and its database');
  },

  async run({ context, note, progress }) {
    const { database } = context;
    const setting = trialSetting(context);
    await note({ database, setting });
    // A run that was killed may have left them running.
    await stopServices(database, progress);
    await runAgent(shareddata, 'start', setting);
    progress('starting xcatd');
    // Where a move to another engine was killed, cfgloc on the copy says how far it came.
    await startXcatd(engineHere() === 'sqlite' ? 'sqlite' : database);
  },

  async undo({ memo: { database, setting }, progress }) {
    await stopServices(database, progress);
    await runAgent(shareddata, 'stop', setting);
  },
};

/**
 * The copy is the data set from now on. This node is an ordinary node again, and the cluster decides which one becomes the management
 * node. There is nothing to undo: what this step removes, an earlier step has set up.
 */
export const deactivate: Step = {
  id: 'deactivate',
  name: 'the deactivation',
  title: ({ node }) => `${node} is passive until the cluster starts the resources`,

  async check(context) {
    const { mode, journal } = context;
    if (isActiveHere(context)) return StepPlan.unneeded('the cluster runs the management node here');
    if (mode === 'join') return StepPlan.unneeded('a joining node is not activated');
    if (journal.isDone('deactivate')) return StepPlan.done('deactivated by an earlier run');
    return StepPlan.todo(
      'stop xcatd and its database',
      agentCommand(shareddata, 'stop'),
      agentCommand(xcatVip, 'stop'),
    );
  },

  async run({ context, progress }) {
    const { database, manifest, directory, hold } = context;
    const setting = trialSetting(context);
    await stopServices(database, progress);
    if (!manifest) await writeManifest(directory, manifestOf(context), Deadline.in(limitMs));
    // The agent releases the directory.
    await hold.pause();
    await runAgent(shareddata, 'stop', setting);
    await stopExtraVips(context.node);
    await runAgent(xcatVip, 'stop', setting);
  },
};

/**
 * Removes what the management node has left on this node, after a crash or without a stop: links to the shared directory, through
 * which the next steps would change the shared data, lines in name files, the address. The agents' own stop actions do it.
 */
export const removeLeftovers: RemovalStep = {
  id: 'role-over',
  title: ({ node }) => `leftovers of the management node are removed from ${node}`,

  async check(context) {
    const left = await findLeftovers(context);
    const owned = ownedUnitsNow().map((unit) => `${unit} is controlled by the cluster`);
    if (left.length + owned.length === 0) return StepPlan.done('none found');
    const commands = left.length === 0 ? [] : stops.map((definition) => agentCommand(definition, 'stop'));
    return StepPlan.todo(...left, ...owned, ...commands);
  },

  async run({ context, progress, warn }) {
    // Where the cluster has just stopped the management node here, little is left to do.
    const needed = (await findLeftovers(context)).length > 0 ? stops : [];
    for (const definition of needed) {
      progress(`stopping ${definition.name}`);
      await runAgent(definition, 'stop', settingOf(context));
    }
    await stopExtraVips(context.node);
    await releaseUnits(ownedUnitsNow(), Deadline.in(limitMs));
    const left = await findLeftovers(context);
    const lasting = left.filter((text) => !text.endsWith(notRestoredSuffix));
    if (lasting.length > 0) throw new Error(`not removed: ${lasting.join('; ')}`);
    // Something has taken its place meanwhile, such as the upgrade of a package.
    for (const text of left) warn(`${text}, but its original path is in use: move away the one that is not needed`);
  },
};

const notRestoredSuffix = ' has not been restored';
const stops = [...resourceDefinitions].reverse();
/** Files that the management node has lines in, and the agents' notes about files of this host that they have put aside. */
const nameFiles = ['/etc/hosts', '/etc/resolv.conf', '/etc/nsswitch.conf'];
const notes = [hostsRecord, keysRecord];

async function findLeftovers({ attachments, ip }: RemovalContext): Promise<string[]> {
  const addresses = await heldAddresses(Deadline.in(limitMs));
  const attached = attachments.filter((attachment) => attachmentState(attachment) === 'attached');
  const aside = attachments.map(({ path }) => asidePath(path)).filter((path) => existsSync(path));
  const edited = nameFiles.filter((path) => hasBlocks(readLocalFile(path) ?? ''));
  return [
    ...attached.map(({ path, source }) => `${path} is attached to ${source}`),
    ...aside.map((path) => `${path}${notRestoredSuffix}`),
    ...edited.map((path) => `${path} has lines added by xcatha`),
    ...notes.filter((path) => existsSync(path)).map((path) => `${path} exists`),
    ...addresses.filter((held) => sameIp(held.ip, ip)).map(({ nic }) => `${ip} is on ${nic}`),
    ...startedExtraVips().map((id) => `${id} is started`),
  ];
}

/** As the set-up would register them; the group itself may be out of the cluster by now. */
function settingOf({ node, ip, directory, database, attachments, journal }: RemovalContext): AgentEnvironment {
  const { nic, hostname, netmask, attach } = journal.options;
  const links = attachments.map(({ path }) => path).join(',');
  return { node, parameters: parametersFor({ ip, directory, database, nic, hostname, netmask, attach, links }) };
}
