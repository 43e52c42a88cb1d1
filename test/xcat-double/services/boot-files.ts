import { linkSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { toNumber } from '../system/ipv4';

/** Stands for "the server that faces the node" in a kernel command line, until a boot method fills it in. */
export const FACING = '!myipfn!';

/** What a node boots next. Without a kernel it boots from its disk. */
export interface Boot {
  readonly node: string;
  readonly address: string;
  readonly arch: string;
  readonly state: string;
  /** This host's first address in the node's network. */
  readonly facing: string;
  /** noderes.tftpserver or xcatmaster, resolved; `facing` without them. */
  readonly tftpServer: string;
  readonly httpPort: string;
  readonly linux?: { readonly kernel: string; readonly initrd: string; readonly commandLine: string };
}

interface BootMethod {
  /** The directory below the tftp directory. */
  readonly directory: string;
  write(directory: string, boot: Boot): void;
}

const hex = (address: string) => toNumber(address).toString(16).toUpperCase().padStart(8, '0');
const write = (path: string, lines: readonly string[]) => writeFileSync(path, `${lines.join('\n')}\n`);

const pxe: BootMethod = {
  directory: 'pxelinux.cfg',
  write(directory, { node, address, state, facing, linux }) {
    const entry = linux
      ? [
          ` KERNEL ${linux.kernel}`,
          ` APPEND initrd=${linux.initrd} ${linux.commandLine.replaceAll(FACING, facing)}`,
          '  IPAPPEND 2',
        ]
      : ['LOCALBOOT 0'];
    write(`${directory}/${node}`, [`#${state}`, 'DEFAULT xCAT', 'LABEL xCAT', ...entry]);
    rmSync(`${directory}/${hex(address)}`, { force: true });
    symlinkSync(node, `${directory}/${hex(address)}`);
  },
};

/** iPXE expands these variables. */
const variable = (name: string) => `$\{${name}}`;

/** xNBA is an old iPXE, and reads the same scripts. */
const ipxeIn = (nodesDirectory: string): BootMethod => ({
  directory: nodesDirectory,
  write(directory, { node, state, httpPort, linux }) {
    const server = variable('next-server');
    const url = `http://${server}${httpPort === '80' ? '' : `:${httpPort}`}/tftpboot`;
    const script = (more: string, exit: string) =>
      linux
        ? [
            `imgfetch -n kernel ${url}/${linux.kernel}`,
            'imgload kernel',
            `imgargs kernel ${linux.commandLine.replaceAll(FACING, server)} BOOTIF=01-${variable('netX/mac:hexhyp')}${more}`,
            `imgfetch -n initrd ${url}/${linux.initrd}`,
            'imgexec kernel',
          ]
        : [exit];
    write(`${directory}/${node}`, ['#!gpxe', `#${state}`, ...script('', 'exit')]);
    write(`${directory}/${node}.uefi`, [
      '#!gpxe',
      ...(linux ? [] : [`#${state}`]),
      ...script(' initrd=initrd', 'exit 1'),
    ]);
  },
});

const grub2: BootMethod = {
  directory: 'boot/grub2',
  write(directory, { node, address, arch, state, facing, tftpServer, linux }) {
    const entry = linux
      ? [
          'set default="xCAT OS Deployment"',
          'menuentry "xCAT OS Deployment" {',
          `    set root=tftp,${tftpServer}`,
          `    linuxefi /${linux.kernel} ${linux.commandLine.replaceAll(FACING, facing)} BOOTIF=$net_default_mac`,
          `    initrdefi /${linux.initrd}`,
          '}',
        ]
      : [];
    const alias = `${directory}/grub.cfg-${hex(address)}`;
    for (const path of [alias, `${directory}/${node}`]) rmSync(path, { force: true });
    write(`${directory}/${node}`, [`#${state}`, 'set timeout=5', ...entry]);
    // A hard link, unlike pxelinux's.
    linkSync(`${directory}/${node}`, alias);
    // DHCP names the loader by one of these links.
    for (const link of [`grub2-${node}`, ...(arch === 'aarch64' ? [`grub2-${node}.efi`] : [])]) {
      rmSync(`${directory}/${link}`, { force: true });
      if (linux) symlinkSync(`grub2.${arch}`, `${directory}/${link}`);
    }
  },
};

/** The values of noderes.netboot that the double knows. */
export const bootMethods: Readonly<Record<string, BootMethod>> = {
  pxe,
  xnba: ipxeIn('xcat/xnba/nodes'),
  ipxe: ipxeIn('xcat/ipxe/nodes'),
  grub2,
};

export function writeBootFiles(method: BootMethod, tftpDirectory: string, boot: Boot): void {
  const directory = `${tftpDirectory}/${method.directory}`;
  mkdirSync(directory, { recursive: true });
  method.write(directory, boot);
}
