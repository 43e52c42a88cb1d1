import { statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { leadsIntoAny } from '../../host/files/path-lookup';
import { readAtMost } from '../../host/files/text-file';
import { tryCall } from '../../ocf/failure';
import type { Row } from '../client';
import { pathsInValue } from '../data-paths';
import { enabledRows, type TableRows } from '../references/rows';
import { initrdNames, packedNames } from './image-archives';
import { foreignMounts, siteDirectories } from './table-files';

// The large files that xCAT's commands can regenerate.

export interface RebuildablePath {
  readonly path: string;
  /** What it is, and which command makes it. */
  readonly reason: string;
  /** What sites change by hand: the media, and the root of an image with the kernel and initrd that belong to it. */
  readonly kind?: 'media' | 'root';
  /** For the output of packimage: what it is made from. */
  readonly packs?: { readonly image: string; readonly root: string };
}

/** In an image's rootimgdir: the output of genimage. */
const generated = ['rootimg', 'kernel', ...initrdNames];

/** The enabled images, each with the columns of osimage and linuximage. */
function linuxImages(tables: TableRows): Row[] {
  const details = new Map(enabledRows(tables, 'linuximage').map((row) => [row.imagename, row]));
  return enabledRows(tables, 'osimage').flatMap((row) =>
    details.has(row.imagename) ? [{ ...row, ...details.get(row.imagename) }] : [],
  );
}

function isDiskless({ provmethod }: Row): boolean {
  return provmethod === 'netboot' || provmethod === 'statelite';
}

function imageDirectory({ rootimgdir, osvers = '', osarch = '', profile = '' }: Row, install: string): string {
  return resolve('/', rootimgdir || join(install, 'netboot', osvers, osarch, profile));
}

/** Media and generated images, whether they exist or not. genimage cannot make an image that has no package list. */
export function rebuildablePaths(tables: TableRows): RebuildablePath[] {
  const { install, tftp } = siteDirectories(tables);
  const media = (path: string): RebuildablePath => ({
    path: resolve(path),
    reason: 'installation media (copycds)',
    kind: 'media',
  });
  const ofImage = (image: Row): RebuildablePath[] => {
    const { imagename = '', osvers, osarch, pkgdir = '', pkglist, provmethod } = image;
    const [base] = pathsInValue('pkgdir', pkgdir);
    const ofMedia = base && osvers && osarch && resolve(base) === join(install, osvers, osarch) ? [media(base)] : [];
    const copies = {
      path: join(tftp, 'xcat/osimage', imagename),
      reason: `kernel and initrd of ${imagename} (nodeset)`,
    };
    if (provmethod === 'install') return [...ofMedia, copies];
    if (!isDiskless(image) || !pkglist) return ofMedia;
    const reason = `image ${imagename} (genimage, packimage)`;
    const directory = imageDirectory(image, install);
    const packs = { image: imagename, root: join(directory, 'rootimg') };
    return [
      ...ofMedia,
      copies,
      ...generated.map((name) => ({ path: join(directory, name), reason, kind: 'root' as const })),
      ...packedNames.map((name) => ({ path: join(directory, name), reason, packs })),
    ];
  };
  return [
    ...enabledRows(tables, 'osdistro').flatMap(({ dirpaths = '' }) => pathsInValue('dirpaths', dirpaths).map(media)),
    ...linuxImages(tables).flatMap(ofImage),
  ];
}

/** The file that copycds writes when it has copied an ISO of Enterprise Linux or SLES. */
export function fingerprintOf(media: string): string {
  return join(media, '.fingerprint');
}

/** The kernel of each diskless image that a node or group is set to. */
export function kernelsInUse(tables: TableRows): { readonly path: string; readonly namedBy: string }[] {
  const { install } = siteDirectories(tables);
  const used = new Set(enabledRows(tables, 'nodetype').map(({ provmethod }) => provmethod));
  return linuxImages(tables)
    .filter((image) => isDiskless(image) && used.has(image.imagename))
    .map((image) => ({ path: join(imageDirectory(image, install), 'kernel'), namedBy: `image ${image.imagename}` }));
}

/** Each diskless image with its rootimgdir. */
export function disklessImages(tables: TableRows): { readonly name: string; readonly directory: string }[] {
  const { install } = siteDirectories(tables);
  return linuxImages(tables)
    .filter(isDiskless)
    .map((image) => ({ name: image.imagename ?? '', directory: imageDirectory(image, install) }));
}

export interface UnfinishedImage {
  readonly name: string;
  readonly path: string;
}

/** The images whose packimage was cut off, or is still running. Network storage other than the shared `directory` is skipped. */
export function unfinishedImages(tables: TableRows, directory: string): UnfinishedImage[] {
  const skipped = foreignMounts(directory);
  return disklessImages(tables)
    .flatMap((image) => packedNames.map((file) => ({ name: image.name, path: join(image.directory, file) })))
    .filter(({ path }) => !leadsIntoAny(path, skipped) && tryCall(() => isUnfinished(path)));
}

/**
 * Before xCAT 2.20, packimage writes in place. It makes an archive readable only when it is complete, and mksquashfs writes its
 * superblock last.
 */
function isUnfinished(path: string): boolean {
  if ((statSync(path).mode & 0o077) === 0) return true;
  return path.endsWith('.sfs') && readAtMost(path, 4).toString() !== 'hsqs';
}
