import { debFiles, type PackagedFile, rpmFiles } from '../host/packages';
import type { Deadline } from '../ocf/deadline';
import { thisDistribution } from './distribution';

/** xCAT's own packages, and those of its boot loaders, such as grub2-xcat and xnba-undi. */
export const xcatPackages = /xcat|^xnba/i;

/** The files of this node's xCAT packages. @throws Failure as runOk; system errors. */
export async function xcatPackageFiles(deadline: Deadline): Promise<PackagedFile[]> {
  const isDebian = thisDistribution().family === 'debian';
  return [...debFiles(xcatPackages), ...(isDebian ? [] : await rpmFiles(xcatPackages, deadline))];
}

/** The packaged files that the packages' scripts copy, and where to. */
export const scriptCopies: Readonly<Record<string, string>> = {
  '/opt/xcat/share/xcat/scripts/xHRM': '/install/postscripts/xHRM',
  '/tftpboot/boot/grub2/powerpc-ieee1275/core.elf': '/tftpboot/boot/grub2/grub2.ppc',
};

/** mknb builds the discovery image of each architecture from a directory in this one. */
export const genesisDirectory = '/opt/xcat/share/xcat/netboot/genesis';
