import { isActiveHere, isNewHost } from '../../../changes/runner/membership';
import { askActiveNode } from '../../../changes/runner/relay/active-node';
import { type SetupContext, type Step, StepPlan } from '../../../changes/runner/step';
import { writeParameter } from '../../../cluster/change/resource-settings';
import { vip } from '../../../cluster/configuration/resources';
import { arbiterResources } from '../../../cluster/fencing/edits';
import type { NicAddress } from '../../../host/network/addresses';
import { kernelNicName, splitAlias } from '../../../host/network/interfaces';
import { findVipInNetwork } from '../../../host/network/virtual-address';
import { Deadline } from '../../../ocf/deadline';
import { errorText } from '../../../ocf/failure';
import { queryCib, runToolOk, waitForIdleCluster } from '../../../pacemaker/access';
import { type Cib, clusterProperty, isTrue, resourceParameters } from '../../../pacemaker/cib';

const nicLookupMs = 15_000;
const probeMs = 120_000;

/** A resource whose parameter `nic` is not the interface that this node has for its address. */
interface Misnamed {
  readonly id: string;
  /** The value of the parameter. */
  readonly registered: string;
  /** The address, with its interface on this node. */
  readonly address: NicAddress;
}

/**
 * Adapts a registered pair to a host whose interfaces have other names. Without the parameter `nic`, each node's agent finds its interface
 * by the address's network. A changed parameter would restart the management node, so the resources are probed again in maintenance mode.
 */
export const interfaceNamesStep: Step<{ readonly endsMaintenance: boolean }> = {
  id: 'interfaces',
  name: 'the interface names',
  title: ({ node }) => `the cluster and xCAT accept the interface names of ${node}`,
  applies: (context) => context.registered && !isActiveHere(context),

  async check(context) {
    const misnamed = await misnamedIn(await queryCib(), context);
    const needed = misnamed.filter(({ id, address }) => id !== vip.name && !hasOwnAddresses(address, context));
    if (needed.length > 0) return StepPlan.impossible(...needed.map(nameProblem));
    const plan = [
      ...misnamed.map(
        ({ id, registered }) => `delete nic=${registered} from ${id} in maintenance mode, without a restart`,
      ),
      ...(context.journal.entry('interfaces')?.state === 'begun' ? ['finish the interrupted step'] : []),
      ...(needsTables(context) ? [`have ${context.activeOn} enter the names in xCAT's site table`] : []),
    ];
    return StepPlan.todoOr(plan, StepPlan.unneeded('they need no change'));
  },

  async run({ context, memo, note, warn }) {
    const { node } = context;
    const cib = await queryCib();
    const ids = (await misnamedIn(cib, context)).map(({ id }) => id);
    if (ids.length > 0 || memo) {
      const { endsMaintenance } = memo ?? { endsMaintenance: !isTrue(clusterProperty(cib, 'maintenance-mode')) };
      await note({ endsMaintenance });
      await runToolOk('crm_attribute', ['--name', 'maintenance-mode', '--update', 'true'], {});
      const arbiters = ids.includes(vip.name) ? arbiterResources(cib).map(({ attributes: { id = '' } }) => id) : [];
      for (const id of [...arbiters, ...ids]) await writeParameter(id, 'nic', '', {});
      await probeAddresses(context);
      if (endsMaintenance) await endMaintenance();
    }
    if (!needsTables(context)) return;
    await askActiveNode(node, 'interfaces', {}).catch((error: unknown) =>
      warn(`xCAT's tables get the interface names of ${node} at the next start: ${errorText(error)}`),
    );
  },

  /** The parameters stay deleted, which works on every node. */
  async undo({ memo }) {
    if (memo.endsMaintenance) await endMaintenance();
  },
};

function addressesOf({ address, extraVips }: SetupContext): { id: string; address: NicAddress }[] {
  const further = extraVips.flatMap((one) => (one.registeredAs ? { id: one.registeredAs, address: one } : []));
  return [{ id: vip.name, address }, ...further];
}

async function misnamedIn(cib: Cib, context: SetupContext): Promise<Misnamed[]> {
  const misnamed = [];
  for (const { id, address } of addressesOf(context)) {
    const registered = resourceParameters(cib, id)?.nic;
    if (!registered) continue;
    const { nic } = splitAlias(await kernelNicName(registered, Deadline.in(nicLookupMs)));
    if (nic !== address.nic) misnamed.push({ id, registered, address });
  }
  return misnamed;
}

/** Whether every node is known to have an address of its own in the network of this one, by which the agent finds the interface. */
function hasOwnAddresses(address: NicAddress, { ownAddresses, records, node }: SetupContext): boolean {
  const others = records.filter((record) => record.node !== node).map(({ addresses = [] }) => addresses);
  return [ownAddresses, ...others].every((own) => own.some((one) => findVipInNetwork(one, [address])));
}

function nameProblem({ id, registered, address: { nic } }: Misnamed): string {
  const name = splitAlias(registered).nic;
  return `${id} has nic=${registered}, and its interface on this node is ${nic}: give ${nic} that name too (ip link property add dev ${nic} altname ${name}, permanently with AlternativeName=${name} in its .link file)`;
}

/** Whether this new host faces a network with another interface name than a node that has joined. A start does the same as the request. */
function needsTables(context: SetupContext): boolean {
  const { activeOn, ownAddresses, records, node } = context;
  if (activeOn === undefined || !isNewHost(context)) return false;
  const theirs = records.flatMap((record) => (record.node === node ? [] : (record.addresses ?? [])));
  return ownAddresses.some((own) => theirs.some((other) => other.nic !== own.nic && findVipInNetwork(own, [other])));
}

/** Has Pacemaker record the running addresses with their present parameters. */
async function probeAddresses(context: SetupContext): Promise<void> {
  // Without --force, a member would refresh its whole group.
  for (const { id } of addressesOf(context))
    await runToolOk('crm_resource', ['--refresh', '--force', '--resource', id], {});
  await waitForIdleCluster(probeMs);
}

async function endMaintenance(): Promise<void> {
  await runToolOk('crm_attribute', ['--name', 'maintenance-mode', '--delete'], {});
}
