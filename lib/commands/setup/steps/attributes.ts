import {
  affectsConserver,
  type CorrectionsUndo,
  correctionPlan,
  correctReferences,
  correctWithUndo,
  nodeUpdateCommands,
  type StaleReferences,
  undoCorrections,
  updateNodesAdvice,
} from '../../../changes/readdressing/tables';
import { hostNodes, isActiveHere, mustRunXcatHere } from '../../../changes/runner/membership';
import {
  plannedAddresses,
  type RemovalContext,
  type RemovalStep,
  type SetupContext,
  type Step,
  StepPlan,
} from '../../../changes/runner/step';
import { excludeFromRollback } from '../../../changes/transfer/switch/baseline';
import { type Message, shortListText, warning } from '../../../findings/finding';
import { commandAfterBackup, remedy } from '../../../findings/remedy';
import { isBelow } from '../../../host/files/paths';
import { nicAddresses } from '../../../host/network/addresses';
import { releaseUnits } from '../../../host/programs/owned-units';
import { withFormerServers } from '../../../inspection/facts/former-servers';
import { readAddressing, readPairNetwork } from '../../../inspection/facts/host-addresses';
import { readLocalTable } from '../../../inspection/facts/local-xcat';
import { hasCopiedAll } from '../../../journal/removal-progress';
import { startXcatd } from '../../../local-services';
import { Deadline } from '../../../ocf/deadline';
import { errorText } from '../../../ocf/failure';
import { databaseFor } from '../../../resources/database/engines';
import { gatewayFixes, interfaceFixes, singleHostFixes } from '../../../resources/services/dhcp/attributes';
import { forwardsPackets, readNodeNics } from '../../../resources/services/dhcp/node-interfaces';
import { dataSetInUse } from '../../../xcat/attached-data';
import { cfglocFile } from '../../../xcat/cfgloc';
import { readTable, siteOf } from '../../../xcat/client';
import {
  type Addressing,
  mainAddressReplacements,
  replacementsForNodes,
  singleHostAddressing,
} from '../../../xcat/references/addressing';
import { bootFilePaths, findBootFiles } from '../../../xcat/references/boot-files';
import {
  attributeFixes,
  manualFixLines,
  readServerTables,
  type TableReader,
} from '../../../xcat/references/corrections';
import { missingNetworks } from '../../../xcat/references/extra-networks';
import { attributesToReplace, changedTables, interfaceHostFixes, type TableRows } from '../../../xcat/references/rows';
import { serviceNodeRange } from '../../../xcat/references/service-nodes';
import { oneHostAdvice, oneHostWarnings } from '../../../xcat/references/single-host-settings';
import type { AttributeChange } from '../../../xcat/tables';
import { checkOldTables, restoreOldTables } from '../compat/old-tables';
import { useLocalhost } from './database';

/** For reading the tables and searching the boot files, sized for 10,000 nodes. */
const searchMs = 600_000;
const unitMs = 15_000;

/** Makes xCAT's tables and boot files name virtual addresses: on the first node's copy, and later on the active node. */
export const attributesStep: Step<CorrectionsUndo> = {
  id: 'attributes',
  name: "xCAT's tables and boot files",
  title: ({ address }) => `xCAT's tables and boot files name ${address.ip}, not a single host`,

  check: (context) => planAttributes(context),

  async run(work) {
    const { context, warn } = work;
    const find = async () => {
      const references = await hostReferences(context);
      excludeFromRollback(context.attachments, references.files);
      return references;
    };
    const found = context.mode === 'join' ? await correctWithUndo(find, work) : await correctReferences(find, work);
    // The plan has these already, unless it could not read the tables.
    for (const warning of warningsOf(found, context)) warn(warning);
  },

  async undo(work) {
    // With the data detached, the undo would change this node's local data.
    if (!dataSetInUse()) return work.warn('the corrected tables and boot files stay: this node is not active any more');
    await undoCorrections(work);
  },
};

/** The step's check. `read` returns a table as the step will find it. */
export async function planAttributes(context: SetupContext, read: TableReader = readLocalTable): Promise<StepPlan> {
  const { mode, address } = context;
  const { ip } = address;
  if (mode === 'join' && !(isActiveHere(context) && dataSetInUse()))
    return StepPlan.unneeded('they are in the shared data');
  if (context.journal.isDone('attributes') || (mode === 'create' && !mustRunXcatHere(context)))
    return StepPlan.done('set by an earlier run');
  const found = await hostReferences(context, mode === 'create' ? read : readTable).catch(errorText);
  if (typeof found === 'string') {
    const why = `xCAT's tables cannot be read now: ${found}`;
    if (mode === 'join') return { ...StepPlan.unneeded(why), warnings: [`${why}; run this again when xcatd answers`] };
    // The xCAT on the copy is asked when the step runs.
    const blind = `if needed: chdef -t site master=${ip}, and the same address for site.nameservers, other tables and boot files`;
    return { ...StepPlan.todo(blind), warnings: [`${why}; for a complete plan, start xCAT first`] };
  }
  const changes = [...changesIn(context), ...found.changes];
  const plan = [...correctionPlan(found), ...(mode === 'join' && affectsConserver(changes) ? ['makeconservercf'] : [])];
  return { ...StepPlan.todoOr(plan, StepPlan.done(`all are set to ${ip}`)), warnings: warningsOf(found, context) };
}

function warningsOf(found: StaleReferences, { mode, options }: SetupContext): Message[] {
  const { addressing, tables, changes, oneHost = [] } = found;
  const left = manualFixLines(tables, addressing);
  const changesRunning = (name: string) => mode === 'join' && changes.some(({ attribute }) => attribute === name);
  return [
    changes.some(({ attribute, object, found }) => attribute === 'xcatmaster' && !found && object !== 'all') &&
      'not every node can inherit xcatmaster from the group all: set it for new nodes, or they will boot from a single host',
    changesRunning('dhcpinterfaces') && dhcpWarning,
    changesRunning('dnsinterfaces') && 'site.dnsinterfaces changes: compare listen-on in named.conf with it',
    left.length > 0 && `${shortListText(left)}, in a network without a virtual address: add one with --extra-vip`,
    ...oneHost.map((setting) => `${setting}: ${oneHostAdvice}`),
    ...unsharedExports(found).map(
      (path) => `nodes now mount ${path} from the virtual address: share it with --share, or mount it on both hosts`,
    ),
    nodeUpdateCommands(found).length > 0 && runningNodesWarning,
    changes.some(({ attribute }) => attribute === 'master') &&
      !options.former?.kept &&
      serviceNodeRange(tables, addressing) !== '' &&
      'service nodes lose the database at the old address, and cannot serve their nodes then: run the commands of the plan right afterwards, in their order',
  ].flatMap((text) => text || []);
}

export const dhcpWarning = warning(
  'DHCP keeps serving the networks that it has',
  remedy`for others, on the active node, save its configuration in /root and make it anew, without your edits: ${commandAfterBackup('$(ls -d /etc/dhcp /etc/dhcpd.conf /etc/kea 2>/dev/null)', 'makedhcp -n && makedhcp -a')}`,
);

const runningNodesWarning = warning(
  'running nodes keep the old address until they boot',
  'afterwards, update them with the xdsh commands of the plan',
);

/** Returns the changes that this run has recorded, including those from before an interruption. */
function changesIn({ journal }: SetupContext): AttributeChange[] {
  const memo = journal.memo<CorrectionsUndo>('attributes');
  return memo?.attempts?.flatMap(({ changes }) => changes) ?? [];
}

/** @throws Failure `xcat-table`; Error. */
async function hostReferences(context: SetupContext, read?: TableReader): Promise<StaleReferences> {
  const { extraVips, records, clusterAddresses } = context;
  const nodes = hostNodes(context);
  const deadline = Deadline.in(searchMs);
  const { networks = [], ...others } = await readServerTables(deadline, read);
  // The plan is made before the step extra-vips adds these rows.
  const tables: TableRows = { ...others, networks: [...networks, ...missingNetworks(networks, extraVips)] };
  const virtual = plannedAddresses(context);
  const ofHosts = await readAddressing({ virtual, nodes, records, clusterAddresses }, tables, deadline);
  const { former } = context.options;
  const { site = [] } = tables;
  const { domain } = siteOf(site);
  const replaced = former ? mainAddressReplacements(former, virtual[0], domain) : new Map();
  const forNodes = former ? replacementsForNodes(former, virtual[0], domain) : [];
  const known = { ...ofHosts, exchange: new Map([...ofHosts.exchange, ...forNodes]) };
  const addressing =
    context.mode === 'join' ? await withFormerServers(known, tables, sharedPathsOf(context), deadline) : known;
  const renamed = interfaceHostFixes(tables, replaced);
  const placement = await readNodeNics(context, virtual, deadline, context.mode === 'create' ? nodes : []);
  const first = [
    ...attributesToReplace({ site }, replaced),
    ...renamed,
    ...interfaceFixes(changedTables(tables, renamed), placement, addressing.resolved),
    ...gatewayFixes(tables, placement),
  ];
  const oneHost = oneHostWarnings(tables, placement, addressing.resolved);
  return { ...(await referencesIn(tables, addressing, first, context)), oneHost };
}

async function referencesIn(
  tables: TableRows,
  addressing: Addressing,
  first: AttributeChange[],
  context: SetupContext | RemovalContext,
): Promise<StaleReferences> {
  const shared = sharedPathsOf(context);
  const files = await findBootFiles(bootFilePaths(tables, shared), addressing.exchange, Deadline.in(searchMs));
  return { addressing, tables, changes: attributeFixes(tables, addressing, first), files, shared };
}

function sharedPathsOf({ attachments, manifest }: SetupContext | RemovalContext): string[] {
  return [...new Set([...attachments.map(({ path }) => path), ...(manifest?.paths ?? [])])];
}

/** The directories in corrected NFS sources that do not move with the management node. */
function unsharedExports({ changes, shared, addressing }: StaleReferences): string[] {
  const virtual = [...addressing.exchange.values()];
  const sources = changes.flatMap(({ wanted }) => [...wanted.matchAll(/([\d.]+):\/*(\/[\w.-]+)(\/[^\s,]*)?/g)]);
  const unshared = sources.filter(
    ([, server = '', top, rest = '']) => virtual.includes(server) && !isBelow(`${top}${rest}`, shared),
  );
  return [...new Set(unshared.map(([, , top = '']) => top))];
}

/** Starts xCAT on this node's own data. Unless the node keeps the virtual addresses, its own replace them wherever one was set. */
export const readdressXcatStep: RemovalStep = {
  id: 'own-xcat',
  title: ({ node, ip, kept }) =>
    kept ? `xCAT runs on ${node}, at ${ip} as before` : `xCAT uses the address of ${node} instead of ${ip}`,

  async check(context) {
    if (!context.takesData) return checkOldTables(context);
    if (context.kept) return StepPlan.todo('start xcatd; its tables, boot files and database access stay as they are');
    const addressing = await localHostAddressing(context, {});
    if (addressing === undefined) return StepPlan.impossible(noOwnAddress(context));
    const { database } = context;
    const reached = [
      `grant xCAT access to ${database} at localhost instead of ${context.ip}`,
      `${cfglocFile}: host=localhost`,
    ];
    // Once the group has stopped, only the run can read the tables.
    const found = dataSetInUse() && (await virtualReferences(context).catch(() => undefined));
    const ofNodes = found ? updateNodesAdvice(found) : ['print the commands that update running nodes'];
    const plan = StepPlan.todo(
      ...(database === 'sqlite' ? [] : reached),
      'start xcatd',
      `site.master, the servers in other tables and the boot files: ${addressing.master}`,
      ...ofNodes,
      // Once the data is copied, it may be too late for that.
      ...(hasCopiedAll(context)
        ? []
        : [`to leave the tables and nodes as they are, add --keep-address: ${context.node} then keeps ${context.ip}`]),
    );
    return { ...plan, warnings: [abandonedWarning(context), ...(ofNodes.length > 0 ? [runningNodesWarning] : [])] };
  },

  async run(work) {
    const { context } = work;
    if (!context.takesData) return restoreOldTables(context);
    const { database, kept } = context;
    if (!kept) await useLocalhost(context);
    await startXcatd(database);
    if (!kept) await correctReferences(() => virtualReferences(context), work);
    // The database was started with the cluster's unit settings; systemd controls it from now on.
    await releaseUnits(databaseFor(database).runningUnits(), Deadline.in(unitMs));
  },
};

/** @throws Failure `xcat-table`; Error. */
async function virtualReferences(context: RemovalContext): Promise<StaleReferences> {
  const tables = await readServerTables(Deadline.in(searchMs));
  const addressing = await localHostAddressing(context, tables);
  if (addressing === undefined) throw new Error(noOwnAddress(context));
  const host = { node: context.node, addresses: await nicAddresses(Deadline.in(unitMs)) };
  const ofDhcp = singleHostFixes(tables, context.virtual, host, forwardsPackets(), addressing.resolved);
  return referencesIn(tables, addressing, ofDhcp, context);
}

export async function localHostAddressing(context: RemovalContext, tables: TableRows): Promise<Addressing | undefined> {
  return singleHostAddressing(await readPairNetwork(context.virtual, tables, Deadline.in(searchMs)));
}

function abandonedWarning(context: RemovalContext): Message {
  const gone = context.virtual.map(({ ip, hostname }) => (hostname ? `${ip} (${hostname})` : ip));
  const advice = `point your own DNS records, scripts and other hosts to ${context.node}`;
  return warning(`afterwards no host answers at ${gone.join(', ')}`, advice);
}

function noOwnAddress({ node, ip }: RemovalContext): string {
  return `${node} has no address of its own in the network of ${ip}: add one`;
}
