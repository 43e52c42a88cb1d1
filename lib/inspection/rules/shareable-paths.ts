import { absolutePathProblem, isBelow, trimSlash } from '../../host/files/paths';
import { catalogue } from '../../resources/services/catalogue';
import { logrotateFile } from '../../resources/services/consoles';
import { type DatabaseEngine, standardPaths } from '../../xcat/layout';

const below = (top: string, names: string): string[] => names.split(' ').map((name) => `${top}/${name}`);

/** What each host needs locally to boot, to allow root logins and to run the cluster. No path inside or above these can be shared. */
export const unshareablePaths: readonly string[] = [
  ...below('', '.xcatha bin boot dev lib lib32 lib64 proc run sbin sys tmp opt/xcat root/.ssh'),
  ...below('/usr', 'bin sbin lib lib64 libexec share/xcatha share/pacemaker local/lib/xcatha'),
  ...below('/etc', 'passwd shadow group gshadow sudoers pam.d security selinux ssh machine-id fstab exports'),
  ...below('/etc', 'hosts hostname resolv.conf nsswitch.conf network netplan NetworkManager systemd xcatha.conf'),
  ...below('/etc', 'corosync pacemaker drbd.d lvm default/pacemaker default/sbd'),
  ...below('/etc/sysconfig', 'network network-scripts pacemaker sbd'),
  ...below('/var', 'run lock tmp'),
  ...below('/var/lib', 'corosync pacemaker pcsd xcatha systemd dpkg rpm nfs'),
  ...below('/var/log', 'cluster corosync pacemaker pcsd journal audit'),
];

/** What a path is judged against. */
export interface SharedLayout {
  readonly directory: string;
  readonly database: DatabaseEngine;
  /** The other paths that are shared, beside xCAT's standard ones. */
  readonly shares: readonly string[];
}

/** Why a path cannot be shared, judged by its name alone. The text follows the path in a message. */
export function sharePathProblem(text: string, { directory, database, shares }: SharedLayout): string | undefined {
  const malformed = absolutePathProblem(text);
  if (malformed) return malformed;
  const path = trimSlash(text);
  if (path.includes('.xcatha-')) return 'has a name that xcatha uses for its own copies';
  const overlap = (others: readonly string[], what: string): string | undefined => {
    if (others.includes(path)) return `is ${what}`;
    const outer = others.find((other) => isBelow(path, [other]));
    const inner = others.find((other) => isBelow(other, [path]));
    if (outer) return `is inside ${outer}, which is ${what}`;
    return inner && `contains ${inner}, which is ${what}`;
  };
  const ofServices = Object.values(catalogue).flatMap(({ data }) => [
    ...(data?.directories ?? []),
    // Up to 0.4.0, sharing it was the only way to have it on both hosts.
    ...(data?.files ?? []).filter((file) => file !== logrotateFile),
  ]);
  return (
    overlap(unshareablePaths, 'specific to each host') ??
    overlap([directory], 'the shared directory') ??
    overlap([...standardPaths(database), ...ofServices, ...shares], 'shared already')
  );
}
