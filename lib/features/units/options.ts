import { type SiteUnit, unitResourceId } from '../../cluster/configuration/colocated';
import { registeredUnits } from '../../cluster/state/colocated';
import { lastMemberId } from '../../cluster/state/group';
import { loggerUnits } from '../../host/programs/loggers';
import { type Cib, primitives } from '../../pacemaker/cib';
import { catalogue, serviceNames, unitsOf } from '../../resources/services/catalogue';
import { type DatabaseEngine, toEngine } from '../../xcat/layout';
import { type Feature, valueProblems } from '../feature';
import { unitResources } from './resources';

/** The site's own services, which run with the management node (--unit). */
export const unitsFeature: Feature = {
  optionProblems: ({ units = [], database }) =>
    units.flatMap((text) =>
      valueProblems('unit', text, unitTextProblem(text) ?? whyUnitIsRefused(parseUnit(text).name, toEngine(database))),
    ),
  generated: async ({ units = [] }) => ({ further: unitResources(mergeUnits(units.map(parseUnit))) }),
  resources: ({ units }, cib) => unitResources(units, lastMemberId(cib)),
  optionsOfPair: (_settings, { units = [] }, cib) => ({
    units: (cib ? registeredUnits(cib) : units).map(({ name, critical }) => (critical ? `${name}:critical` : name)),
  }),
  notRestored: ({ options }, { units }) =>
    (options.units ?? [])
      .filter((text) => !units.some(({ name }) => name === parseUnit(text).name))
      .map((text) => `not restored: --unit ${text}; install it on both nodes, then add it with xcatha-setup`),
};

/** Reads NAME[.service][:critical]. */
export function parseUnit(text: string): SiteUnit {
  return { name: text.replace(/(\.service)?(:critical)?$/, ''), critical: text.endsWith(':critical') };
}

/** Returns the syntax error in a --unit value, if any. */
function unitTextProblem(text: string): string | undefined {
  const { name } = parseUnit(text);
  const type = /\.(socket|target|timer|path|mount|automount|swap|slice|scope|device)$/.exec(name)?.[1];
  if (type !== undefined) return `is a ${type} unit: give a service`;
  if (/^\w[\w.-]{0,99}(@[\w.-]{1,99})?$/.test(name)) return undefined;
  return 'must be the name of a systemd service, optionally followed by :critical';
}

/** Removes duplicates, keeping each unit's first position. A unit is critical if any of its entries is. */
export function mergeUnits(units: readonly SiteUnit[]): SiteUnit[] {
  return [...new Set(units.map(({ name }) => name))].map((name) => ({
    name,
    critical: units.some((unit) => unit.name === name && unit.critical),
  }));
}

/** The units that each host needs to boot, to allow root logins and to run the cluster. */
const hostUnits =
  /^(xcatha-.*|pacemaker.*|corosync.*|pcsd.*|sbd|dlm|drbd.*|systemd-.*|dbus.*|sshd?|network|networking|NetworkManager|wicked.*|iscsid?|multipathd)$/;

const databaseUnits = { sqlite: undefined, postgresql: /^postgresql/, mariadb: /^(mariadb|mysqld?)$/ } as const;

/** Why the cluster cannot run a site unit. The text follows its name in a message. Without a `cib`, only the name is judged. */
export function whyUnitIsRefused(name: string, database: DatabaseEngine, cib?: Cib): string | undefined {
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
