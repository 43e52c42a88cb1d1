import { isDeviceTag, linkOfTag } from '../../cluster/configuration/device-tag';
import { valuesOf, type XmlElement } from '../../cluster/state/cib';
import { filesystemResources } from '../../cluster/state/storage';
import { shellWord } from '../../host/programs/shell-word';
import { type Check, check, ok, problem, together, type Verdict } from '../check';
import { NotApplicable } from '../fact';
import { registeredCluster, theSettings } from '../site';

/** A resource with a tag for its device runs as long as the mount that was made by hand lasts, and never starts again. */
export const deviceCheck: Check = check(
  'group-device',
  'the Filesystem resource names its device by a path',
  (look) => {
    const resources = filesystemResources(registeredCluster(look).cib, theSettings(look).directory);
    if (resources.length === 0) throw new NotApplicable('the cluster does not mount the directory');
    return together(...resources.map(deviceVerdict));
  },
);

function deviceVerdict(resource: XmlElement): Verdict {
  const { id } = resource.attributes;
  const { device = '' } = valuesOf(resource, 'instance_attributes');
  if (!isDeviceTag(device)) return ok(`${id} mounts ${device}`);
  const link = shellWord(linkOfTag(device) ?? '/dev/disk/by-uuid/UUID');
  return problem(
    `${id} has device=${device}, which the Filesystem agent cannot mount, so the next failover fails`,
    `crm resource param ${id} set device ${link} (or, if it was registered with --device, run xcatha-setup again on the management node); that restarts the management node`,
  );
}
