import { groupId, locationPrefix } from '../../cluster/configuration/model';
import {
  groupResources,
  network,
  resourceDefinitions,
  services,
  shareddata,
} from '../../cluster/configuration/resources';
import { registeredAddresses } from '../../cluster/state/colocated';
import { findMandatoryOrder } from '../../cluster/state/constraints';
import { groupBans, movesInEffect, registeredParameters } from '../../cluster/state/group';
import { missingMemberIds } from '../../cluster/state/missing';
import { filesystemIdChains } from '../../cluster/state/storage';
import { type Finding, listText, mergeFindings, ok, problem, warning } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import { wordsOf } from '../../ocf/parameters';
import { type Cib, childrenOf, findConstraint, findResource } from '../../pacemaker/cib';
import type { ServiceName } from '../../resources/services/catalogue';
import { requestedServices } from '../../resources/services/selection';
import { latestNodeList } from '../../xcat/records/management-hosts';
import { enabledRows } from '../../xcat/references/rows';
import { type Check, check } from '../check';
import { NotApplicable, valueIfKnown, valueOrSkip } from '../fact';
import {
  clusterOrSkip,
  registeredCluster,
  settingsOrSkip,
  storageOrSkip,
  wasCopiedBackElsewhere,
} from '../preconditions';
import { deviceCheck, diskCheck } from './device';
import { deletedAddressFindings, missingGroupFinding, missingResourcesFinding } from './missing-resources';
import { netmaskFinding, networkRowFindings } from './netmask';
import { missingConstraints, operationProblems } from './registration';
import { obstaclesForCheck } from './takeover-obstacles';
import { awaitedNodesFinding } from './unfinished-setup';

const resourceNames = resourceDefinitions.map(({ name }) => name);

/** The group as it is configured. */
export const groupChecks: readonly Check[] = [
  check('group-registered', 'the group is registered', (facts) => {
    const cluster = clusterOrSkip(facts);
    const { cib } = cluster;
    const deleted = deletedAddressFindings(cluster, valueIfKnown(facts.storage)?.records ?? []);
    if (deleted.length > 0) return mergeFindings(...deleted);
    if (registeredParameters(cib)) return ok(`${groupId}: ${membersOf(cib).join(', ')}`);
    if (facts.localSet === undefined) throw new NotApplicable('this node is not set up');
    if (valueOrSkip(facts.removing)) throw new NotApplicable('a removal has begun on this node');
    if (wasCopiedBackElsewhere(facts)) throw new NotApplicable('a removal has copied the data back to another node');
    return missingGroupFinding(cluster, facts.settings?.directory);
  }),
  check('group-order', 'the members of the group are in the right order', (facts) => {
    const cluster = registeredCluster(facts);
    const missing = missingResourcesFinding(cluster, facts.settings?.directory);
    if (missing && missingMemberIds(cluster.cib).length > 0) return missing;
    const expected = groupResources.map(({ name }) => name);
    const own = membersOf(cluster.cib).filter((id) => resourceNames.includes(id));
    if (own.join() === expected.join()) return ok(own.join(', '));
    const evidence = `${own.join(', ')}, expected ${expected.join(', ')}`;
    return problem({ evidence, effect: 'each depends on those before it' }, { edit: groupId });
  }),
  check('group-network', 'DNS and DHCP are a separate resource, colocated with the data', (facts) => {
    const cluster = registeredCluster(facts);
    const { cib } = cluster;
    if (missingMemberIds(cib).length > 0) throw new NotApplicable('the group lacks a member, see group-order');
    const deleted = missingResourcesFinding(cluster, facts.settings?.directory);
    if (deleted) return deleted;
    const again = 'run xcatha-setup again, on any node: it fixes this without an outage';
    if (!findResource(cib, network.name)) {
      const evidence = `${services.name} runs them, as in earlier releases of xcatha`;
      return warning({ evidence, effect: 'they wait for the database and xcatd, and are restarted with them' }, again);
    }
    const missing = missingConstraints(cib, network.name, shareddata.name);
    if (missing.length > 0) {
      const evidence = `${missing.join(' and ')} of ${network.name} and ${shareddata.name}`;
      return problem({ evidence, effect: 'it may run on a node without the data' }, again);
    }
    const shared = servicesOfBoth(cib);
    if (shared.length === 0) return ok(`${network.name}, after and with ${shareddata.name}`);
    const { except = '' } = services.preset;
    const evidence = `${services.name} and ${network.name} both run ${listText(shared)}`;
    const setParameter = { resource: services.name, name: 'except', value: except };
    return problem({ evidence, effect: 'stopping one makes the other fail' }, { setParameter });
  }),
  check('group-parameters', 'the resources agree on the database, and with this node on the netmasks', (facts) => {
    const { cib } = registeredCluster(facts);
    const addresses = registeredAddresses(cib);
    const held = valueIfKnown(facts.addresses) ?? [];
    const networks = enabledRows(valueIfKnown(facts.tables) ?? {}, 'networks');
    return mergeFindings(
      databaseFinding(cib),
      netmaskFinding(addresses, held),
      ...networkRowFindings(addresses, held, networks),
    );
  }),
  check('group-timeouts', 'timeouts and monitors are as the agents recommend', (facts) => {
    const problems = operationProblems(registeredCluster(facts).cib);
    if (!problems[0]) return ok('timeouts and monitors as advised');
    const evidence = problems.map(({ resource, fault }) => `${resource} ${fault}`).join('; ');
    const effect = 'an action that times out has failed, and a failed stop fences the node';
    return warning({ evidence, effect }, { edit: problems[0].resource });
  }),
  check('group-storage', 'the group follows the resource that mounts its directory', (facts) => {
    const { cib } = registeredCluster(facts);
    const { directory } = settingsOrSkip(facts);
    const told = valueIfKnown(facts.storage)
      ?.records.find((record) => record.after !== undefined)
      ?.after?.replace(/:promoted$/, '');
    const mounted = filesystemIdChains(cib, directory);
    if (told === undefined && mounted.length === 0) throw new NotApplicable('the cluster does not mount the directory');
    if (mounted.some((ids) => ids.includes(groupId))) return ok('the resource is in the group');
    const missing = missingConstraints(cib, groupId);
    if (missing.length === 0) return ok(`after and with ${findMandatoryOrder(cib, groupId)?.attributes.first}`);
    const evidence = `${missing.join(' and ')} of ${groupId} and ${told ?? mounted[0]?.[0]}`;
    const effect = 'the group may start on a node without the data';
    return problem({ evidence, effect }, `run xcatha-setup again with --after ${told ?? mounted[0]?.[0]}`);
  }),
  deviceCheck,
  diskCheck,
  check('group-nodes', 'the group may run on the nodes that are set up, at least two, and on no other', (facts) => {
    const cluster = registeredCluster(facts);
    const { cib, clusterNodes } = cluster;
    const obstacles = obstaclesForCheck('group-nodes', facts);
    if (obstacles.length > 0) return mergeFindings(...obstacles);
    const joined = storageOrSkip(facts).records.map(({ node }) => node);
    const banned = groupBans(cib).filter(({ node }) => joined.includes(node));
    const left = clusterNodes.filter((node) => joined.includes(node) && !banned.some((ban) => ban.node === node));
    const allowed = clusterNodes.filter((node) => !findConstraint(cib, `${locationPrefix}${node}`));
    const strange = allowed.filter((node) => !joined.includes(node));
    const listed = latestNodeList(storageOrSkip(facts).records);
    const isLeftOut = listed !== undefined && !strange.some((node) => listed.includes(node));
    return mergeFindings(
      left.length < 2 && strange.length + banned.length === 0 ? singleNodeWarning(left) : ok(listText(left)),
      strange.length > 0 &&
        problem(
          {
            evidence: `may run on ${listText(strange)}, where xcatha-setup has not run`,
            effect: 'xcatd would start on the local database there',
          },
          isLeftOut
            ? 'run xcatha-setup on this node again: it bans the group from the nodes outside --nodes'
            : 'run xcatha-setup there, or keep the group off with --nodes',
        ),
      banned.length > 0 && (awaitedNodesFinding(cluster, facts) ?? bannedNodesFinding(banned, left)),
    );
  }),
  check('group-constraints', 'no cli-ban or cli-prefer is left over', (facts) => {
    const left = movesInEffect(registeredCluster(facts).cib);
    if (left.length === 0) return ok('no such constraint');
    const ids = left.map(({ id }) => id).join(', ');
    const outcome = left.some(({ way }) => way === 'to')
      ? 'moves back to that node as soon as it can, a second outage after each failure there'
      : 'cannot fail over to that node';
    const clear = [...new Set(left.map(({ resource }) => resource))].map((id) => ({ clear: id }));
    const effect = `left by a move or a ban; until it is cleared the management node ${outcome}`;
    return warning({ evidence: ids, effect }, clear);
  }),
];

function databaseFinding(cib: Cib): Finding {
  const given = registeredParameters(cib) ?? {};
  const present = groupResources.slice(1).filter(({ name }) => given[name]);
  const engines = present.map(({ name }) => [name, given[name]?.database ?? 'sqlite']);
  const said = engines.map((pair) => pair.join(' '));
  if (new Set(engines.map(([, engine]) => engine)).size <= 1) return ok(said.join(', '));
  const setParameter = { resource: 'RESOURCE', name: 'database', value: 'ENGINE' };
  return problem(`database is: ${said.join(', ')}`, [{ setParameter }, { restart: 'RESOURCE' }]);
}

function singleNodeWarning(joined: readonly string[]): Finding {
  return warning(
    `set up: ${listText(joined)}`,
    'with one node there is nothing to fail over to: run xcatha-setup on another',
  );
}

/** `banned`: the constraints that keep the group off a node that is set up. `left`: the other nodes that are set up. */
function bannedNodesFinding(banned: readonly { id: string; node: string }[], left: readonly string[]): Finding {
  const own = banned.filter(({ id }) => id.startsWith(locationPrefix)).map(({ node }) => node);
  const remove = remedy`unless it is intended, ${{ deleteConstraint: banned.map(({ id }) => id).join(' ') }}`;
  const repair = own.length > 0 ? `run xcatha-setup on ${listText(own)} again` : remove;
  const evidence = `kept off: ${banned.map(({ id, node }) => `${node} by ${id}`).join(', ')}`;
  const effect = 'the management node cannot fail over there';
  return (left.length > 1 ? warning : problem)({ evidence, effect }, repair);
}

/** The services that both resources of the agent xcat-services are told to run. */
function servicesOfBoth(cib: Cib): ServiceName[] {
  const given = registeredParameters(cib) ?? {};
  const [own = [], others = []] = [services, network].map(({ name }) => {
    const { services: asked, except } = given[name] ?? {};
    return requestedServices({ services: wordsOf(asked), except: wordsOf(except) }).names;
  });
  return own.filter((name) => others.includes(name));
}

/** The ids of the group's members, in their order. */
function membersOf(cib: Cib): string[] {
  const group = findResource(cib, groupId);
  return group ? childrenOf(group, 'primitive').map(({ attributes }) => attributes.id ?? '') : [];
}
