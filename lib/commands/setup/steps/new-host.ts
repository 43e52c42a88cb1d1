import {
  readdressDnsAndDhcp,
  readdressPlan,
  readdressProblems,
  runningServiceConfigs,
} from '../../../changes/readdressing/service-files';
import {
  affectsConserver,
  correctionPlan,
  correctReferences,
  type StaleReferences,
} from '../../../changes/readdressing/tables';
import { isActiveHere, isNewHost, wasExpected } from '../../../changes/runner/membership';
import { askActiveNode } from '../../../changes/runner/relay/active-node';
import { type Step, StepPlan } from '../../../changes/runner/step';
import { readClusterStatus } from '../../../cluster/state/status';
import { findingText, type Message, warning } from '../../../findings/finding';
import { anyText, listOf, requireValid } from '../../../host/files/json';
import { clusterAddresses, readAddressing } from '../../../inspection/facts/host-addresses';
import { allVirtualAddresses, configuredSettings } from '../../../inspection/facts/settings';
import { Deadline } from '../../../ocf/deadline';
import { errorText } from '../../../ocf/failure';
import { queryCib, thisNode } from '../../../pacemaker/access';
import { siteOf } from '../../../xcat/client';
import type { NodeRecord } from '../../../xcat/records/node-record';
import { bootFilePaths, findBootFiles } from '../../../xcat/references/boot-files';
import { attributeFixes, readServerTables } from '../../../xcat/references/corrections';
import { addMissingTrustRules } from './policy';

// The first node's set-up leaves a member alone unless it knows that to be a management host. When such a member joins, the active node
// makes up for that.

/** The active node answers within a run of xcatha-compare.service. */
const searchMs = 120_000;

/** The node is set up by now, so a failure is only a warning. There is nothing to undo. */
export const hostReferencesStep: Step = {
  id: 'host-references',
  name: 'the references to this host',
  title: ({ node, address }) => `xCAT's tables and files name ${address.ip}, not ${node}`,
  applies: (context) =>
    context.mode === 'join' && isNewHost(context) && !isActiveHere(context) && !wasExpected(context),

  check: async ({ node }) =>
    StepPlan.todo(`have the active node replace ${node} as a server in the tables, the boot files, DNS and DHCP`),

  async run({ context: { node }, say, warn }) {
    try {
      if ((await readClusterStatus()).activeNode === undefined) throw new Error('the management node does not run');
      const answer = await askActiveNode(node, 'references', {});
      for (const line of requireValid(answer, listOf(anyText), "the active node's answer")) say(line);
    } catch (error) {
      warn(warning(`references to ${node} may remain: ${errorText(error)}`, 'run xcatha-setup on the active node'));
    }
  },
};

/**
 * On the active node: trusts the host that has joined, and replaces it with the virtual addresses. Returns lines for its administrator.
 * @throws Failure `xcat-table`, `cluster-*`; Error.
 */
export async function adoptHost(node: string, records: readonly NodeRecord[]): Promise<string[]> {
  await addMissingTrustRules([node]);
  const notes: string[] = [];
  const work = {
    progress: () => {},
    say: () => {},
    warn: (text: Message) => notes.push(findingText(text)),
    stop: new AbortController().signal,
  };
  const found = await correctReferences(() => referencesTo(node, records), work);
  if (affectsConserver(found.changes)) notes.push('run makeconservercf on the active node');

  const site = siteOf(found.tables.site ?? []);
  const { exchange } = found.addressing;
  const configurations = runningServiceConfigs(site);
  const edits = configurations.flatMap((configuration) => readdressPlan(configuration, exchange));
  const problems = await readdressProblems(configurations, exchange);
  if (problems.length > 0) return [...correctionPlan(found), ...notes, 'DNS and DHCP stay unchanged:', ...problems];
  if (edits.length > 0) await readdressDnsAndDhcp(site, exchange, work.warn);
  return [...correctionPlan(found), ...edits, ...notes];
}

/** Finds what names this host. Whatever else a set-up on the active node would correct is left out. */
async function referencesTo(node: string, records: readonly NodeRecord[]): Promise<StaleReferences> {
  const deadline = Deadline.in(searchMs);
  const cib = await queryCib({ deadline });
  const settings = configuredSettings(cib);
  if (!settings) throw new Error('the management node is not registered');
  const tables = await readServerTables(deadline);
  const addressingOf = (hosts: readonly NodeRecord[]) => {
    const nodes = hosts.map((host) => host.node);
    return readAddressing(
      { virtual: allVirtualAddresses(settings), nodes, records: hosts, clusterAddresses: clusterAddresses(cib) },
      tables,
      deadline,
    );
  };
  const after = await addressingOf(records);
  // An addressing always includes the host that reads it. If the first start was on the new host, nothing can be left out.
  const others = records.filter((record) => record.node !== node);
  const before = (await thisNode()) === node ? undefined : await addressingOf(others);
  const exchange = new Map([...after.exchange].filter(([word]) => !before?.exchange.has(word)));
  const unrelated = new Set(before ? attributeFixes(tables, before).map((change) => JSON.stringify(change)) : []);
  const changes = attributeFixes(tables, after).filter((change) => !unrelated.has(JSON.stringify(change)));
  const shared = settings.attachments.map(({ path }) => path);
  const files = await findBootFiles(bootFilePaths(tables, shared), exchange, deadline);
  return { addressing: { ...after, exchange }, tables, changes, files, shared };
}
