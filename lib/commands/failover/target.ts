import { shareddata } from '../../cluster/configuration/resources';
import { exclusiveMounts, findPeerMount } from '../../cluster/state/storage';
import { problem, toFailure } from '../../findings/finding';
import { trackWait } from '../../host/waiting';
import type { Fact } from '../../inspection/fact';
import { Deadline } from '../../ocf/deadline';
import { printable } from '../../ocf/parameters';
import { readOnDiskCib } from '../../pacemaker/access';
import { type Answer, askNodes } from '../../readiness/questions';
import { managedServices } from '../../resources/services/required/managed-services';
import { installedServices, missingServices } from '../../resources/services/required/required-services';
import { diskMountPoints } from '../../resources/shared-data/second-mount';
import type { FailoverState } from './failover-state';
import { requireNoMissingService } from './missing-services';

// What a move asks its target, and refuses because of the answer.

/** A forced move waits only for a node that answers at once. */
const answerMs = { usual: 35_000, forced: 5000 };
const toolMs = 15_000;

/** Answers the question `target`. */
export async function describeTarget(directory: string | undefined): Promise<Answer<'target'>> {
  const cib = await readOnDiskCib().catch(() => undefined);
  const [mountPoint] = cib && directory !== undefined ? diskMountPoints(cib, directory) : [];
  return { services: installedServices(), mountPoint };
}

/**
 * Refuses a move to a node that has the shared disk mounted while the cluster has it on another and, unless it is forced, to one that lacks
 * the package of a service in use. Returns why targets have not answered. @throws Failure `node-unfit`, `target-incomplete`.
 */
export async function requireFitTargets(
  targets: readonly string[],
  state: FailoverState,
  isForced: boolean,
): Promise<string[]> {
  const { cib, parameters, replications, situation } = state;
  const directory = parameters[shareddata.name]?.directory;
  const isOnDisk =
    directory !== undefined && replications.length === 0 && exclusiveMounts(cib).some(({ isDisk }) => isDisk);
  const holderOfDisk = (node: string) => (isOnDisk ? findPeerMount({ ...state, node }, directory)?.node : undefined);
  // Where the management node is down, any node is better than none.
  const services =
    isForced || situation.activeNode === undefined
      ? undefined
      : await managedServices(parameters, situation.activeNode, directory, Deadline.in(toolMs));
  const asked = targets.filter((node) => services || holderOfDisk(node));
  const unanswered: string[] = [];
  for (const [node, answer] of await describeTargets(asked, state.node, directory, isForced)) {
    if ('why' in answer) {
      unanswered.push(answer.why);
      continue;
    }
    const { services: installed, mountPoint } = answer.known;
    const holder = holderOfDisk(node);
    if (holder !== undefined && mountPoint !== undefined) {
      const evidence = `${node} has the shared disk mounted at ${printable(mountPoint)}, while the cluster has it on ${holder}`;
      const advice = `unmount it on ${node}, and see "Repairing the file system" in docs/guide/emergencies.md`;
      throw toFailure('node-unfit', problem(evidence, advice));
    }
    if (services) requireNoMissingService(node, missingServices(services.running, services.asked, installed));
  }
  return unanswered;
}

async function describeTargets(
  nodes: readonly string[],
  own: string,
  directory: string | undefined,
  isForced: boolean,
): Promise<Map<string, Fact<Answer<'target'>>>> {
  const others = nodes.filter((node) => node !== own);
  const deadline = Deadline.in(answerMs[isForced ? 'forced' : 'usual']);
  const ask = () => askNodes(others, 'target', { directory }, deadline);
  const answers = others.length > 0 ? await trackWait(`the answer of ${others.join(', ')}`, ask) : new Map();
  if (nodes.includes(own)) answers.set(own, { known: await describeTarget(directory) });
  return answers;
}
