import { devicePathOfTag, isDeviceTag } from '../../cluster/configuration/device-tag';
import { diskId, filesystemId, groupId, orderId, retryAttribute } from '../../cluster/configuration/model';
import { isOnDisk } from '../../cluster/configuration/storage';
import { findMandatoryOrder } from '../../cluster/state/constraints';
import {
  filesystemAboveDisk,
  groupedDiskMount,
  mountedDevice,
  othersBelowFilesystem,
  plainDiskMount,
} from '../../cluster/state/disk';
import { hasDiskResource, isBannedEverywhere } from '../../cluster/state/group';
import { type Finding, mergeFindings, ok, problem, warning } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import { shellWord } from '../../host/programs/shell-word';
import {
  type Cib,
  filesystemResources,
  findConstraint,
  findResource,
  metaOf,
  nvpairValues,
  type XmlElement,
} from '../../pacemaker/cib';
import { check } from '../check';
import { NotApplicable, valueIfKnown } from '../fact';
import { registeredCluster, settingsOrSkip } from '../preconditions';
import type { Facts } from '../queries';
import { missingConstraints } from './registration';

/** A Filesystem resource whose device is a tag (LABEL=, UUID=) runs only as long as the manual mount lasts, and cannot start again. */
export const deviceCheck = check('group-device', 'the Filesystem resource names its device by a path', (facts) => {
  const resources = filesystemResources(registeredCluster(facts).cib, settingsOrSkip(facts).directory);
  if (resources.length === 0) throw new NotApplicable('the cluster does not mount the directory');
  return mergeFindings(...resources.map(deviceFinding));
});

const effect = 'a container or a lazy unmount can keep the disk in use while the other node mounts it';

export const diskCheck = check('group-disk', 'a shared disk is verified to be free before it moves', (facts) => {
  const { cib } = registeredCluster(facts);
  return groupedDiskFinding(cib, settingsOrSkip(facts).directory) ?? diskResourceFinding(cib, facts);
});

/** @throws NotApplicable. */
function diskResourceFinding(cib: Cib, facts: Facts): Finding {
  const id = filesystemAboveDisk(cib);
  const filesystem = findResource(cib, id);
  if (!filesystem) throw new NotApplicable(`the cluster has no ${id}`);
  const { device: given = '', options } = nvpairValues(filesystem, 'instance_attributes');
  const device = mountedDevice(cib, id) ?? given;
  const others = othersBelowFilesystem(cib, id).join(', ');
  const disk = hasDiskResource(cib) && findResource(cib, diskId);
  if (!disk) {
    if (others) throw new NotApplicable(`${id} depends on ${others}`);
    const isOwnDisk = isOnDisk({ device, options }) && isRegisteredBySetup(filesystem, facts);
    const isSiteDisk = findMandatoryOrder(cib, groupId, id) && plainDiskMount(cib, id) && !isBannedEverywhere(cib);
    if (!isOwnDisk && !isSiteDisk) throw new NotApplicable('the group follows no plain Filesystem resource on a disk');
    const advice = 'upgrade xcatha on both nodes, then run xcatha-setup on each: that adds it without an outage';
    return warning({ evidence: `the cluster has no resource ${diskId}`, effect }, advice);
  }
  const missing = missingConstraints(cib, id, diskId);
  if (missing.length > 0) {
    const evidence = `${missing.join(' and ')} of ${id} and ${diskId}`;
    return problem({ evidence, effect }, 'run xcatha-setup again');
  }
  const released = nvpairValues(disk, 'instance_attributes').device;
  if (released === device) return ok(`${diskId} frees ${device} after ${id} has stopped`);
  if (isDeviceTag(given)) throw new NotApplicable(`${id} names its device by a tag`);
  if (!isOnDisk({ device, options })) {
    const advice = `delete the constraints of ${diskId}, and then that resource: see "Pairs without xcat-disk" in docs/guide/storage.md`;
    return warning(`${id} mounts ${device}, which is no disk, and still depends on ${diskId}`, advice);
  }
  const setParameter = { resource: diskId, name: 'device', value: device };
  return problem(
    { evidence: `${id} mounts ${device}, but ${diskId} has device=${released ?? ''}`, effect },
    remedy`this restarts the management node: ${{ setParameter }}`,
  );
}

/** A plain disk inside a site's group can get neither xcat-disk nor the guard. The first set-up refuses it. */
export function groupedDiskFinding(cib: Cib, directory: string): Finding | undefined {
  const mount = hasDiskResource(cib) ? undefined : groupedDiskMount(cib, directory);
  if (!mount) return undefined;
  const { id, device, group } = mount;
  const evidence = `${id} mounts the plain disk ${device} inside the group ${group}, where xcatha cannot guard it`;
  const ungroup = `take ${id} out of ${group}, order and colocate the rest of that group after it, and run the set-up with --after ${shellWord(id)}`;
  const first =
    findConstraint(cib, orderId)?.attributes.first === group ? 'run xcatha-setup remove on each node; then ' : '';
  return warning({ evidence, effect }, first + ungroup);
}

/** A site's own resource may be called fs-xcat too. A passive node cannot read the node records. */
function isRegisteredBySetup(filesystem: XmlElement, facts: Facts): boolean {
  const records = valueIfKnown(facts.storage)?.records ?? [];
  if (records.length === 0) return retryAttribute in metaOf(filesystem);
  return records.some((record) => record.filesystem !== undefined);
}

function deviceFinding(resource: XmlElement): Finding {
  const tagged = taggedDevice(resource);
  if (!tagged) return ok(`${resource.attributes.id} mounts ${nvpairValues(resource, 'instance_attributes').device}`);
  return problem(
    `${tagged.text}, so its next start fails`,
    remedy`this restarts the management node: ${{ command: tagged.command }}; where that runs and was set up with --device, running xcatha-setup again does the same`,
  );
}

/** What is wrong with a Filesystem resource whose device is a tag, and the command that repairs it. Undefined for any other. */
function taggedDevice(resource: XmlElement): { readonly text: string; readonly command: string } | undefined {
  const { id } = resource.attributes;
  const { device = '' } = nvpairValues(resource, 'instance_attributes');
  if (!isDeviceTag(device)) return undefined;
  const link = devicePathOfTag(device) ?? '/dev/disk/by-uuid/UUID';
  // crm resource param would drop backslashes. crm_resource takes only ASCII, in any locale, unless CHARSET is set.
  const charset = /[^\p{ASCII}]/u.test(link) ? 'CHARSET=UTF-8 ' : '';
  return {
    text: `${id} has device=${device}, which the Filesystem agent cannot mount`,
    command: `${charset}crm_resource -r ${id} -p device -v ${shellWord(link)}`,
  };
}

/**
 * Why the set-up must not replace a tag while the management node runs nowhere. It needs the disk mounted by hand then, which Pacemaker
 * does not know of: with the new device it would mount the disk on another node too.
 */
export function unsafeRepairProblem(cib: Cib, activeOn: string | undefined): Finding | undefined {
  const resource = activeOn === undefined ? findResource(cib, filesystemId) : undefined;
  const tagged = resource && taggedDevice(resource);
  if (!tagged) return undefined;
  return problem(
    `${tagged.text}, and the management node does not run`,
    remedy`unmount the disk wherever it was mounted by hand, then run ${{ command: tagged.command }}`,
  );
}
