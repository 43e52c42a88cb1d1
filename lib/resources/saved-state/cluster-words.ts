import { readLocalFile } from '../../host/files/local-file';
import { isNetworkMount, readMounts } from '../../host/storage/mounts';
import type { Deadline } from '../../ocf/deadline';
import { queryCib } from '../../pacemaker/access';
import { nvpairValues, primitives } from '../../pacemaker/cib';
import { corosyncConf } from '../../pacemaker/corosync';

/** The words of the cluster's configuration. They include the names of its nodes, quorum device, fencing devices and file servers. */
export async function wordsOfCluster(deadline: Deadline): Promise<Set<string>> {
  // xcatha-failover also runs the management node without Pacemaker.
  const resources = await queryCib({ deadline }).then(primitives, () => []);
  const texts = [
    readLocalFile(corosyncConf)?.replace(/#.*/g, '') ?? '',
    ...resources.flatMap((resource) => Object.values(nvpairValues(resource, 'instance_attributes'))),
    ...readMounts()
      .filter(isNetworkMount)
      .map(({ source }) => source),
  ];
  // A word after a single slash is part of a path.
  return new Set(texts.flatMap((one) => one.toLowerCase().match(/(?<=^|\/\/|[^\w./-])[\w.-]+/g) ?? []));
}
