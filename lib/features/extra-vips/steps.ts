import { readdressDnsAndDhcp } from '../../changes/readdressing/service-files';
import { isActiveHere, mustRunXcatHere, newResourcesObstacle } from '../../changes/runner/membership';
import { type ExtraVip, type SetupContext, type Step, StepPlan } from '../../changes/runner/step';
import { agentCommand, runAgent } from '../../cluster/change/agent-run';
import { addressResourceId } from '../../cluster/configuration/colocated';
import { vip } from '../../cluster/configuration/resources';
import { listText } from '../../findings/finding';
import { addAddress, type NicAddress, nicAddresses } from '../../host/network/addresses';
import { findDuplicateHost } from '../../host/network/neighbours';
import { Deadline } from '../../ocf/deadline';
import { queryCib, readOnDiskCib } from '../../pacemaker/access';
import { findResource } from '../../pacemaker/cib';
import { replacementsBySubnet } from '../../resources/services/data/peer-addresses';
import { vipState } from '../../resources/vip/state';
import { dataSetInUse } from '../../xcat/attached-data';
import { type Row, readSite, readTable, runMakeCommand } from '../../xcat/client';
import type { NodeRecord } from '../../xcat/records/node-record';
import { missingNetworks } from '../../xcat/references/extra-networks';
import { recordedExtraVips } from './preflight';
import { extraVipDefinition, extraVipParameters } from './resources';

const networkOperationMs = 15_000;
const xcatCommandMs = 120_000;

interface Memo {
  readonly node: string;
  /** The resources that this step starts. */
  readonly ids: readonly string[];
  /** Their addresses; undefined in the journal of an earlier release. */
  readonly addresses?: readonly NicAddress[];
  /** The addresses of those resources that this node already had before the step. */
  readonly before: readonly NicAddress[];
  /** The networks that it adds to the tables of a running pair. Undefined on the first node, which changes only a copy of its data. */
  readonly networks: readonly string[] | undefined;
}

/**
 * Starts new addresses where xCAT runs, before its tables name them. On a running pair Pacemaker finds them active once they are registered,
 * so an address that cannot start fails the set-up and not the cluster, which would move the management node.
 */
export const extraVipsStep: Step<Memo> = {
  id: 'extra-vips',
  name: 'the further virtual addresses',
  title: () => 'further virtual addresses are added',

  async check(context) {
    if (context.extraVips.length === 0) return StepPlan.unneeded('none is given');
    const added = newAddresses(context);
    const conflicts = (await Promise.all(added.map(conflictOf))).filter((one) => one !== undefined);
    if (conflicts.length > 0) return StepPlan.impossible(...conflicts);
    if (!mustRunXcatHere(context) && !isActiveHere(context)) return StepPlan.unneeded('the cluster starts them');
    // An address that is started but not registered would stay behind in a failover.
    const obstacle = newResourcesObstacle(
      added.map(({ ip }) => addressResourceId(ip)),
      context,
    );
    if (obstacle) return StepPlan.impossible(`--extra-vip cannot be added yet: ${obstacle}`);
    // If this node's local xCAT does not answer, the one on the copy is asked when the step runs.
    const networks = await networksToAdd(context, Deadline.in(networkOperationMs)).catch(() => []);
    const plan = [
      ...added.map(({ ip }) => agentCommand(extraVipDefinition(addressResourceId(ip)), 'start')),
      ...networks.map(definitionCommand).map((words) => words.join(' ')),
    ];
    return StepPlan.todoOr(plan, StepPlan.done('they are managed by the cluster'));
  },

  async run({ context, memo, note }) {
    const { node } = context;
    const added = newAddresses(context);
    const parameters = extraVipParameters(added);
    const networks = await networksToAdd(context, Deadline.in(xcatCommandMs));
    const held = await nicAddresses(Deadline.in(networkOperationMs));
    await note(
      memo ?? {
        node,
        ids: Object.keys(parameters),
        addresses: added,
        before: held.filter(({ ip }) => added.some((one) => one.ip === ip)),
        networks: isActiveHere(context) ? networks.flatMap(({ netname }) => netname ?? []) : undefined,
      },
    );
    for (const id of Object.keys(parameters)) await runAgent(extraVipDefinition(id), 'start', { node, parameters });
    for (const row of networks) await runMakeCommand(definitionCommand(row), Deadline.in(xcatCommandMs));
  },

  async undo({ memo: { node, ids, addresses = [], before, networks }, warn }) {
    const cib = await queryCib().catch(readOnDiskCib);
    if (cib && ids.some((id) => findResource(cib, id))) return; // they belong to the cluster by now
    await stopExtraVips(node, ids);
    const held = await nicAddresses(Deadline.in(networkOperationMs));
    for (const address of before.filter(({ ip }) => !held.some((other) => other.ip === ip)))
      await addAddress(address, Deadline.in(networkOperationMs));
    if (networks === undefined || dataSetInUse() === undefined) return;
    const rows = await readTable('networks', Deadline.in(xcatCommandMs));
    for (const name of networks.filter((one) => rows.some(({ netname }) => netname === one)))
      await runMakeCommand(['rmdef', '-t', 'network', '-o', name], Deadline.in(xcatCommandMs));
    const stopped = addresses.filter(({ ip }) => !before.some((one) => one.ip === ip));
    const own = held.map(({ ip }) => ip);
    await readdressDnsAndDhcp(await readSite(Deadline.in(xcatCommandMs)), replacementsBySubnet(stopped, own), warn);
  },
};

/** Warns about new addresses that cannot be entered in xCAT's tables, because xCAT does not run on this node. */
export function tablesNotUpdatedWarning(context: SetupContext): string[] {
  if (context.mode === 'create' || isActiveHere(context)) return [];
  const recorded = context.registered ? [] : recordedExtraVips(context.records);
  const unentered = newAddresses(context).filter(({ ip }) => !recorded.some((one) => one.ip === ip));
  if (unentered.length === 0) return [];
  const list = listText(unentered.map(({ ip }) => ip));
  return [`xCAT does not run on this node: to enter ${list} in its tables, run xcatha-setup on the active node too`];
}

/** The addresses for this node's record. */
export function extraVipsToRecord({ extraVips: all }: SetupContext): NodeRecord['extraVips'] {
  return all.length > 0 ? all.map(({ label: _label, registeredAs: _id, ...address }) => address) : undefined;
}

/** Whether an address, or its name, is new since this node's last set-up. */
export function hasUnrecordedAddress({ extraVips: all, records, node }: SetupContext): boolean {
  const recorded = records.find((record) => record.node === node)?.extraVips ?? [];
  return all.some(({ ip, hostname }) => !recorded.some((one) => one.ip === ip && one.hostname === hostname));
}

function newAddresses({ extraVips: all }: SetupContext): ExtraVip[] {
  return all.filter(({ registeredAs }) => registeredAs === undefined);
}

async function conflictOf({ ip, nic }: ExtraVip): Promise<string | undefined> {
  const deadline = Deadline.in(networkOperationMs);
  const isHere = (await nicAddresses(deadline)).some((held) => held.ip === ip);
  const other = await findDuplicateHost(ip, nic, deadline, isHere);
  if (other === undefined) return undefined;
  const who = other === 'unknown' ? 'another host' : `the host with hardware address ${other}`;
  return `${ip} is in use: ${who} answers for it on ${nic}; choose another --extra-vip, or stop that host`;
}

async function networksToAdd({ extraVips: all }: SetupContext, deadline: Deadline): Promise<Row[]> {
  return missingNetworks(await readTable('networks', deadline), all);
}

function definitionCommand({ netname = '', ...attributes }: Row): string[] {
  const assignments = Object.entries(attributes).map(([name, value]) => `${name}=${value}`);
  return ['mkdef', '-t', 'network', '-o', netname, ...assignments];
}

/** The resources of the further virtual addresses that are started on this node. */
export function startedExtraVips(): string[] {
  return vipState.resources().filter((id) => id !== vip.name);
}

/** Stops those of `ids` that are started. The agent needs no parameters for that: it stops what its start has recorded. */
export async function stopExtraVips(node: string, ids: readonly string[] = startedExtraVips()): Promise<void> {
  for (const id of ids.filter((one) => vipState.recall(one) !== undefined))
    await runAgent(extraVipDefinition(id), 'stop', { node, parameters: {} });
}
