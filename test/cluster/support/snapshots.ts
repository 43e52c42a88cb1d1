import { callerVariable } from '../../../lib/host/programs/run';
import type { LabNode } from '../../lab';
import { waitUntil } from '../../lab/processes';
import { namesOf, serviceUnits, timers } from './profile-names';

/** Local files that must be restored byte for byte when a node becomes passive. */
const ownFiles = ['/etc/hosts', '/etc/resolv.conf', '/etc/nsswitch.conf', '/etc/hostname'];

/** The host name, and the checksums, owners and modes of the name resolution files. */
export async function namesSnapshot(node: LabNode): Promise<string> {
  return node.run(['sh', '-ec', 'sha256sum "$@"; stat -c "%n %U:%G %a" "$@"; hostname', 'sh', ...ownFiles]);
}

/** The inode, mode, owner and checksum of each file in /root/.ssh. */
export async function keysSnapshot(node: LabNode): Promise<string> {
  const files = ['find', '/root/.ssh', '-type', 'f', '-printf', '%p %m %U %i\n', '-exec', 'sha256sum', '{}', ';'];
  return (await node.run(files)).split('\n').sort().join('\n');
}

/** A node's local content at the shared paths. */
export async function directoriesSnapshot(node: LabNode, paths: readonly string[]): Promise<string> {
  const lines = (await treeSnapshot(node, paths)).split('\n');
  // The local xcatd writes to this table on its own until the set-up stops it.
  return lines.filter((line) => !line.includes('/notification.sqlite')).join('\n');
}

/** The type, owner, mode, link target and checksum of everything below the directories. Does not follow symbolic links. */
export async function treeSnapshot(node: LabNode, directories: readonly string[]): Promise<string> {
  const listed = await node.run(['find', ...directories, '-xdev', '-printf', '%p %y %U:%G %m %l\n']);
  const sums = await node.run(['find', ...directories, '-xdev', '-type', 'f', '-exec', 'sha256sum', '{}', '+']);
  return [...listed.split('\n').sort(), ...sums.split('\n').sort()].join('\n');
}

/** Everything that a set-up could change: /etc, xCAT's directories, xcatha's state, addresses, host name, unit states and the CIB. */
export async function wholeSnapshot(node: LabNode): Promise<string> {
  const commands = [
    ['ip', '-o', '-4', 'address'],
    ['hostname'],
    ['systemctl', 'is-active', ...Object.values(namesOf).flatMap(serviceUnits)],
    ['cibadmin', '-Q', '-o', 'configuration'],
  ];
  const outputs = await Promise.all(commands.map(async (command) => (await node.exec(command)).stdout));
  // The generation rises by itself while the pair serves.
  const search = ['find', '/var/lib/xcatha', '!', '-name', '*generation*', '-printf', '%p %y %m %s\n'];
  const state = (await node.exec(search)).stdout;
  return [await treeSnapshot(node, ['/etc', '/install', '/root', '/tftpboot']), state, ...outputs].join('\n');
}

/**
 * `wholeSnapshot` on a running pair. A set-up that ended before the group started leaves listings, and xcatha-compare.timer deletes them
 * some time later. That must not happen between two snapshots.
 */
export async function settledSnapshot(node: LabNode): Promise<string> {
  const isSettled = async () => (await node.exec(['test', '-e', '/var/lib/xcatha/listings'])).code !== 0;
  await waitUntil(isSettled, 240_000, `${node.name} has deleted the listings of its set-up`);
  return wholeSnapshot(node);
}

/**
 * What a removal must restore: /etc, xCAT's directories, tables and unit states. Tables are compared by rows, because SQLite's files never
 * return to the same bytes.
 */
export async function ownSnapshot(node: LabNode): Promise<string> {
  const tables = await node.run(['sh', '-c', 'XCATBYPASS=1 tabdump site; XCATBYPASS=1 tabdump networks'], {
    env: {
      PATH: '/opt/xcat/sbin:/opt/xcat/bin:/usr/bin:/bin',
      XCATROOT: '/opt/xcat',
      HOME: '/root',
      [callerVariable]: '1',
    },
  });
  const tree = (await treeSnapshot(node, ['/etc', '/install', '/root', '/tftpboot'])).split('\n');
  // Ignore crmsh's own files too.
  const files = tree.filter((line) => !/\.sqlite|\/root\/\.(cache|config)\b/.test(line));
  const units = [...serviceUnits(namesOf.debian12), ...timers];
  const states = (await node.exec(['systemctl', 'is-active', ...units])).stdout.split('\n');
  const runs = units.map((unit, index) => `unit ${unit} ${states[index]}`);
  const all = [await node.run(['hostname']), ...files, tables, ...runs].join('\n');
  // Both paths are the same directory, and a re-enabled unit's link may use either.
  return all.replaceAll(' /lib/systemd/', ' /usr/lib/systemd/');
}
