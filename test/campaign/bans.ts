import { parseStringPromise } from 'xml2js';
import { waitIdle } from '../bench/idle';
import { members, type Site } from '../cluster/support/site';
import type { LabNode } from '../lab';

/** Before a planned move: clears the fail counts that ban our resources from the target, as xcatha-failover advises. Returns these resources. */
export async function cleanUpTarget(site: Site, target: LabNode): Promise<string[]> {
  const banned = await bannedResources(await target.run(['crm_mon', '--output-as=xml', '--failcounts']), target.name);
  for (const id of banned) await target.run(['crm_resource', '--cleanup', '--resource', id, '--node', target.name]);
  if (banned.length > 0) await waitIdle(site);
  return banned;
}

interface NodeHistory {
  readonly $: { readonly name: string };
  readonly resource_history?: readonly { readonly $: Readonly<Record<string, string>> }[];
}

/** Our resources whose fail count on a node has reached their migration threshold, according to crm_mon's XML. */
export async function bannedResources(xml: string, node: string): Promise<string[]> {
  const nodes: NodeHistory[] = (await parseStringPromise(xml, { explicitRoot: false })).node_history?.[0]?.node ?? [];
  const histories = nodes.find(({ $ }) => $.name === node)?.resource_history ?? [];
  const score = (text = '0') => Number(text.replace('INFINITY', 'Infinity'));
  const banned = histories.filter(({ $ }) => score($['fail-count']) >= Math.max(1, score($['migration-threshold'])));
  return members.filter((id) => banned.some(({ $ }) => $.id === id));
}
