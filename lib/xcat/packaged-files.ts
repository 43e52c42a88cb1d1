import { debFiles, debLinks, type PackagedFile, type PackagedLink, rpmFiles, rpmLinks } from '../host/packages';
import type { Deadline } from '../ocf/deadline';
import { xcatDirectories } from './directories';
import { thisDistribution } from './distribution';

const { install, tftp, programs } = xcatDirectories;

/** xCAT's own packages, and those of its boot loaders, such as ipxe-xcat, grub2-xcat and xnba-undi. */
export const xcatPackages = /xcat|^xnba/i;

/** The package whose script runs `xcatconfig -u`. */
export const mainPackage = /^xcat$/i;

/** The files of this node's xCAT packages. @throws Failure as runOk; system errors. */
export async function xcatPackageFiles(deadline: Deadline): Promise<PackagedFile[]> {
  const isDebian = thisDistribution().family === 'debian';
  return [...debFiles(xcatPackages), ...(isDebian ? [] : await rpmFiles(xcatPackages, deadline))];
}

/** Their symbolic links. @throws Failure as runOk; system errors. */
export async function xcatPackageLinks(deadline: Deadline): Promise<PackagedLink[]> {
  const isDebian = thisDistribution().family === 'debian';
  return [...debLinks(xcatPackages), ...(isDebian ? [] : await rpmLinks(xcatPackages, deadline))];
}

/** The packaged files that the packages' scripts copy, and where to. */
export const scriptCopies: Readonly<Record<string, string>> = {
  [`${programs.path}/share/xcat/scripts/xHRM`]: `${install.path}/postscripts/xHRM`,
  [`${tftp.path}/boot/grub2/powerpc-ieee1275/core.elf`]: `${tftp.path}/boot/grub2/grub2.ppc`,
};

/** mknb takes the discovery image of each architecture from a directory in one of these. It prefers the first. */
export const genesisDirectories = {
  openEmbedded: `${programs.path}/share/xcat/netboot/genesis-openembedded`,
  legacy: `${programs.path}/share/xcat/netboot/genesis`,
} as const;

/** Below the TFTP directory. mknb's scripts allow Secure Boot only if it finds this file. */
export const secureBootShim = 'xcat/ipxe/x86_64-sb/shimx64.efi';
