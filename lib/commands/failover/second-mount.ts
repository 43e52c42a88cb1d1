import { shareddata } from '../../cluster/configuration/resources';
import { exclusiveMounts, findPeerMount } from '../../cluster/state/storage';
import { problem, toFailure } from '../../findings/finding';
import type { Deadline } from '../../ocf/deadline';
import { printable } from '../../ocf/parameters';
import { attributeOf, nodeAttributes, noValue } from '../../pacemaker/node-attributes';
import { diskMountPoints } from '../../resources/shared-data/second-mount';
import type { FailoverState } from './failover-state';
import { probeOnPassiveNode } from './probe';

/** Refuses a move to a node that has the shared disk mounted while the cluster has it on another. @throws Failure `node-unfit`. */
export async function requireNoSecondMount(
  targets: readonly string[],
  state: FailoverState,
  isDryRun: boolean,
  deadline: Deadline,
): Promise<void> {
  const { cib, parameters, replications } = state;
  const directory = parameters[shareddata.name]?.directory;
  if (directory === undefined || replications.length > 0 || !exclusiveMounts(cib).some(({ isDisk }) => isDisk)) return;
  const askNode = async (node: string) => {
    const isProbed = !isDryRun && (await probeOnPassiveNode([shareddata.name], node, cib, deadline));
    const answer = isProbed ? await attributeOf(node, nodeAttributes.diskMount, deadline) : undefined;
    return answer === noValue ? undefined : answer;
  };
  for (const node of targets) {
    const peer = findPeerMount({ ...state, node }, directory);
    const mountPoint = peer && (node === state.node ? diskMountPoints(cib, directory)[0] : await askNode(node));
    if (!peer || mountPoint === undefined) continue;
    const evidence = `${node} has the shared disk mounted at ${printable(mountPoint)}, while the cluster has it on ${peer.node}`;
    const advice = `unmount it on ${node}, and see "A disk that was mounted twice" in the guide to storage`;
    throw toFailure('node-unfit', problem(evidence, advice));
  }
}
