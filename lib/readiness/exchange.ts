import { isActive } from '../host/programs/units';
import { type Fact, valueIfKnown } from '../inspection/fact';
import { type Cluster, passiveNodes } from '../inspection/facts/cluster';
import { simulateNodeLoss } from '../inspection/placement/simulation';
import { Deadline } from '../ocf/deadline';
import { compareTimer } from './comparison/refresh';
import { readHeaders, reportKey } from './comparison/report';
import { readVerdicts } from './messages';
import { type Answer, askNodes, type Occasion, unreachableNodes } from './questions';
import { judgeReadiness, type Readiness, type Verdicts } from './verdict';

/** How long a command waits for a node that is working on its report. A move may be urgent. */
const reportMs = { timer: 10_000, move: 60_000, check: 150_000 };
const toolMs = 15_000;

/** By node, its answer to the question `report`. */
export type ReportAnswers = ReadonlyMap<string, Fact<Answer<'report'>>>;

/** Has every node that is set up and online publish its report, and its verdict if it is passive. @throws Failure as runOk. */
export async function askForReports(cluster: Cluster, occasion: Occasion): Promise<ReportAnswers> {
  const { nodes, activeNode } = cluster.situation;
  const headers = await readHeaders(reportKey(), Deadline.in(toolMs));
  // Just after its set-up or its boot, a node has published nothing. If another can take over, none is waited for that may never answer.
  const passive = passiveNodes(cluster);
  const setUp = [cluster.node, ...headers.keys(), ...(passive.some((name) => headers.has(name)) ? [] : passive)];
  const others = nodes
    .filter(({ name, online }) => online && name !== activeNode && setUp.includes(name))
    .map(({ name }) => name);
  const deadline = Deadline.in(reportMs[occasion]);
  const answers = await askNodes(others, 'report', { occasion }, deadline);
  if (activeNode === undefined || [...answers.values()].some((one) => valueIfKnown(one)?.isActiveListed))
    return answers;
  return new Map([...answers, ...(await askNodes([activeNode], 'report', { occasion }, deadline))]);
}

/**
 * The readiness of the passive nodes, by their last verdicts and by what would happen if the active node were lost. The verdict of a node
 * that was asked counts only if it has answered.
 */
export async function readReadiness(
  cluster: Cluster,
  deadline: Deadline,
  answers: ReportAnswers = new Map(),
  loss = simulateNodeLoss(cluster, deadline),
): Promise<Readiness[]> {
  const [forecast, published] = await Promise.all([loss, readPublished(deadline)]);
  return forecast ? judgeReadiness(cluster, forecast, { ...published, answers }, Date.now() / 1000) : [];
}

async function readPublished(deadline: Deadline): Promise<Verdicts> {
  const [verdicts, unreachable, isTimerActive] = await Promise.all([
    readVerdicts(deadline),
    unreachableNodes(deadline),
    isActive(compareTimer, deadline),
  ]);
  return { verdicts, unreachable, isTimerActive };
}
