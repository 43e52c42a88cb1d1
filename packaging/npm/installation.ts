import { spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmdirSync,
  rmSync,
  statSync,
  symlinkSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { removeFile, replaceFile } from '../../lib/host/files/atomic-file';
import { type Contents, contentsPath, pathsOf, programPath } from './contents';

/** An error raised before anything was changed. */
export class Refusal extends Error {}

/** Directories below /usr that hold only xcatha's files. */
const ownDirectory = /(^|\/)(xcatha|xcat-mn|resource\.d\/xcat)(\/|$)/;

/**
 * The npm package's files in /usr, where Pacemaker and systemd look for them. They are copies: npm replaces and deletes its own files
 * without regard to a running cluster.
 */
export class Installation {
  private readonly usr: string;

  /** `source` is the tree in the package; `root` is / except for an image or a test. */
  constructor(
    private readonly source: string,
    private readonly root = '/',
  ) {
    this.usr = join(root, 'usr');
  }

  /** `foreign`: installed by a deb, an rpm or `make install`. `different`: copied from another npm package than this one. */
  state(): 'absent' | 'foreign' | 'different' | 'current' {
    if (!existsSync(join(this.usr, programPath))) return 'absent';
    if (!existsSync(join(this.usr, contentsPath))) return 'foreign';
    const installed = scriptBody(join(this.usr, programPath));
    if (installed === undefined) return 'foreign';
    return installed === scriptBody(join(this.source, programPath)) ? 'current' : 'different';
  }

  /** Installs or upgrades. Each file is replaced in one step, because the cluster may run an agent at any moment. */
  async install(interpreter: string): Promise<void> {
    this.refuseIfPackaged();
    const contents = readContents(this.source);
    const paths = pathsOf(contents);
    const obsolete = this.installedPaths().filter((path) => !paths.includes(path));
    for (const path of obsolete) this.delete(path);
    // The list comes first, so that an interrupted installation can be removed.
    await this.write(contentsPath, JSON.stringify(contents));
    await this.write(programPath, `#!${interpreter}\n${scriptBody(join(this.source, programPath))}`, 0o755);
    for (const path of contents.files.filter((file) => file !== programPath)) {
      const file = join(this.source, path);
      await this.write(path, readFileSync(file), statSync(file).mode & 0o100 ? 0o755 : 0o644);
    }
    for (const [path, target] of Object.entries(contents.links)) this.link(path, target);
  }

  /** Removes what `install` has put in place. Returns whether there was anything. */
  remove(): boolean {
    if (!existsSync(join(this.usr, contentsPath))) return false;
    this.refuseIfPackaged();
    if (existsSync(join(this.root, 'var/lib/xcatha/set.json'))) {
      throw new Refusal(
        'this node is set up, and the cluster would fence it if it could not stop its resources: run xcatha-setup remove first ' +
          '(or, if this node is no longer in a cluster, move /var/lib/xcatha/set.json away)',
      );
    }
    if (this.root === '/') spawnSync('sh', ['/usr/share/xcatha/remove-disk-guard.sh'], { stdio: 'inherit' });
    for (const path of [...this.installedPaths(), contentsPath]) this.delete(path);
    return true;
  }

  private installedPaths(): string[] {
    return existsSync(join(this.usr, contentsPath)) ? pathsOf(readContents(this.usr)) : [];
  }

  private refuseIfPackaged(): void {
    const program = join('/usr', programPath);
    if (!existsSync(join(this.root, program))) return;
    const queries = {
      dpkg: [`--root=${this.root}`, '--search', program],
      rpm: [`--root=${this.root}`, '--query', '--file', program],
    };
    for (const [manager, args] of Object.entries(queries)) {
      // rpm would create its database where there is none.
      if (!existsSync(join(this.root, 'var/lib', manager))) continue;
      if (spawnSync(manager, args, { stdio: 'ignore' }).status !== 0) continue;
      throw new Refusal(
        `${program} belongs to a package installed with ${manager}: upgrade or remove that package instead`,
      );
    }
  }

  private async write(path: string, content: string | Uint8Array, mode?: number): Promise<void> {
    const file = join(this.usr, path);
    mkdirSync(dirname(file), { recursive: true });
    await replaceFile(file, content, mode);
  }

  private link(path: string, target: string): void {
    const link = join(this.usr, path);
    const temporary = join(dirname(link), `.${basename(link)}.xcatha-new`);
    mkdirSync(dirname(link), { recursive: true });
    rmSync(temporary, { force: true });
    symlinkSync(target, temporary);
    renameSync(temporary, link);
  }

  private delete(path: string): void {
    removeFile(join(this.usr, path));
    for (let parent = dirname(path); ownDirectory.test(parent); parent = dirname(parent)) {
      const directory = join(this.usr, parent);
      if (existsSync(directory) && readdirSync(directory).length === 0) rmdirSync(directory);
    }
  }
}

function readContents(usr: string): Contents {
  const file = join(usr, contentsPath);
  try {
    return JSON.parse(readFileSync(file, 'utf8')) as Contents;
  } catch (error) {
    throw new Refusal(`${file} cannot be read (${(error as Error).message}): delete it, and install again`);
  }
}

/** A script without its #! line; undefined for the self-contained executable. */
function scriptBody(file: string): string | undefined {
  const bytes = readFileSync(file);
  return bytes.toString('latin1', 0, 2) === '#!' ? bytes.toString('utf8', bytes.indexOf('\n') + 1) : undefined;
}
