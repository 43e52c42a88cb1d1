import { queryCib } from '../../host/cluster/access';
import { clusterNodes } from '../../host/cluster/cib';
import { drbdadm } from '../../host/drbd/control';
import { resourceFile, withPeer } from '../../host/drbd/resource-file';
import { replaceFile } from '../../host/files/atomicfile';
import { readLocalFile } from '../../host/files/localfile';
import { onStorage } from '../../host/storage/storage';
import { openSyslog } from '../../host/syslog';
import { Deadline } from '../../ocf/deadline';
import { storageFacts } from '../../site/facts/shared';
import { attachedSet } from '../../xcat/data/attached';
import { storageLimitMs } from '../../xcat/data/manifest';
import { roleStateIn } from '../../xcat/rolestate/rolestate';
import { readSavedSite } from '../../xcat/rolestate/saved-site';
import { savedHostKeys } from '../../xcat/vip/ssh';
import { forgetNodes, putNodeRecord } from '../node-records';
import { admitClients } from '../steps/database';
import { trustNames } from '../steps/policy';
import type { RelayedView, Requests } from './protocol';

// What the active node does for the set-up of another node.

const limitMs = 30_000;

/** The node that asks, and the shared directory on this one. */
interface Asker {
  readonly node: string;
  readonly directory: string;
}

const handlers: { [Name in keyof Requests]: (asker: Asker, details: Requests[Name]) => Promise<unknown> } = {
  look: ({ directory }) => viewOf(directory),
  record: ({ node, directory }, { record }) => putNodeRecord(directory, node, record),
  forget: ({ directory }, { nodes }) => forgetNodes(directory, nodes),
  async admit(_asker, { database, ip }) {
    await admitClients(database, ip);
    await trustNames(clusterNodes(await queryCib()));
  },
  async replicate(_asker, { survivor, peer }) {
    await replaceFile(resourceFile, withPeer(readLocalFile(resourceFile) ?? '', survivor, peer));
    await drbdadm('adjust');
  },
};

/** @throws what goes wrong; the asking node reports it. */
export async function handleRequest(node: string, request: unknown): Promise<unknown> {
  const { name, details } = request as { readonly name: keyof Requests; readonly details: never };
  const directory = attachedSet()?.directory;
  if (directory === undefined) throw new Error('the management node has stopped there');
  if (!Object.hasOwn(handlers, name)) throw new Error(`its xcatha does not know the request "${name}": upgrade it`);
  openSyslog('xcatha-setup')(`request from the set-up of ${node}: ${name}`);
  return handlers[name]({ node, directory }, details);
}

async function viewOf(directory: string): Promise<RelayedView> {
  const deadline = Deadline.in(limitMs);
  const storage = await storageFacts(directory, deadline);
  const roleState = roleStateIn(directory, deadline);
  const paths = (storage.manifest?.paths ?? []).map((path) => `${directory}${path}`);
  const { kinds } = await onStorage(directory, { op: 'kinds', paths }, deadline, storageLimitMs);
  return {
    storage,
    kinds: Object.fromEntries(paths.map((path, at) => [path, kinds[at]])),
    site: await readSavedSite(roleState),
    hostKeys: await savedHostKeys(roleState),
    drbdFile: readLocalFile(resourceFile),
  };
}
