import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join, relative } from 'node:path';
import { listPaths, readLocalFile } from '../../../host/files/local-file';
import { isBelow } from '../../../host/files/paths';
import { nicAddresses } from '../../../host/network/addresses';
import type { PackagedFile } from '../../../host/packages';
import { failureCause, run } from '../../../host/programs/run';
import type { Deadline } from '../../../ocf/deadline';
import { attachedPaths, dataSetInUse } from '../../../xcat/attached-data';
import { genesisDirectory } from '../../../xcat/packaged-files';
import { virtualAddressesHere } from '../../vip/state';
import { cachedSite } from '../started-services';
import { type FileChanges, modifiedTime } from './shared-files';

// An upgrade of Genesis, xCAT's discovery image, runs mknb. That overwrites files in place, and writes the host's own address into the boot
// scripts of some networks. So here it writes to a scratch directory, which covers the TFTP directory for it alone.

const scratch = '/var/lib/xcatha/mknb';
const mknbInScratch = 'mount --bind "$1" "$2" && exec mknb "$3"';

function tftpDirectory(): string {
  return cachedSite()?.site.tftpDirectory ?? '/tftpboot';
}

/** The image has a name for each kind of compression. */
function imageFiles(top: string, architecture: string): string[] {
  return listPaths(join(top, 'xcat'), new RegExp(`^genesis\\.fs\\.${architecture}\\.(gz|lzma)$`));
}

/** The architectures whose images are made from these files, unless one was made after a given `time`. Throws system errors. */
export function imagesToRebuild(files: readonly PackagedFile[], time: number | undefined): string[] {
  const top = tftpDirectory();
  if (!attachedPaths().some(({ path }) => isBelow(top, [path]))) return [];
  const below = files.filter(({ path }) => isBelow(path, [genesisDirectory]));
  return [...new Set(below.map(({ path }) => relative(genesisDirectory, path).replace(/\/.*/, '')))].filter(
    (architecture) => {
      const times = imageFiles(top, architecture).map((path) => modifiedTime(path) ?? 0);
      const isOutdated = time === undefined || (times.length > 0 && Math.max(...times) < time);
      return isOutdated && existsSync(join(genesisDirectory, architecture, 'kernel'));
    },
  );
}

/** `upgraded`: a boot script that was written after this time stays. @throws Error. */
export async function rebuildImage(
  architecture: string,
  upgraded: number,
  changes: FileChanges,
  deadline: Deadline,
): Promise<void> {
  const [top, made] = [tftpDirectory(), join(scratch, 'tftpboot')];
  rmSync(scratch, { recursive: true, force: true });
  mkdirSync(scratch, { mode: 0o700 });
  try {
    mkdirSync(join(made, 'etc'), { recursive: true });
    const words = ['--mount', '--propagation=slave', 'sh', '-c', mknbInScratch, 'sh', made, top, architecture];
    const env = { XCATBYPASS: '1', TMPDIR: scratch };
    const result = await run('unshare', words, { env, deadline, timeoutMs: deadline.remaining() });
    const [image] = imageFiles(made, architecture);
    // mknb ignores the failures of cpio and gzip.
    if (result.code !== 0 || !image || /No space left|(cpio|gzip):.* not found/.test(result.stderr))
      throw new Error(failureCause(result));
    if (!dataSetInUse()) throw new Error('this node is no longer active');

    const virtual = virtualAddressesHere().map(({ ip }) => ip);
    const own = (await nicAddresses(deadline)).map(({ ip }) => ip).filter((ip) => !virtual.includes(ip));
    const names = readdirSync(made, { recursive: true, encoding: 'utf8' }).filter((name) =>
      statSync(join(made, name)).isFile(),
    );
    const scripts = names.filter((name) => !/^(xcat\/genesis\.|pxelinux\.0$)/.test(name));
    const binaries = names.filter((name) => !scripts.includes(name) && join(made, name) !== image);
    for (const name of binaries) changes.install(join(top, name), join(made, name));
    // The scripts that stay may use another name of the image. The kernel recognises the compression by the content.
    for (const path of new Set([join(top, relative(made, image)), ...imageFiles(top, architecture)]))
      changes.install(path, image);
    for (const name of scripts) {
      const [path, text] = [join(top, name), readFileSync(join(made, name), 'utf8')];
      const namesHost = text.match(/[\d.]+/g)?.some((word) => own.includes(word));
      const isOfSite = (modifiedTime(path) ?? 0) > upgraded || readLocalFile(path)?.includes('genesis') === false;
      if (!namesHost && !isOfSite && text !== readLocalFile(path)) changes.install(path, join(made, name));
    }
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}
