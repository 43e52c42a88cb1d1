import { readdirSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { readLocalFile } from '../host/files/local-file';
import { tryCall } from '../ocf/failure';
import { type Loader, loaders, networkScriptName, type ScriptSyntax } from './loaders';

// Recognises the scripts of nodeset and mknb by their content, because xCAT adds loaders and directories from release to release.

/** A script of nodeset. */
export interface NodeScript {
  readonly text: string;
  /** The node's state, such as `install rhels9-x86_64-compute`. Empty if it is unknown. */
  readonly state: string;
  /** The loader among whose scripts it lies, if any. */
  readonly loader: Loader | undefined;
  readonly syntax: ScriptSyntax | undefined;
}

/** In bytes. The loaders' directories have programs too. */
const largestScript = 65_536;

/** nodeset writes the state as the first comment, after the line by which a loader knows its scripts. */
const header = /^(?<magic>#![^/\s]\S*\s*\n)?#(?<state>\w.*?)[ \t]*\r?\n\s*(?<opening>.*)/;

/** How nodeset begins a script, apart from the state. The site's own files may begin with a comment too. */
const openings: readonly (readonly [ScriptSyntax, RegExp])[] = [
  ['ipxe', /^#!gpxe\s+(img|set 209:)/],
  ['pxelinux', /^DEFAULT xCAT/],
  ['petitboot', /^default xCAT/],
  ['grub2', /^set (timeout=5\s*$|debug)/],
  ['yaboot', /^timeout=5\s*$/],
];

/** The states that nobody would write as a comment, so that they identify a script in any language. */
const unmistakableState = /^((install|sysclone|image|netboot|statelite) \S+-\S+$|(run\w+|osimage)=)/;

/** The scripts for UEFI, elilo and pxelinux that lie beside a node's main one. */
const variant = /\.(uefi|elilo|pxelinux)$/;

/** Undefined for any other file. Throws system errors. */
export function readNodeScript(path: string): NodeScript | undefined {
  const text = readSmallFile(path);
  const loader = loaderOf(path);
  const { magic = '', state, opening = '' } = header.exec(text)?.groups ?? {};
  if (state === undefined) {
    const inherited = stateOfUefiScript(path, text, loader);
    return inherited === undefined ? undefined : { text, state: inherited, loader, syntax: 'ipxe' };
  }
  const [written] = openings.find(([, pattern]) => pattern.test(magic + opening)) ?? [];
  const isState = unmistakableState.test(state) || (loader !== undefined && /^install \S+$/.test(state));
  if (!written && !isState) return undefined;
  return { text, state, loader, syntax: /^#![gi]pxe\b/.test(magic) ? 'ipxe' : (loader?.syntax ?? written) };
}

/** Such a script has a state only if it boots from the disk. Undefined if the file is none of nodeset's. */
function stateOfUefiScript(path: string, text: string, loader: Loader | undefined): string | undefined {
  if (/^#!gpxe\r?\nimgfetch -n kernel .*\/autoinst\//s.test(text)) return '';
  if (!path.endsWith('.uefi')) return undefined;
  const main = readSmallFile(path.replace(variant, ''));
  const mainState = main.startsWith('#!gpxe') ? header.exec(main)?.groups?.state : undefined;
  if (mainState === undefined && loader?.syntax !== 'ipxe') return undefined;
  // When a node boots from its disk, older releases of xCAT leave the installer in this script.
  return /^(netboot|statelite|shell|standby)\b/.exec(mainState ?? '')?.[1] ?? '';
}

/** A loader's directory may lie at any depth, as vsmp/pxelinux.cfg does. */
function loaderOf(path: string): Loader | undefined {
  return (
    loaders.find(({ nodes }) => nodes !== undefined && dirname(path).endsWith(`/${nodes}`)) ??
    loaders.find(({ topLinks }) => topLinks?.test(basename(path)))
  );
}

/** Empty if there is no such file, or it is too large for a script. */
function readSmallFile(path: string): string {
  const stats = tryCall(() => statSync(path), 'ENOENT', 'ENOTDIR', 'ELOOP');
  return stats?.isFile() && stats.size <= largestScript ? (readLocalFile(path, 'latin1') ?? '') : '';
}

const networkName = new RegExp(`^${networkScriptName}$`);

/** Whether nodeset or mknb has written a file. Throws system errors. */
export function isBootScript(path: string): boolean {
  if (networkName.test(basename(path)) && /genesis\.kernel.*\bxcatd=/s.test(readSmallFile(path))) return true;
  return readNodeScript(path.replace(variant, '')) !== undefined || readNodeScript(path) !== undefined;
}

/** The loaders' scripts lie at most four levels deep. A site may keep whole root file systems further down. */
const searchedLevels = 5;

/** Finds the scripts of nodeset and mknb in a directory, outside the `skipped` paths. Links are not followed. Throws system errors. */
export function findBootScripts(directory: string, skipped: ReadonlySet<string>, levels = searchedLevels): string[] {
  return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name);
    if (skipped.has(path)) return [];
    if (entry.isDirectory()) return levels > 1 ? findBootScripts(path, skipped, levels - 1) : [];
    return entry.isFile() && isBootScript(path) ? path : [];
  });
}
