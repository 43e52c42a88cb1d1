import { shortListText } from '../../findings/finding';
import { nameText } from '../../readiness/comparison/file-findings';
import type { Host } from './remote';

/** The services that read files of a host. The cluster runs those `ofActive` only on the active node, and each start reads the files. */
const readers = [
  {
    service: 'xcatd',
    ofActive: true,
    paths: /^\/opt\/xcat\/(lib|sbin\/xcatd)|^\/etc\/sysconfig\/xcat|\/xcatd\.service/,
  },
  { service: 'the web server', ofActive: true, paths: /^\/etc\/.*\b(httpd|apache2)\b/ },
  { service: 'the name server', ofActive: true, paths: /^\/etc\/.*\b(named|bind9)\b/ },
  { service: 'the DHCP server', ofActive: true, paths: /^\/etc\/.*\b(dhcpd|isc-dhcp-server|kea)\b/ },
  { service: 'the TFTP server', ofActive: true, paths: /^\/etc\/tftpmapfile/ },
  { service: 'the console server', ofActive: true, paths: /^\/etc\/.*\b(go)?conserver\b/ },
  { service: 'the database server', ofActive: true, paths: /^\/etc\/.*\b(my\.cnf|mysqld?|mariadb|postgresql)\b/ },
  { service: 'the NFS server', ofActive: false, paths: /^\/etc\/(.*\bnfs\b|idmapd|exports)/ },
  { service: 'the time service', ofActive: false, paths: /^\/etc\/.*\b(chronyd?|ntp)\b/ },
  { service: 'the syslog server', ofActive: false, paths: /^\/etc\/.*\b(rsyslog|syslog-ng)\b/ },
  { service: 'sshd', ofActive: false, paths: /^\/etc\/(ssh\/sshd_|(sysconfig|default|systemd\/system)\/sshd?\b)/ },
];

/** What the administrator has to do so that the running services of a host use these files. `included` are read by some server. */
export function restartAdvice(
  paths: readonly string[],
  { node, isActive }: Host,
  included: readonly string[],
): string[] {
  const list = (some: readonly string[]) => shortListText(some.map(nameText), 3);
  const ofReaders = readers.flatMap(({ service, ofActive, paths: pattern }) => {
    const read = paths.filter((path) => pattern.test(path));
    return read.length > 0 && (isActive || !ofActive) ? `restart ${service} on ${node}: it reads ${list(read)}` : [];
  });
  const rest = paths.filter((path) => included.includes(path) && !readers.some((one) => one.paths.test(path)));
  const hasUnit = paths.some((path) => path.startsWith('/etc/systemd/'));
  return [
    ...(hasUnit ? [`have systemd on ${node} reload its units`] : []),
    ...ofReaders,
    ...(rest.length > 0 ? [`restart the server on ${node} whose configuration includes ${list(rest)}`] : []),
  ];
}
