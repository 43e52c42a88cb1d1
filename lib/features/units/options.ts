import { unitResourceId } from '../../cluster/configuration/followers';
import { loggerUnits } from '../../host/programs/loggers';
import { type Cib, primitives } from '../../pacemaker/cib';
import { catalogue, serviceNames, unitsOf } from '../../services/catalogue';
import type { DatabaseEngine } from '../../xcat/layout';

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
