import { startAdvice } from '../../host/cluster/access';
import { requireNodeNames } from '../../host/corosync';
import { messageOf } from '../../ocf/failure';
import { known, NotApplicable, seen } from '../fact';
import { type Check, check, listText, ok, problem, problems, together, warning } from '../finding';
import { theCluster } from '../site';
import { groupObstacles, nodeObstacle, quorumObstacle } from './readiness';
import { releaseFinding } from './release';

/** Corosync and Pacemaker. */
export const clusterChecks: readonly Check[] = [
  check('cluster-running', 'the cluster answers on this node', ({ cluster, localSet }) => {
    const judged = localSet === undefined ? warning : problem;
    if (!('known' in cluster)) return judged(cluster.why, startAdvice);
    if (!cluster.known) return judged('no cluster software here', 'install corosync, pacemaker and crmsh or pcs');
    const { node, situation } = cluster.known;
    return ok(`Pacemaker ${situation.release ?? ''}, this node is ${node}`);
  }),
  // Also without an answer from the cluster: crm_mon of a release before 2.0.3 gives none that we can read.
  check('cluster-release', 'Pacemaker is 2.1.0 or later', (look) => {
    const here = known(look.pacemakerRelease);
    const ofDc = seen(look.cluster)?.situation.release;
    const found = releaseFinding(here, ofDc);
    if (found) return (found.isRefused ? problem : warning)(found.text, found.advice);
    if (here === undefined && ofDc === undefined) throw new NotApplicable('this node has no Pacemaker');
    return ok(`Pacemaker ${here ?? ofDc}`);
  }),
  check('cluster-at-boot', 'the cluster starts at boot', (look) => {
    theCluster(look);
    const units = known(look.clusterUnits);
    const missing = units.flatMap(({ unit, enabled }) => (enabled ? [] : [unit]));
    if (missing.length === 0) return ok(`enabled: ${units.map(({ unit }) => unit).join(', ')}`);
    return warning(
      `not enabled: ${listText(missing)}`,
      `a node that was fenced comes back without the cluster: systemctl enable ${missing.join(' ')}, unless that is wanted`,
    );
  }),
  check('cluster-node-names', 'each node has a name in corosync.conf', (look) => {
    const { clusterNodes } = theCluster(look);
    if (look.corosync === undefined) throw new NotApplicable('there is no corosync.conf on this node');
    try {
      requireNodeNames(look.corosync);
      return ok(`nodelist: ${clusterNodes.join(', ')}`);
    } catch (error) {
      return together(...problems([messageOf(error)]));
    }
  }),
  check('cluster-nodes', 'all nodes are online, and may run resources', (look) => {
    const { situation, clusterNodes } = theCluster(look);
    const verdicts = clusterNodes.map((name) => {
      const node = situation.nodes.find((one) => one.name === name);
      const obstacle = nodeObstacle(node);
      return obstacle ? (node?.unclean ? problem : warning)(`${name} ${obstacle.text}`, obstacle.advice) : ok(name);
    });
    return together(...verdicts);
  }),
  check('cluster-survivor', 'one node alone can go on when the other one is lost', (look) => {
    const { cib } = theCluster(look);
    const obstacle = quorumObstacle(cib, look.corosync ?? '');
    if (obstacle) return problem(obstacle.text, obstacle.advice);
    const dead = known(look.clusterUnits).find(({ unit, running }) => unit !== 'pacemaker' && !running);
    if (dead === undefined) return ok('by corosync.conf');
    return problem(
      `${dead.unit} does not run, so the quorum device has no vote`,
      `systemctl start ${dead.unit}: without it the loss of a node may end the quorum`,
    );
  }),
  check('cluster-in-charge', 'the cluster has quorum, and may start and move the group', (look) => {
    const obstacles = groupObstacles(theCluster(look)).map(({ id, text, advice }) =>
      (id === 'group-unmanaged' ? warning : problem)(text, advice),
    );
    return obstacles.length > 0 ? together(...obstacles) : ok('quorate, and nothing is stopped or unmanaged');
  }),
];
