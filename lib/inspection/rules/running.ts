import { groupFailures } from '../../cluster/state/failures';
import { failedText, isStarted, whyUnknown } from '../../cluster/state/situation';
import { type Finding, mergeFindings, ok, problem, warning } from '../../findings/finding';
import { remedy, showFailures } from '../../findings/remedy';
import { commandMark, ellipsis } from '../../ocf/failure';
import { NotApplicable } from '../fact';
import { type Check, check, isGroupInTransition, obstaclesFor, registeredCluster, storageOrSkip } from '../questions';
import { cleanupWithStorage } from './placement-causes';
import { outdatedSurvivor } from './replication';

/** Makes a step of the command that an agent's reason may carry. Only the node that wrote the reason has the rest of one that was cut. */
export function reasonFinding(reason: string): Finding {
  const [cause = '', rest] = reason.split(commandMark);
  if (rest === undefined) return { severity: 'warning', evidence: reason };
  const [whole = '', ...others] = rest.split('; ');
  const command = whole.endsWith(ellipsis) ? 'xcatha-setup status' : whole;
  return warning([cause, ...others].join('; '), ['on the active node, run', { command }]);
}

/** Checks of the group's runtime state. */
export const runningChecks: readonly Check[] = [
  check('group-started', 'all resources are started on one node', (facts) => {
    const cluster = registeredCluster(facts);
    const { situation } = cluster;
    if (situation.activeNode !== undefined) return ok(`on ${situation.activeNode}`);
    if (situation.absentNode)
      return problem(whyUnknown(situation) ?? 'the management node does not run', 'see cluster-in-charge');
    const places = situation.resources.map(
      ({ id, role, nodes }) => `${id} ${role}${nodes.length > 0 ? ` on ${nodes.join(' and ')}` : ''}`,
    );
    const survivor = outdatedSurvivor(cluster);
    if (survivor) return survivor;
    if (isGroupInTransition(cluster))
      return warning(
        places.join(', '),
        'it is starting or stopping: check again in a minute; xcatha-setup status on that node shows what is being retried',
      );
    const missing = situation.resources.filter((resource) => !isStarted(resource)).map(({ id }) => id);
    const failed = groupFailures(cluster).failed.map(({ resource }) => resource);
    const cleanup = cleanupWithStorage(cluster.cib, [...missing, ...failed]);
    return problem(
      places.join(', '),
      remedy`the management node is incomplete; see why: ${showFailures}; to try again: ${cleanup}`,
    );
  }),
  check('group-failures', 'no action of a resource has failed', (facts) => {
    const cluster = registeredCluster(facts);
    const { failed, counts } = groupFailures(cluster);
    if (failed.length === 0 && counts.length === 0) return ok('no failed action and no fail count');
    const evidence = [
      ...failed.map(failedText),
      ...counts.map(({ resource, node, count }) => `${resource} has failed ${count} times on ${node}`),
    ];
    const ids = [...failed, ...counts].map(({ resource }) => resource);
    const advice = remedy`docs/exit-reasons.md explains the id in brackets; after the repair: ${cleanupWithStorage(cluster.cib, ids)}`;
    return warning(evidence.join('; '), advice);
  }),
  check('group-degraded', 'no resource reports that it is degraded', (facts) => {
    const said = groupFailures(registeredCluster(facts)).degraded;
    if (said.length === 0) return ok('no monitor reports it');
    const obstacles = obstaclesFor('group-degraded', facts);
    if (obstacles.length > 0) return mergeFindings(...obstacles);
    const found = said.map(({ resource, node, reason }) => reasonFinding(`${resource} on ${node}: ${reason}`));
    return mergeFindings(
      ...found.map((one) => ({ remedy: 'docs/exit-reasons.md explains the id in brackets', ...one })),
    );
  }),
  check('group-owner', 'the owner record names the node where the group runs', (facts) => {
    const cluster = registeredCluster(facts);
    const { situation } = cluster;
    if (isGroupInTransition(cluster)) throw new NotApplicable('the group is starting or stopping');
    const { owner } = storageOrSkip(facts);
    const data = situation.resources.find(({ id }) => id === 'xcat-shareddata');
    const [node] = data?.nodes ?? [];
    if (node === undefined) {
      if (owner?.state !== 'held') return ok('no owner, and the group does not run');
      return warning(
        `held by ${owner.node}, and the group does not run`,
        'the next start takes it over: at once with fencing, otherwise after owner_timeout (30 s)',
      );
    }
    if (situation.nodes.some(({ name, unclean }) => unclean && name === node)) {
      throw new NotApplicable(`${node} has failed and is not yet fenced, see cluster-nodes`);
    }
    if (owner?.state === 'held' && owner.node === node) return ok(`held by ${node}`);
    const seen = owner ? `${owner.state} by ${owner.node}` : 'missing';
    return problem(
      `the record is ${seen}, the group runs on ${node}`,
      remedy`find out who changed it, then ${{ restart: 'xcat-shareddata' }}; never start xCAT on ${owner?.node ?? 'the other node'} meanwhile`,
    );
  }),
];
