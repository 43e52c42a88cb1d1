import { isDeepStrictEqual } from 'node:util';
import { isActiveHere, isNewHost, isNoNodeAllowed, wasExpected } from '../../../changes/runner/membership';
import { askActiveNode } from '../../../changes/runner/relay/active-node';
import { type Step, StepPlan } from '../../../changes/runner/step';
import { changeCib, deleteElements } from '../../../cluster/change/draft';
import { refersTo } from '../../../cluster/change/unregister';
import { groupId } from '../../../cluster/configuration/model';
import { storageAndParentIds } from '../../../cluster/state/dependencies';
import { relatedPrimitiveIds } from '../../../cluster/state/probes';
import { errorText } from '../../../ocf/failure';
import { queryCib, runToolOk } from '../../../pacemaker/access';
import { type Cib, constraints, findResource, type XmlElement } from '../../../pacemaker/cib';
import { fenceId, hostsOf, isSameNode } from '../../../pacemaker/fencing/devices';
import { deviceOf, levelElements, readFencing } from '../../../pacemaker/fencing/topology';
import { nodeRecordFile } from '../../../xcat/records/node-record';
import { forgetNodes } from '../node-records';
import { updateRegistration } from './register';

// The steps for a host that joins a running pair under a new name or address. None is rolled back, and none fails the run.

/** Has the active node admit this host, since xCAT's tables and the database's access rules can only be changed there. */
export const admitHostStep: Step = {
  id: 'admission',
  name: 'the admission by the active node',
  title: ({ node }) => `xCAT and its database accept ${node}`,
  applies: (context) => context.registered && isNewHost(context) && !isActiveHere(context),

  async check(context) {
    const { node, records, ownAddresses, activeOn, database, banned } = context;
    const former = records.find((record) => record.node === node);
    if (isDeepStrictEqual(former?.addresses, ownAddresses)) return StepPlan.done('they know its name and addresses');
    // The first node has admitted the hosts that it expected. Only a database server cares whether an address has changed since.
    const isSecond = banned.includes(node) && records.filter((record) => record !== former).length === 1;
    if (isSecond && wasExpected(context) && (database === 'sqlite' || activeOn === undefined))
      return StepPlan.done("the first node's set-up has added it");
    // The first node has given all members access to the database, since it could not tell which one the group waits for.
    if (isSecond && records.every(({ nodes }) => !nodes) && isNoNodeAllowed(context))
      return StepPlan.unneeded('xCAT trusts it after the first start');
    // The group could start here at once, and xcatd could not log in.
    if (isSecond && activeOn === undefined && database !== 'sqlite' && !isNoNodeAllowed(context)) {
      const evidence = `${node} has no access to ${database} yet, and only the running management node can grant it`;
      return StepPlan.impossible(`${evidence}: start it on the node that is set up, and run this again`);
    }
    const later = 'once the management node runs, run xcatha-setup there';
    if (activeOn === undefined)
      return { ...StepPlan.unneeded(later), warnings: [`xCAT does not know ${node} yet: ${later}`] };
    const access = database === 'sqlite' ? '' : `, and grant it access to ${database}`;
    return StepPlan.todo(`have ${activeOn} add ${node} to the policy table${access}`);
  },

  async run({ context: { node, activeOn, database, address }, warn }) {
    await askActiveNode(node, 'admit', { database, ip: address.ip }).catch((error: unknown) =>
      warn(`${node} may have no access to the database until xcatha-setup has run on ${activeOn}: ${errorText(error)}`),
    );
  },
};

/**
 * Removes former nodes from the cluster. Their devices and records are deleted only when a new host replaces them (`departed`), because a
 * node may also leave temporarily.
 */
export const removeFormerNodesStep: Step = {
  id: 'former-nodes',
  name: 'the former nodes',
  title: ({ departed, unlisted }) =>
    `the former node ${[...new Set([...departed, ...unlisted])].join(', ')} is removed`,
  applies: ({ departed, unlisted }) => departed.length + unlisted.length > 0,

  async check({ departed, unlisted, directory }) {
    const ids = objectsOfFormerNodes(await queryCib(), departed).map(({ attributes }) => attributes.id);
    return StepPlan.todo(
      ...unlisted.map((node) => `remove ${node} from Pacemaker's nodes`),
      ...(ids.length > 0 ? [`delete from the cluster: ${ids.join(', ')}`] : []),
      ...departed.map((node) => `remove ${nodeRecordFile(directory, node).path}`),
    );
  },

  async run({ context, say, warn }) {
    const { node, departed, unlisted, directory, relayed } = context;
    try {
      for (const name of unlisted) await runToolOk('crm_node', ['--force', '--remove', name], {});
      if (departed.length === 0) return;
      const cib = await queryCib();
      const objects = objectsOfFormerNodes(cib, departed);
      const backup = await changeCib(cib, {}, (draft) => deleteElements(objects, draft.access));
      if (backup !== undefined) say(`backup of the previous CIB: ${backup}`);
      // The arbiter lists the nodes that have a fencing level.
      await updateRegistration(context);
      await (relayed ? askActiveNode(node, 'forget', { nodes: departed }) : forgetNodes(directory, departed));
    } catch (error) {
      warn(`delete the rest by hand: ${errorText(error)}`);
    }
  },
};

/**
 * What the configuration still has for nodes that have left the cluster: their fencing levels, the device fence-NODE if it can fence no
 * other node, and the constraints that name them for a resource of the management node. Constraints come first.
 */
export function objectsOfFormerNodes(cib: Cib, nodes: readonly string[]): XmlElement[] {
  const isFormer = (name = ''): boolean => nodes.some((node) => isSameNode(node, name));
  const fencing = readFencing(cib);
  const levels = fencing.levels.filter(({ by, target }) => by === 'target' && isFormer(target));
  const isUnused = (id: string): boolean => {
    const device = deviceOf(fencing, id);
    const isInLevel = fencing.levels.some((level) => !levels.includes(level) && level.devices.includes(id));
    return device !== undefined && (hostsOf(device)?.every(isFormer) ?? false) && !isInLevel;
  };
  const devices = nodes.map(fenceId).filter(isUnused);
  const related = new Set([groupId, ...relatedPrimitiveIds(cib), ...storageAndParentIds(cib)]);
  return [
    ...constraints(cib).filter(
      (one) => refersTo(one, new Set(devices)) || (isFormer(one.attributes.node) && refersTo(one, related)),
    ),
    ...levelElements(cib).filter(({ attributes }) => levels.some(({ id }) => id === attributes.id)),
    ...devices.flatMap((id) => findResource(cib, id) ?? []),
  ];
}
