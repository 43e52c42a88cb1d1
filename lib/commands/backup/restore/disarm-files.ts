import { rmSync, statSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { replaceFile } from '../../../host/files/atomic-file';
import { findPaths } from '../../../host/files/find';
import { readLocalFile } from '../../../host/files/local-file';
import { iscLeases } from '../../../resources/services/data/daemon-configs';
import { iscConfPaths } from '../../../resources/services/dhcp/dhcpd';
import { nodesOfBootFiles } from '../../../xcat/references/boot-files';
import { isHarmlessState, nodesetArgument, type Rearming } from '../armed-nodes';

// Makes boot files what `nodeset NODES boot` would. That command needs a running DHCP server, and knows only the nodes that are defined.
// Removing the files would not do: most loaders then take the network's, which starts a discovery, and with it the node's whole chain.

interface Loader {
  /** Matches the paths of its files, and of the hard links that are named after a node's addresses. */
  readonly place: RegExp;
  /** The file that boots a node from its disk. */
  readonly disarmed: string;
  /** Its path below the tftp directory, if DHCP gives each node a link to the loader. The node's name follows. */
  readonly link?: string;
}

const loaders: readonly Loader[] = [
  { place: /\/xcat\/xnba\/nodes\/[^/]+$/, disarmed: '#!gpxe\n#boot\nexit\n' },
  { place: /\/pxelinux\.cfg\/[^/]+$/, disarmed: '#boot\nDEFAULT xCAT\nLABEL xCAT\nLOCALBOOT 0\n' },
  { place: /\/boot\/grub2\/[^/]+$/, disarmed: '#boot\nset timeout=5\n', link: '/boot/grub2/grub2-' },
  { place: /\/(petitboot\/[^/]+|[0-9A-F]{8})$/, disarmed: '#boot\n' },
  { place: /\/(etc\/[^/]+|yaboot\.conf-[^/]+)$/, disarmed: '#boot\ntimeout=5\nbye\n', link: '/yb/node/yaboot-' },
];

/** In bytes. The loaders' directories have programs too. */
const largestScript = 65_536;

interface ArmedFile extends Rearming {
  readonly path: string;
  readonly loader: Loader;
}

/** The boot files that may erase a node, under all their names. @throws Error. */
export async function findArmedFiles(tftpDirectory: string): Promise<ArmedFile[]> {
  const paths = await findPaths([`${tftpDirectory}/`], { tests: ['-type', 'f'] });
  return paths.flatMap((path) => {
    const loader = loaders.find(({ place }) => place.test(path));
    if (!loader || statSync(path).size > largestScript) return [];
    const text = readLocalFile(path, 'latin1') ?? '';
    const state = stateOf(path, text);
    if (state === undefined || isHarmlessState(state)) return [];
    const [node = ''] = nodesOfBootFiles([path]);
    const argument = nodesetArgument(state, /xcat\/osimage\/([^/\s]+)\//.exec(text)?.[1]);
    return { path, loader, node, argument: node === basename(path) && state ? argument : undefined };
  });
}

/** The state that nodeset has written as a comment. Undefined for a file that is not nodeset's, and empty if it is unknown. */
function stateOf(path: string, text: string): string | undefined {
  const [, state, next = ''] = /^(?:#!gpxe\n)?#(\w.*)\n(.*)/.exec(text) ?? [];
  if (state === undefined && path.endsWith('.uefi')) {
    // It has a state only if it boots from the disk. Older releases of xCAT leave the installer in it then.
    const main = readLocalFile(path.replace(/\.uefi$/, ''), 'latin1') ?? '';
    return /^#!gpxe\n#(netboot|statelite|shell|standby)\b/.exec(main)?.[1] ?? '';
  }
  // The site's own menus may begin with a comment too.
  const isNodesets = /^(default xCAT|(set )?timeout=5$|set debug|img|set 209:)/i.test(next.trim());
  return isNodesets || /^(install \S+$|run\w+=)/.test(state ?? '') ? state : undefined;
}

/** Writes each file in place, so that its hard links follow. One that a kill has left empty boots nothing. @throws Error. */
export async function disarmBootFiles(tftpDirectory: string): Promise<void> {
  for (const { path, loader } of await findArmedFiles(tftpDirectory)) {
    const links = loader.link ? [tftpDirectory + loader.link + basename(path)] : [];
    for (const other of [...links, `${path}.elilo`, `${path}.pxelinux`]) rmSync(other, { force: true });
    writeFileSync(path, loader.disarmed);
  }
  // nimol has no states: a node's link leads to the installer.
  for (const link of await findPaths([`${tftpDirectory}/vios/nodes`], { tests: ['-type', 'l'] })) rmSync(link);
}

/** With this, makedhcp sends a node to the installer of Windows, past its boot file. Kea's reservations do not depend on a state. */
const windowsReferral =
  /(filename = "";)\s+(?:option vendor-class-identifier|supersede vendor-class-identifier =) "PXEClient";/g;

/** Disarms the hosts of ISC dhcpd in the data set in `directory`. Throws system errors. */
export async function disarmDhcpHosts(directory: string): Promise<void> {
  for (const path of [...iscLeases, ...iscConfPaths].map((file) => directory + file)) {
    const text = readLocalFile(path, 'latin1') ?? '';
    const disarmed = text.replace(windowsReferral, '$1');
    if (disarmed !== text) await replaceFile(path, Buffer.from(disarmed, 'latin1'));
  }
}
