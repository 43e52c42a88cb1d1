import { type FailedAction, failedActionText, isStarted } from '../../cluster/state/status';
import { type Finding, listText, problem, warning } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import { attributesOfNode, fencingSetting } from '../../pacemaker/cib';
import { type Device, mayFence, readDevices } from '../../pacemaker/fencing/devices';
import { nodeAttributes } from '../../pacemaker/node-attributes';
import type { Cluster } from '../facts/cluster';

// Pacemaker still fences with a device that has failed or is stopped. So a failure only shows that the fencing may fail.

/** One finding for each enabled fencing device that has failed, and has not been started on that node since; then powerOnFailureFindings. */
export function failedDeviceFindings(cluster: Cluster): Finding[] {
  const { cib, situation } = cluster;
  const devices = fencingSetting(cib).enabled ? readDevices(cib).filter(({ isEnabled }) => isEnabled) : [];
  const failed = devices.flatMap((device) => {
    const running = situation.allResources.filter((one) => one.id === device.id && isStarted(one));
    // A restart of the fencer fails the monitors of all devices, and says nothing about them.
    const isOver = ({ node, reason }: FailedAction) =>
      running.some(({ nodes }) => nodes.includes(node) || reason === 'Lost connection to fencer');
    const failure = situation.failures.find((one) => one.resource === device.id && !isOver(one));
    return failure ? [failedDeviceFinding(cluster, device, failure)] : [];
  });
  return [...failed, ...powerOnFailureFindings(cluster)];
}

/** The offline nodes that the arbiter could not power on again. */
export function powerOnFailureFindings({ cib, clusterNodes, situation }: Cluster): Finding[] {
  const notes = clusterNodes.flatMap((node) => attributesOfNode(cib, node)).map(({ attributes }) => attributes);
  return situation.nodes.flatMap(({ name, online }) => {
    const note = notes.find((one) => one.name === nodeAttributes.leftOff(name).name)?.value;
    return note && !online ? warning(note, `if ${name} is still off, power it on`) : [];
  });
}

export function failedDeviceFinding({ clusterNodes }: Cluster, device: Device, failure: FailedAction): Finding {
  const { id, params } = device;
  const targets = clusterNodes.filter((node) => node !== failure.node && mayFence(device, node));
  const subject = targets.length > 0 ? `fencing of ${listText(targets)}` : 'fencing';
  const edit = remedy`if its password has changed, enter the new one with ${{ edit: id }}`;
  return problem(
    `${subject} may fail (${failedActionText(failure)})`,
    remedy`repair the device or its network, then ${{ cleanup: id }}${(params.password ?? params.passwd) ? edit : ''}`,
  );
}
