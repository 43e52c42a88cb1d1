import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { filesBelow, gzipped, readPackageMetadata } from './common';
import { makeDeb } from './debian';
import { makeRpm } from './rpm';

/**
 * Builds a package with the system's own tools, from a tree that `make install DESTDIR=…` has staged.
 * Usage: node build/js/packaging/packages/main.js deb|rpm bun|node STAGE TARGET
 */
function main([kind, runtime, stage = '', target = '']: readonly string[]): void {
  if ((kind !== 'deb' && kind !== 'rpm') || (runtime !== 'bun' && runtime !== 'node')) {
    throw new Error('usage: deb|rpm bun|node STAGE TARGET');
  }
  const facts = readPackageMetadata('.', runtime);
  packManuals(stage);
  mkdirSync(target, { recursive: true });
  const file = kind === 'deb' ? makeDeb(facts, runtime, stage, target) : makeRpm(facts, runtime, stage, target);
  process.stdout.write(`${file}\n`);
}

/** Compresses the manual pages, as distributions expect. */
function packManuals(top: string): void {
  for (const name of filesBelow(top).filter((path) => path.startsWith('usr/share/man/') && !path.endsWith('.gz'))) {
    const path = join(top, name);
    writeFileSync(`${path}.gz`, gzipped(readFileSync(path)));
    rmSync(path);
  }
}

try {
  main(process.argv.slice(2));
} catch (error) {
  process.stderr.write(`packages: ${(error as Error).message}\n`);
  process.exitCode = 1;
}
