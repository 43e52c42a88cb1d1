import { type RelayRequests, requestShapes, type SharedDirectoryInfo } from '../../../changes/runner/relay/protocol';
import { resourceFile } from '../../../features/drbd/resource-file';
import { addReplacementPeer } from '../../../features/drbd/steps';
import { anything, fields, requireValid } from '../../../host/files/json';
import { readLocalFile } from '../../../host/files/local-file';
import { matching } from '../../../host/files/text-validators';
import { sharedStorage } from '../../../host/storage/storage';
import { openSyslog } from '../../../host/syslog';
import { storageFacts } from '../../../inspection/facts/shared-directory';
import { Deadline } from '../../../ocf/deadline';
import { noLog } from '../../../ocf/log';
import { queryCib, thisNode } from '../../../pacemaker/access';
import { clusterNodes } from '../../../pacemaker/cib';
import { corosyncNodes } from '../../../pacemaker/corosync';
import { readSavedSite } from '../../../resources/saved-state/saved-site';
import { savedStateIn } from '../../../resources/saved-state/saved-state';
import { storeNicsInTables } from '../../../resources/services/dhcp/adopt-interfaces';
import { savedHostKeys } from '../../../resources/services/ssh';
import { dataSetInUse } from '../../../xcat/attached-data';
import { recordedHosts } from '../../../xcat/records/management-hosts';
import { type Manifest, readManifest } from '../../../xcat/records/manifest';
import type { NodeRecord } from '../../../xcat/records/node-record';
import { forgetNodes, putNodeRecord } from '../node-records';
import { grantClientAccess } from '../steps/database';
import { adoptHost } from '../steps/new-host';
import { addMissingTrustRules } from '../steps/policy';

// What the active node does for the set-up of another node.

const requestMs = 30_000;

/** The node that has sent a request, and the path of the shared directory on the node that answers. */
interface Requester {
  readonly node: string;
  readonly directory: string;
}

const handlers: {
  [Name in keyof RelayRequests]: (asker: Requester, details: RelayRequests[Name]) => Promise<unknown>;
} = {
  look: ({ directory }) => viewOf(directory),
  async record({ node, directory }, { record }) {
    if (record && record.node !== node) throw new Error(`${node} cannot write the record of ${record.node}`);
    if (record && record.set !== (await manifestIn(directory))?.set)
      throw new Error(`${directory} does not hold data set ${record.set}`);
    await putNodeRecord(directory, node, record);
  },
  async forget({ directory }, { nodes }) {
    const known = clusterNodes(await queryCib());
    const member = nodes.find((node) => known.includes(node) && corosyncNodes().some(({ name }) => name === node));
    if (member !== undefined) throw new Error(`${member} is still a node of the cluster`);
    await forgetNodes(directory, nodes);
  },
  async admit({ node, directory }, { database, ip }) {
    if (database !== (await manifestIn(directory))?.database) throw new Error(`xCAT does not run on ${database}`);
    const hosts = [node, ...recordedHosts(clusterNodes(await queryCib()), await recordsIn(directory))];
    await grantClientAccess(database, ip, hosts);
    await addMissingTrustRules(hosts);
  },
  references: async ({ node, directory }) => adoptHost(node, await recordsIn(directory)),
  async interfaces({ directory }) {
    const deadline = Deadline.in(requestMs);
    await storeNicsInTables(savedStateIn(directory, deadline), false, { node: await thisNode(), deadline, log: noLog });
  },
  replicate: ({ node }, details) => addReplacementPeer(node, details),
};

/** Validates and performs a request. @throws any error, for the requesting node to report. */
export async function handleRequest(node: string, request: unknown): Promise<unknown> {
  const envelope = fields({ name: matching(/^[a-z-]{1,40}$/), details: anything });
  const { name, details } = requireValid(request, envelope, 'the request');
  const directory = dataSetInUse()?.directory;
  if (directory === undefined) throw new Error('the management node has stopped there');
  if (!isKnown(name)) throw new Error(`its xcatha does not know the request "${name}": upgrade it`);
  openSyslog('xcatha-setup')(`request from the set-up of ${node}: ${name}`);
  return perform({ node, directory }, name, details);
}

function isKnown(name: string): name is keyof RelayRequests {
  return Object.hasOwn(handlers, name);
}

function perform<Name extends keyof RelayRequests>(asker: Requester, name: Name, details: unknown): Promise<unknown> {
  return handlers[name](asker, requireValid(details, requestShapes[name], `the request "${name}"`));
}

function manifestIn(directory: string): Promise<Manifest | undefined> {
  return readManifest(directory, Deadline.in(requestMs));
}

/** The records of the cluster's nodes. */
async function recordsIn(directory: string): Promise<NodeRecord[]> {
  const members = clusterNodes(await queryCib());
  const { records } = await storageFacts(directory, Deadline.in(requestMs));
  return records.filter(({ node }) => members.includes(node));
}

async function viewOf(directory: string): Promise<SharedDirectoryInfo> {
  const deadline = Deadline.in(requestMs);
  const storage = await storageFacts(directory, deadline);
  const savedState = savedStateIn(directory, deadline);
  const paths = (storage.manifest?.paths ?? []).map((path) => `${directory}${path}`);
  const kinds = await sharedStorage(directory, deadline).kinds(paths);
  return {
    storage,
    kinds: Object.fromEntries(paths.map((path, at) => [path, kinds[at]])),
    site: await readSavedSite(savedState),
    hostKeys: await savedHostKeys(savedState),
    drbdFile: readLocalFile(resourceFile),
  };
}
