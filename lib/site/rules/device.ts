import { filesystemResources } from '../../cluster/state/storage';
import { valuesOf, type XmlElement } from '../../host/cluster/cib';
import { NotApplicable } from '../fact';
import { type Check, check, ok, problem, together, type Verdict } from '../finding';
import { registeredCluster, theSettings } from '../site';
import { taggedDevice } from './tagged-device';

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
  const tagged = taggedDevice(resource);
  if (!tagged) return ok(`${resource.attributes.id} mounts ${valuesOf(resource, 'instance_attributes').device}`);
  return problem(
    `${tagged.text}, so its next start fails`,
    `${tagged.command}, which restarts the management node; where that runs and was set up with --device, running xcatha-setup again does the same`,
  );
}
