import { chmodSync, mkdirSync, readFileSync, realpathSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, parse, relative } from 'node:path';
import { flushStorage } from '../../../changes/transfer/file-operations';
import { type Finding, itemList, shortListText, warning } from '../../../findings/finding';
import { findPaths } from '../../../host/files/find';
import { readLocalFile } from '../../../host/files/local-file';
import { isBelow } from '../../../host/files/paths';
import { tryCall } from '../../../ocf/failure';
import { newArchiveDirectory } from '../../../resources/services/data/directories';
import { type NodeScript, readNodeScript } from '../../../xcat/boot-scripts';
import { loaders, postscriptsDirectory, type ScriptSyntax } from '../../../xcat/loaders';
import { nodesOfBootFiles } from '../../../xcat/references/boot-files';
import { isHarmlessState, nodesetArgument, type Rearming } from '../armed-nodes';

// Makes boot files what `nodeset NODES boot` would. That command needs a running DHCP server, and knows only the nodes that are defined.
// Removing the files would not do: most loaders then take the network's, which starts a discovery, and with it the node's whole chain.

/** The scripts that boot a node from its disk. */
const diskScripts: Readonly<Record<ScriptSyntax, string>> = {
  ipxe: '#!gpxe\n#boot\nexit\n',
  pxelinux: '#boot\nDEFAULT xCAT\nLABEL xCAT\nLOCALBOOT 0\n',
  grub2: '#boot\nset timeout=5\n',
  petitboot: '#boot\n',
  yaboot: '#boot\ntimeout=5\nbye\n',
};

/** UEFI firmware tries its next device only after a failure. */
const uefiDiskScript = '#!gpxe\n#boot\nexit 1\n';

/** Whether to follow the links that lead out of the TFTP directory, as the web server does. They are valid only while the data is attached. */
type Reach = 'inside' | 'through-links';

interface ServedFile {
  readonly path: string;
  /** It is a symbolic link to a file outside the TFTP directory. */
  readonly isLink: boolean;
}

interface ArmedFile extends ServedFile, NodeScript, Rearming {
  /** No known loader has written it here. It belongs to a newer xCAT, or is the site's own copy. */
  readonly isStray: boolean;
}

/** The scripts of nodeset that may erase a node, under all their names and wherever they lie. @throws Error. */
export async function findArmedFiles(tftpDirectory: string, reach: Reach = 'inside'): Promise<ArmedFile[]> {
  return (await filesIn(tftpDirectory, reach)).flatMap(({ path, isLink }) => {
    const script = readNodeScript(path);
    if (!script || isHarmlessState(script.state)) return [];
    const [node = ''] = nodesOfBootFiles([path]);
    const isStray = isLink || script.loader?.syntax === undefined || isCopyOfScript(path);
    const isMain = !isStray && script.state !== '' && node === basename(path);
    const image = /xcat\/osimage\/([^/\s]+)\//.exec(script.text)?.[1];
    return {
      ...script,
      path,
      isLink,
      isStray,
      node,
      argument: isMain ? nodesetArgument(script.state, image) : undefined,
    };
  });
}

/** Such as cn1.bak or cn1~, beside cn1. */
function isCopyOfScript(path: string): boolean {
  const original = path.replace(/(\.(?!uefi$)[^./]*|~)$/, '');
  return original !== path && readNodeScript(original) !== undefined;
}

async function filesIn(tftpDirectory: string, reach: Reach): Promise<ServedFile[]> {
  const find = async (directories: readonly string[], type: 'f' | 'l'): Promise<string[]> => {
    const trees = directories.map((directory) => `${directory}/`);
    return findPaths(trees, { pruned: [join(tftpDirectory, postscriptsDirectory)], tests: ['-type', type] });
  };
  if (reach === 'inside') return (await find([tftpDirectory], 'f')).map((path) => ({ path, isLink: false }));

  const top = targetOf(tftpDirectory) ?? tftpDirectory;
  const leadsOut = (path: string): boolean => !isBelow(targetOf(path) ?? top, [top]);
  const ofLoaders = loaders.flatMap(({ nodes }) => (nodes ? join(tftpDirectory, nodes) : []));
  const directories = [tftpDirectory, ...ofLoaders.filter((path) => leadsOut(path) && statSync(path).isDirectory())];
  const links = (await find([tftpDirectory], 'l')).filter((path) => leadsOut(path) && statSync(path).isFile());
  return [
    ...(await find(directories, 'f')).map((path) => ({ path, isLink: false })),
    ...links.map((path) => ({ path, isLink: true })),
  ];
}

/** Undefined if the path leads nowhere, and so serves nothing. */
function targetOf(path: string): string | undefined {
  return tryCall(() => realpathSync(path), 'ENOENT', 'ENOTDIR', 'ELOOP');
}

/** Returns a new place in the data set in `directory` for the files that are set aside. */
export function newScriptArchive(directory: string): string {
  return newArchiveDirectory(directory, 'boot-files');
}

/**
 * Disarms all scripts, and verifies that. Each is first kept below `archive`, and one in an unknown language is removed.
 * Returns a warning that names the stray ones. @throws Error.
 */
export async function disarmBootFiles(
  tftpDirectory: string,
  archive: string,
  reach: Reach = 'inside',
): Promise<Finding[]> {
  await removeInstallerLinks(tftpDirectory);
  const armed = await findArmedFiles(tftpDirectory, reach);
  if (armed.length === 0) return [];
  await keepFiles(
    armed.map(({ path }) => path),
    tftpDirectory,
    archive,
  );
  for (const file of armed) disarm(file, tftpDirectory);

  const left = (await findArmedFiles(tftpDirectory, reach)).map(({ path }) => path);
  if (left.length > 0) throw new Error(`these boot files may still erase a node: ${shortListText(left)}`);
  const strays = armed.filter(({ isStray }) => isStray).map(({ path }) => path);
  return keptFileWarnings(strays, tftpDirectory, archive);
}

/** Writes the file in place, so that its hard links follow. One that a kill has left empty boots nothing. */
function disarm({ path, isLink, loader, syntax }: ArmedFile, tftpDirectory: string): void {
  // The target of a link is the site's own file.
  if (isLink || !syntax) rmSync(path);
  if (!syntax) return;
  const links = loader?.loaderLinks?.(basename(path)).map((link) => join(tftpDirectory, link)) ?? [];
  const variants = loader ? [`${path}.elilo`, `${path}.pxelinux`] : [];
  for (const other of [...links, ...variants]) rmSync(other, { force: true });
  writeFileSync(path, syntax === 'ipxe' && path.endsWith('.uefi') ? uefiDiskScript : diskScripts[syntax]);
  if (isLink) chmodSync(path, 0o644);
}

/** For the loaders that have no states. */
async function removeInstallerLinks(tftpDirectory: string): Promise<void> {
  const directories = loaders.flatMap(({ nodes, syntax }) => (nodes && !syntax ? join(tftpDirectory, nodes) : []));
  for (const link of await findPaths(directories, { tests: ['-type', 'l'] })) rmSync(link);
}

/**
 * Moves the files that are named after `nodes` below `archive`, unless they show a harmless state. It is all that can be done for a loader
 * of which nothing is known. Returns a warning that names them. @throws Error.
 */
export async function setAsideFilesOf(
  nodes: readonly string[],
  tftpDirectory: string,
  archive: string,
): Promise<Finding[]> {
  if (nodes.length === 0) return [];
  const names = new Set(nodes);
  const isOfNode = (path: string): boolean => names.has(basename(path)) || names.has(parse(path).name);
  const paths = (await filesIn(tftpDirectory, 'through-links'))
    .map(({ path }) => path)
    .filter((path) => isOfNode(path) && !/^(#!.*\n)?#boot\n/.test(readLocalFile(path, 'latin1') ?? ''));
  await keepFiles(paths, tftpDirectory, archive);
  for (const path of paths) rmSync(path);
  return keptFileWarnings(paths, tftpDirectory, archive);
}

async function keepFiles(paths: readonly string[], tftpDirectory: string, archive: string): Promise<void> {
  for (const path of paths) {
    const copy = join(archive, relative(tftpDirectory, path));
    mkdirSync(dirname(copy), { recursive: true, mode: 0o700 });
    writeFileSync(copy, readFileSync(path), { mode: 0o600 });
  }
  if (paths.length > 0) await flushStorage(archive);
}

function keptFileWarnings(paths: readonly string[], tftpDirectory: string, archive: string): Finding[] {
  if (paths.length === 0) return [];
  const names = paths.map((path) => relative(tftpDirectory, path)).sort();
  return [
    warning(
      itemList('these files in the TFTP directory could have erased a node, and were disarmed or removed', names),
      `if you need one, take it from ${archive}`,
    ),
  ];
}
