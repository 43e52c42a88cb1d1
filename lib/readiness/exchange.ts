import { randomUUID } from 'node:crypto';
import { isActive } from '../host/programs/units';
import { type Cluster, passiveNodes } from '../inspection/facts/cluster';
import { simulateNodeLoss } from '../inspection/placement/simulation';
import { type Deadline, waitUntil } from '../ocf/deadline';
import { nodeAttributes, setAttribute } from '../pacemaker/node-attributes';
import { compareTimer } from './comparison/refresh';
import { needsRetest, readVerdicts } from './messages';
import { judgeReadiness, notReportingFinding, type Readiness, type Verdicts } from './verdict';

/** Enough for a test that is under way to end, and for the timers of both nodes to run once more. */
const freshMs = 150_000;

/** The readiness of the passive nodes, by their last verdicts and by what would happen if the active node were lost. */
export async function readReadiness(
  cluster: Cluster,
  deadline: Deadline,
  loss = simulateNodeLoss(cluster, deadline),
): Promise<Readiness[]> {
  const [forecast, published] = await Promise.all([loss, readPublished(deadline)]);
  return forecast ? judgeReadiness(cluster, forecast, published, Date.now() / 1000) : [];
}

/** Asks the passive nodes to test themselves now, and waits for their verdicts, usually less than a minute. @throws Failure as runOk. */
export async function retestReadiness(cluster: Cluster, deadline: Deadline): Promise<Readiness[]> {
  const demand = randomUUID().slice(0, 8);
  await setAttribute(nodeAttributes.testDemand, demand, { deadline });
  const isOnline = (node: string) => cluster.situation.nodes.some(({ name, online }) => name === node && online);
  let awaited = passiveNodes(cluster).filter(isOnline);
  const haveAllAnswered = async () => {
    const verdicts = await readVerdicts(deadline);
    awaited = awaited.filter((node) => !verdicts.get(node)?.demands.includes(demand));
    // A node repeats an incomplete test at once.
    const isRepeated = [...verdicts.values()].some(needsRetest);
    return awaited.length === 0 && !isRepeated;
  };
  await waitUntil(haveAllAnswered, deadline.reserving(5000).within(freshMs), 2000);
  return (await readReadiness(cluster, deadline)).map((one) => {
    if (!awaited.includes(one.node)) return one;
    const state = one.ageSeconds === undefined ? 'untested' : 'stale';
    return { ...one, state, reasons: [notReportingFinding(one.node)], remarks: [] };
  });
}

async function readPublished(deadline: Deadline): Promise<Verdicts> {
  const [verdicts, isTimerActive] = await Promise.all([readVerdicts(deadline), isActive(compareTimer, deadline)]);
  return { verdicts, isTimerActive };
}
