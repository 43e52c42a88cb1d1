import { isIdle } from '../../bench/idle';
import type { LabNode } from '../../lab';
import { waitUntil } from '../../lab/processes';
import { members, type Site } from '../support/site';

/**
 * Has Pacemaker run the deep monitor of each resource now, and waits until all have ended or one has failed. Pacemaker starts a recurring
 * monitor anew when its timeout changes, here by a millisecond, which saves waiting for the interval.
 */
export async function runMonitors(site: Site, node: LabNode): Promise<void> {
  const results = async () => {
    const xpath = `//node_state[@uname="${node.name}"]//lrm_rsc_op[@interval="60000"][starts-with(@id, "xcat-")]`;
    return (await node.exec(['cibadmin', '--query', '--xpath', xpath])).stdout;
  };
  const before = await results();
  const resources = await node.run(['cibadmin', '--query', '--scope', 'resources']);
  const deep = new RegExp(`(<op(?=[^>]* id="(?:${members.join('|')})-monitor-60s")[^>]* timeout=")(\\d+)(m?s)`, 'g');
  const input = resources.replace(deep, (_all, start, count, unit) =>
    unit === 's' ? `${start}${count * 1000 - 1}ms` : `${start}${Math.ceil(count / 1000)}s`,
  );
  await node.run(['cibadmin', '--modify', '--scope', 'resources', '--xml-pipe'], { input });
  await waitUntil(async () => (await results()) !== before, 120_000, 'the monitors start');
  const isOver = async () => (await isIdle(site)) || (await countedFailures(node)).length > 0;
  await waitUntil(isOver, 300_000, 'the monitors end');
}

/** The failures that Pacemaker has counted. A few of them move the management node. */
export async function countedFailures(node: LabNode): Promise<string[]> {
  const status = await node.run(['cibadmin', '--query', '--scope', 'status']);
  return status.match(/(?<=name=")fail-count-[^"]+(?=" value="[^0])/g) ?? [];
}
