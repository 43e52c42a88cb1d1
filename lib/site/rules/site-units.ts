import { groupId } from '../../cluster/configuration/model';
import { vip } from '../../cluster/configuration/resources';
import { unitResourceId } from '../../cluster/configuration/site-units';
import { remedy } from '../../cluster/remedy';
import { type UnitState, unitStates } from '../../cluster/state/site-units';
import { failedText, isInTransition } from '../../cluster/state/situation';
import { loggerUnits } from '../../host/programs/loggers';
import type { Starters } from '../../host/programs/unit-starters';
import { type Cib, primitives } from '../../pacemaker/cib';
import { catalogue, serviceNames, unitsOf } from '../../services/catalogue';
import type { DatabaseEngine } from '../../xcat/layout';
import { NotApplicable, valueOrSkip } from '../fact';
import type { Cluster } from '../facts/cluster';
import type { LocalUnit } from '../facts/site-units';
import { type Finding, listText, mergeFindings, ok, problem, warning } from '../finding';
import { type Check, check, isActive, registeredCluster, settingsOrSkip } from '../site';
import { missingConstraints } from './registration';
import { foreignStarters } from './unit-starters';

// The site's own services, which run with the management node (--unit).

/** The units that each host needs to boot, to allow root logins and to run the cluster. */
const hostUnits =
  /^(xcatha-.*|pacemaker.*|corosync.*|pcsd.*|sbd|dlm|drbd.*|systemd-.*|dbus.*|sshd?|network|networking|NetworkManager|wicked.*|iscsid?|multipathd)$/;

const databaseUnits = { sqlite: undefined, postgresql: /^postgresql/, mariadb: /^(mariadb|mysqld?)$/ } as const;

/** Why the cluster cannot run a site unit. The text follows its name in a message. Without a `cib`, only the name is judged. */
export function unitRefusal(name: string, database: DatabaseEngine, cib?: Cib): string | undefined {
  if (hostUnits.test(name) || loggerUnits.includes(name)) return 'is needed on each host';
  const managed = serviceNames.flatMap((service) => [...catalogue[service].candidates(), ...unitsOf(service)]);
  if (managed.includes(name) || databaseUnits[database]?.test(name)) return 'is managed by xcatha already';
  if (/^a?tftp(d|d-hpa)?$/.test(name)) return 'would conflict with the TFTP server that xcatd runs';
  const other = (cib ? primitives(cib) : []).find(({ attributes: { id, class: standard = '', type = '' } }) => {
    const isService = ['systemd', 'service', 'lsb'].includes(standard);
    return isService && type.replace(/\.service$/, '') === name && id !== unitResourceId(name);
  });
  return other && `is run by the cluster already, as the resource ${other.attributes.id}: delete that first`;
}

/** Reports site units that have failed or do not run. A unit that an administrator has stopped is not reported as down. */
export function unitFindings({ cib, situation }: Pick<Cluster, 'cib' | 'situation'>): Finding[] {
  const findingOf = ({ id, name, role, disabled, failures }: UnitState): Finding[] => {
    const advice = remedy`journalctl -u ${name} on that node says why; after the repair: ${{ cleanup: id }}`;
    const failed = failures.map(failedText).join('; ');
    const { activeNode } = situation;
    const isDown = activeNode !== undefined && role !== 'Started' && !disabled && !isInTransition({ role });
    if (isDown && failed) return [problem(`${name} does not run on ${activeNode}: ${failed}`, advice)];
    if (isDown)
      return [warning(`${name} does not run on ${activeNode}`, 'unless it is about to start, see crm_mon -1rf')];
    return failed ? [warning(failed, advice)] : [];
  };
  return unitStates(cib, situation).flatMap(findingOf);
}

function localFinding({ name, installed, enabled, running }: LocalUnit, isActiveNode: boolean): Finding {
  if (!installed)
    return problem(
      `${name} is not installed on this node, or is masked`,
      'install it, then run xcatha-setup here again',
    );
  if (enabled || (running && !isActiveNode)) {
    const how = enabled ? 'is enabled at boot' : 'runs outside of the cluster';
    return problem(`${name} ${how}`, "it would work on this node's local data: run xcatha-setup here again");
  }
  return ok(name);
}

function starterFindings(starters: Starters, isActiveNode: boolean): Finding[] {
  const { name, links, isEnabledScript, sockets, activeTriggers } = starters;
  const triggers = [...new Set([...sockets, ...(isActiveNode ? [] : activeTriggers)])];
  const causes = [...triggers, ...links.map(({ path }) => path), ...(isEnabledScript ? ['its runlevel links'] : [])];
  const repairable = problem(
    `${name} can be started outside the cluster by ${listText(causes)}`,
    'it could run on the passive node, or fail to stop and get a node fenced: run xcatha-setup here again',
  );
  return [...(causes.length > 0 ? [repairable] : []), ...foreignStarters(starters)];
}

function constraintFinding(cib: Cib, { id }: UnitState): Finding | undefined {
  const missing = [
    ...missingConstraints(cib, id, groupId).filter((bond) => bond === 'no order'),
    ...missingConstraints(cib, id, vip.name).filter((bond) => bond === 'no colocation'),
  ];
  if (missing.length === 0) return undefined;
  return problem(
    `${missing.join(' and ')} of ${id} and ${groupId}`,
    'it may run without its data: run xcatha-setup again',
  );
}

export const siteUnitsCheck: Check = check(
  'site-units',
  "the site's own units run with the management node only",
  (look) => {
    settingsOrSkip(look);
    const cluster = registeredCluster(look);
    const states = unitStates(cluster.cib, cluster.situation);
    if (states.length === 0) throw new NotApplicable('none was given with --unit');
    const isActiveNode = isActive(look);
    return mergeFindings(
      ...valueOrSkip(look.siteUnits).map((unit) => localFinding(unit, isActiveNode)),
      ...valueOrSkip(look.starters).site.flatMap((starters) => starterFindings(starters, isActiveNode)),
      ...states.map((state) => constraintFinding(cluster.cib, state)),
      ...unitFindings(cluster),
    );
  },
);
