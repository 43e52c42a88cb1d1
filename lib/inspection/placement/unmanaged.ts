import { groupId } from '../../cluster/configuration/model';
import { neededPrimitives, storageIds } from '../../cluster/state/dependencies';
import { disabledMonitors, nodesInMaintenance, unmanagingSettings } from '../../cluster/state/maintenance';
import type { ResourceStatus } from '../../cluster/state/status';
import { distinct, type Finding, listText, warning } from '../../findings/finding';
import { type Remedy, remedy } from '../../findings/remedy';
import type { Cib } from '../../pacemaker/cib';
import type { Cluster } from '../facts/cluster';
import { modifyCommand, undoSetting } from './meta-settings';
import { cleanupCommands } from './placement-causes';

// Pacemaker says which resources it does not manage. These rules find out why, because each reason has its own remedy.

type Site = Pick<Cluster, 'cib' | 'situation'>;

/** One finding for each reason why the cluster does not manage the management node. Several may hold at once. */
export function unmanagedFindings(site: Site): Finding[] {
  return findingsFor(site, unmanagedResources(site));
}

/** All that it takes to have these unmanaged resources managed again. `when` introduces the commands that end maintenance. */
export function manageRemedy(site: Site, unmanaged: readonly ResourceStatus[], when?: string): Remedy {
  return findingsFor(site, unmanaged, when).map((finding) => finding.remedy ?? '');
}

function findingsFor(site: Site, unmanaged: readonly ResourceStatus[], given?: string): Finding[] {
  const when = given ?? (site.situation.absentNode ? 'to start the management node now' : 'when the work is done');
  const findings = [
    maintenanceModeFinding(site, when),
    blockedFinding(site, unmanaged),
    settingsFinding(site, unmanaged, when),
    ...nodesInMaintenance(site, unmanaged).map((node) => nodeMaintenanceFinding(node, when)),
  ];
  return findings.filter((finding) => finding !== undefined);
}

/** If only the storage or a site's unit is unmanaged, the scheduler is asked whether that matters. Otherwise the remedy covers them too. */
function unmanagedResources({ cib, situation }: Site): ResourceStatus[] {
  if (situation.resources.every(({ managed }) => managed)) return [];
  const storage = situation.allResources.filter(({ id }) => storageIds(cib).includes(id));
  return [...storage, ...situation.resources, ...situation.units].filter(({ managed }) => !managed);
}

function maintenanceModeFinding({ situation }: Site, when: string): Finding | undefined {
  if (!situation.maintenanceMode) return undefined;
  const effect = situation.resources.some(isStopped) ? 'nothing is started' : 'nothing fails over';
  const end = { setProperty: { name: 'maintenance-mode', value: 'false' } };
  return warning(`the cluster is in maintenance mode, so ${effect}`, remedy`${when}, ${end}`);
}

/** Pacemaker blocks a resource after a failed stop without fencing, and after any failure with on-fail=block. */
function blockedFinding({ cib }: Site, unmanaged: readonly ResourceStatus[]): Finding | undefined {
  const ids = idsOf(unmanaged.filter(({ blocked }) => blocked));
  if (ids.length === 0) return undefined;
  return warning(
    `blocked after a failure: ${ids.join(', ')}`,
    remedy`fix the cause, then ${cleanupCommands(cib, ids)}`,
  );
}

/** Reports the resources that a meta attribute makes unmanaged, and those for which no reason is found. */
function settingsFinding(site: Site, unmanaged: readonly ResourceStatus[], when: string): Finding | undefined {
  const { cib, situation } = site;
  const hasOtherReason = (resource: ResourceStatus) =>
    situation.maintenanceMode || resource.blocked || nodesInMaintenance(site, [resource]).length > 0;
  const resources = unmanaged.filter((one) => unmanagingSettings(cib, one.id).length > 0 || !hasOtherReason(one));
  if (resources.length === 0) return undefined;
  const ids = idsOf(resources);
  const evidence = `unmanaged, so ${effectOfUnmanaged(site, resources)}: ${ids.join(', ')}`;
  return warning(evidence, remedy`${when}, ${manageCommands(cib, ids)}`);
}

function effectOfUnmanaged(site: Site, resources: readonly ResourceStatus[]): string {
  if (resources.some(isStopped)) return 'it is not started';
  // Storage that is still managed does move.
  return managedStorageIds(site).length > 0 ? 'it cannot fail over' : 'it does not move';
}

function nodeMaintenanceFinding(node: string, when: string): Finding {
  return warning(
    `${node} is in maintenance, so the management node does not move`,
    remedy`${when}, ${{ endNodeMaintenance: node }}`,
  );
}

/** The commands that undo each meta attribute by which these primitives are unmanaged. */
function manageCommands(cib: Cib, ids: readonly string[]): Remedy {
  const undo = ids.flatMap((id) => {
    const settings = unmanagingSettings(cib, id);
    if (settings.length > 0) return settings.map(undoSetting);
    const conditional = unmanagingSettings(cib, id, { withRules: true });
    return conditional.length > 0 ? conditional.map(undoSetting) : [{ manage: id }];
  });
  return distinct([...undo, ...ids.flatMap((id) => enableMonitorCommands(cib, id))]);
}

/** Without monitors, the cluster would never notice a service that is down. */
function enableMonitorCommands(cib: Cib, id: string): Remedy[] {
  return disabledMonitors(cib, id).map((monitor) => modifyCommand(monitor, { enabled: 'true' }));
}

/**
 * Warns of storage that the cluster manages below a running resource that it does not manage. The maintenance of a resource does not extend
 * to what it needs, so Pacemaker may stop or move the storage while the resource still uses it.
 */
export function managedStorageFinding(site: Site): Finding | undefined {
  const storage = managedStorageIds(site);
  if (storage.length === 0) return undefined;
  const maintenanceMode = (value: string) => ({ setProperty: { name: 'maintenance-mode', value } });
  return warning(
    `the cluster still manages the storage (${listText(storage)}) below an unmanaged resource, so a standby or a failure can take it away while it is in use`,
    remedy`for the rest of the work, put the whole cluster into maintenance: ${maintenanceMode('true')}; afterwards, ${maintenanceMode('false')}`,
  );
}

/** The managed storage resources that run on the same node as an unmanaged resource that needs them. */
function managedStorageIds({ cib, situation }: Site): string[] {
  const { resources, units, allResources, absentNode } = situation;
  if (absentNode !== undefined || allResources.every(({ managed }) => managed)) return [];
  const neededIds = (id: string) => neededPrimitives(cib, id).map(({ attributes }) => attributes.id);

  // With --after, the storage can be of any type: it is whatever else the group needs.
  const neededByGroup = neededIds(groupId);
  const storage = allResources.filter(({ id, group }) => group !== groupId && neededByGroup.includes(id));
  // A blocked resource keeps the cluster from stopping anything below it.
  const unmanaged = [...storage, ...resources, ...units].filter(({ managed, blocked }) => !managed && !blocked);
  const isBelow = (lower: ResourceStatus, upper: ResourceStatus) =>
    lower.nodes.some((node) => upper.nodes.includes(node)) && neededIds(upper.id).includes(lower.id);
  const exposed = storage.filter((lower) => lower.managed && unmanaged.some((upper) => isBelow(lower, upper)));
  return idsOf(exposed);
}

function idsOf(resources: readonly ResourceStatus[]): string[] {
  return distinct(resources.map(({ id }) => id));
}

function isStopped({ role }: ResourceStatus): boolean {
  return role === 'Stopped';
}
