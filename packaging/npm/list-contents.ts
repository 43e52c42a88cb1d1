import { lstatSync, readlinkSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { filesBelow } from '../packages/common';
import { type Contents, contentsPath } from './contents';

/**
 * Prepares a tree from `make install` for npm: writes the list of contents, and deletes the symbolic links, which the list records.
 * Usage: node build/js/packaging/npm/list-contents.js STAGE/usr
 */
function main(usr: string): void {
  const paths = filesBelow(usr);
  const links = paths.filter((path) => lstatSync(join(usr, path)).isSymbolicLink());
  const contents: Contents = {
    files: paths.filter((path) => !links.includes(path)),
    links: Object.fromEntries(links.map((path) => [path, readlinkSync(join(usr, path))])),
  };
  for (const path of links) rmSync(join(usr, path));
  writeFileSync(join(usr, contentsPath), JSON.stringify(contents));
}

main(process.argv[2] ?? 'build/npm/usr');
