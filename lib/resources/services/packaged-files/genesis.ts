import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { listDir, listPaths, readLocalFile } from '../../../host/files/local-file';
import { isBelow } from '../../../host/files/paths';
import { nicAddresses } from '../../../host/network/addresses';
import { findNetworkOf, ipFamily, sameIp } from '../../../host/network/ip-address';
import { failureCause, run } from '../../../host/programs/run';
import type { Deadline } from '../../../ocf/deadline';
import { attachedPaths, dataSetInUse } from '../../../xcat/attached-data';
import { servedDirectories } from '../../../xcat/directories';
import { networkScriptDirectories } from '../../../xcat/loaders';
import { genesisDirectories, secureBootShim } from '../../../xcat/packaged-files';
import { virtualAddressesHere } from '../../vip/state';
import { cachedSite } from '../started-services';
import { type FileChanges, modifiedTime } from './shared-files';
import { outdatedBefore, type Upgrade } from './upgrade';

// An upgrade of Genesis, xCAT's discovery image, runs mknb. That overwrites files in place, and writes the host's own address into the boot
// scripts of some networks. So here it writes to a scratch directory, which covers the TFTP directory for it alone.

const scratch = '/var/lib/xcatha/mknb';
const mknbInScratch = 'mount --bind "$1" "$2" && exec mknb "$3"';
const shimArchitecture = 'x86_64';
const shimLine = /^shim .*\n/m;

function tftpDirectory(): string {
  return servedDirectories(cachedSite()?.site).tftp;
}

function isTftpShared(): boolean {
  return attachedPaths().some(({ path }) => isBelow(tftpDirectory(), [path]));
}

/** The image has a name for each kind of compression. */
function imageFiles(top: string, architecture: string): string[] {
  return listPaths(join(top, 'xcat'), new RegExp(`^genesis\\.fs\\.${architecture}\\.(gz|lzma)$`));
}

/** When the shared image was made. Undefined if there is none. */
function imageTime(architecture: string): number | undefined {
  const times = imageFiles(tftpDirectory(), architecture).map((path) => modifiedTime(path) ?? 0);
  return times.length > 0 ? Math.max(...times) : undefined;
}

/** The architectures that can be built from this one of `genesisDirectories`. */
function installedArchitectures(directory: string): string[] {
  return listDir(directory).filter((architecture) => existsSync(join(directory, architecture, 'kernel')));
}

/** Those of them for which the package has files. */
function architecturesOf({ files }: Upgrade, directory: string): string[] {
  return installedArchitectures(directory).filter((architecture) =>
    files.some(({ path }) => isBelow(path, [join(directory, architecture)])),
  );
}

/**
 * The architectures for which the scripts of a newer package would run mknb. `runsXcatconfig`: that does so for each OpenEmbedded image.
 * Throws system errors.
 */
export function imagesToRebuild(upgrade: Upgrade, runsXcatconfig: boolean): string[] {
  if (!isTftpShared()) return [];
  if (runsXcatconfig) return installedArchitectures(genesisDirectories.openEmbedded);
  const isOutdated = (architecture: string) => {
    const time = imageTime(architecture);
    return time === undefined ? upgrade.isAdded : time < outdatedBefore(upgrade, true);
  };
  const all = Object.values(genesisDirectories).flatMap((directory) => architecturesOf(upgrade, directory));
  return upgrade.former ? all : all.filter(isOutdated);
}

/**
 * For a package that 0.13.0 or an earlier release has recorded. Those ran no mknb for an OpenEmbedded image, and hid the shim from it.
 * Throws system errors.
 */
export function missedImages(recorded: Upgrade): string[] {
  if (!isTftpShared()) return [];
  if (join(tftpDirectory(), secureBootShim) in recorded.digests) return isShimUnused() ? [shimArchitecture] : [];
  const limit = outdatedBefore({ ...recorded, former: undefined }, true);
  const all = architecturesOf(recorded, genesisDirectories.openEmbedded);
  return all.filter((architecture) => (imageTime(architecture) ?? 0) < limit);
}

/** Whether the site has a discovery image that this host can rebuild, and no script that starts it through the shim. */
function isShimUnused(): boolean {
  const installed = Object.values(genesisDirectories).flatMap(installedArchitectures);
  if (!installed.includes(shimArchitecture) || imageTime(shimArchitecture) === undefined) return false;
  const scripts = networkScriptDirectories.flatMap((name) => listPaths(join(tftpDirectory(), name), /_\d+\.uefi$/));
  return !scripts.some((path) => shimLine.test(readLocalFile(path) ?? ''));
}

/** `upgraded`: a boot script that was written after this time stays. @throws Error. */
export async function rebuildImage(
  architecture: string,
  upgraded: number,
  changes: FileChanges,
  deadline: Deadline,
): Promise<void> {
  const top = tftpDirectory();
  const made = join(scratch, 'tftpboot');
  rmSync(scratch, { recursive: true, force: true });
  mkdirSync(scratch, { mode: 0o700 });
  try {
    const image = await runMknb(architecture, made, deadline);
    const names = readdirSync(made, { recursive: true, encoding: 'utf8' }).filter((name) =>
      statSync(join(made, name)).isFile(),
    );
    const scripts = names.filter((name) => !/^(xcat\/genesis\.|pxelinux\.0$)/.test(name));
    const binaries = names.filter((name) => !scripts.includes(name) && join(made, name) !== image);
    changes.expect(names.map((name) => join(top, name)));
    for (const name of binaries) await changes.install(join(top, name), join(made, name));
    // The scripts that stay may use another name of the image. The kernel recognises the compression by the content.
    for (const path of new Set([join(top, relative(made, image)), ...imageFiles(top, architecture)]))
      await changes.install(path, image);
    // This file tells xCAT that the image is an OpenEmbedded one.
    const marker = `xcat/genesis.exact-arch.${architecture}`;
    if (!names.includes(marker) && existsSync(join(top, marker))) await changes.remove(join(top, marker));

    const replacements = await ownAddressReplacements(deadline);
    for (const name of scripts) {
      const path = join(top, name);
      const text = withVirtualAddresses(readFileSync(join(made, name), 'utf8'), replacements);
      if (text === undefined || !mayReplaceScript(path, text, upgraded)) continue;
      writeFileSync(join(made, name), text);
      await changes.install(path, join(made, name));
    }
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

/** A script is the site's if it starts something else, or was written after the upgrade and differs in more than the shim. */
function mayReplaceScript(path: string, text: string, upgraded: number): boolean {
  const former = readLocalFile(path);
  if (former === undefined) return true;
  if (former === text || !former.includes('genesis')) return false;
  return (modifiedTime(path) ?? 0) <= upgraded || former === text.replace(shimLine, '');
}

/** Leaves mknb's results in `made`, and returns the path of the image. @throws Error. */
async function runMknb(architecture: string, made: string, deadline: Deadline): Promise<string> {
  const top = tftpDirectory();
  const shim = join(made, secureBootShim);
  mkdirSync(join(made, 'etc'), { recursive: true });
  if (existsSync(join(top, secureBootShim))) {
    mkdirSync(dirname(shim), { recursive: true });
    writeFileSync(shim, readFileSync(join(top, secureBootShim)));
  }
  const words = ['--mount', '--propagation=slave', 'sh', '-c', mknbInScratch, 'sh', made, top, architecture];
  const env = { XCATBYPASS: '1', TMPDIR: scratch };
  const result = await run('unshare', words, { env, deadline, timeoutMs: deadline.remaining() });
  rmSync(shim, { force: true });
  const [image] = imageFiles(made, architecture);
  // mknb ignores the failures of cpio and gzip.
  if (result.code !== 0 || !image || /No space left|(cpio|gzip):.* not found/.test(result.stderr))
    throw new Error(failureCause(result));
  if (!dataSetInUse()) throw new Error('this node is no longer active');
  return image;
}

/** An address of this host alone, and the virtual one in its network. */
interface Replacement {
  readonly own: string;
  readonly virtual: string | undefined;
}

async function ownAddressReplacements(deadline: Deadline): Promise<Replacement[]> {
  const virtual = virtualAddressesHere();
  const own = (await nicAddresses(deadline)).filter(({ ip }) => !virtual.some((one) => sameIp(one.ip, ip)));
  return own.map((address) => ({
    own: address.ip,
    virtual: virtual.find(({ ip }) => findNetworkOf(ip, [address]))?.ip,
  }));
}

/** An IPv4 address, or an IPv6 address in brackets or parentheses. */
const addressInScript = /\d+(?:\.\d+){3}|(?<=[[(])[\da-f:]+(?=[\])])/gi;

/** Undefined if the script names this host in a network that has no virtual address. */
function withVirtualAddresses(script: string, replacements: readonly Replacement[]): string | undefined {
  const replacementOf = (word: string) => replacements.find(({ own }) => ipFamily(word) && sameIp(own, word));
  const found = (script.match(addressInScript) ?? []).flatMap((word) => replacementOf(word) ?? []);
  if (found.some(({ virtual }) => virtual === undefined)) return undefined;
  return script.replace(addressInScript, (word) => replacementOf(word)?.virtual ?? word);
}
