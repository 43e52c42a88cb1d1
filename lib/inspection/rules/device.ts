import { devicePathOfTag, isDeviceTag } from '../../cluster/configuration/device-tag';
import { filesystemId } from '../../cluster/configuration/model';
import { type Finding, mergeFindings, ok, problem } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import { shellWord } from '../../host/programs/shell-word';
import { type Cib, filesystemResources, findResource, nvpairValues, type XmlElement } from '../../pacemaker/cib';
import { NotApplicable } from '../fact';
import { check, registeredCluster, settingsOrSkip } from '../queries';

/** A Filesystem resource whose device is a tag (LABEL=, UUID=) runs only as long as the manual mount lasts, and cannot start again. */
export const deviceCheck = check('group-device', 'the Filesystem resource names its device by a path', (facts) => {
  const resources = filesystemResources(registeredCluster(facts).cib, settingsOrSkip(facts).directory);
  if (resources.length === 0) throw new NotApplicable('the cluster does not mount the directory');
  return mergeFindings(...resources.map(deviceFinding));
});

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
