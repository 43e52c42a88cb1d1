import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'tap';
import { preProcessFile } from 'typescript';
import { sourceTree } from './support';

/** What a layer may import besides its own files: other layers or single files, packages, and modules of Node. */
interface Layer {
  readonly ours: readonly string[];
  readonly packages?: readonly string[];
}

/**
 * The layers of docs/design.md. The commands (lib/setup, lib/check, lib/failover) never import each other. An entry
 * that ends in .ts is one file, any other a folder with all that is in it.
 */
const layers: Readonly<Record<string, Layer>> = {
  'xcatha.ts': {
    ours: [
      'lib/xcat/data/pendingwrites.ts',
      'lib/xcat/data/suspension.ts',
      'lib/xcat/data/flush.ts',
      'lib/xcat/comparison/refresh.ts',
      'lib/xcat/services/clients.ts',
      'lib/xcat/dhcp/configuration.ts',
      'lib/xcat/dns/addresses.ts',
      'lib/xcat/services/save-state.ts',
      'lib/xcat/vip/ssh.ts',
      'lib/check/standby/timer.ts',
      'lib/failover/is-active.ts',
      'lib/setup/relay/answer.ts',
      'lib/failover/dhcp-condition.ts',
      'agents',
      'lib/cli',
      'lib/failover/retry.ts',
      'lib/failover/drill/guard.ts',
      'lib/host',
      'lib/ocf',
      'lib/release.ts',
    ],
  },
  agents: { ours: ['lib/ocf', 'lib/host', 'lib/xcat', 'lib/database'] },
  'lib/ocf': { ours: [] },
  'lib/host': {
    ours: ['lib/ocf/deadline.ts', 'lib/ocf/failure.ts', 'lib/ocf/returncodes.ts'],
    packages: ['execa', 'xml2js'],
  },
  'lib/xcat': { ours: ['lib/host', 'lib/ocf'] },
  'lib/database': { ours: ['lib/host', 'lib/ocf', 'lib/xcat'] },
  'lib/cluster/fencing': { ours: ['lib/cluster/remedy.ts', 'lib/host'] },
  'lib/cluster/configuration': {
    ours: ['lib/cluster/remedy.ts', 'agents', 'lib/cluster/fencing', 'lib/host', 'lib/ocf'],
  },
  'lib/cluster/state': { ours: ['lib/cluster/remedy.ts', 'lib/cluster/configuration', 'lib/host', 'lib/ocf'] },
  'lib/cluster/change': {
    ours: [
      'lib/cluster/remedy.ts',
      'lib/cluster/configuration',
      'lib/cluster/fencing',
      'lib/cluster/state',
      'lib/host',
      'lib/ocf',
    ],
    packages: ['fs-extra'],
  },
  'lib/cluster/remedy.ts': { ours: ['lib/host'] },
  'lib/site': { ours: ['lib/cluster', 'lib/database', 'lib/host', 'lib/ocf', 'lib/xcat'] },
  'lib/setup': { ours: ['lib/site', 'lib/cluster', 'lib/database', 'lib/host', 'lib/ocf', 'lib/xcat'] },
  'lib/check': { ours: ['lib/site', 'lib/cluster', 'lib/host', 'lib/ocf', 'lib/xcat'] },
  'lib/failover': { ours: ['lib/site', 'lib/cluster', 'lib/host', 'lib/ocf', 'lib/xcat'] },
  'lib/cli': {
    ours: [
      'lib/check',
      'lib/failover',
      'lib/setup',
      'lib/site',
      'lib/cluster',
      'lib/host',
      'lib/ocf',
      'lib/release.ts',
    ],
    packages: ['commander'],
  },
  'lib/release.ts': { ours: ['package.json'] },
};

/** Programs are started in lib/host alone; only the log has its own `logger`, so that lib/ocf needs nothing of ours. */
const mayStartPrograms = ['lib/host', 'lib/ocf/log.ts'];

/** What is cheap enough to be loaded by every monitor, whether it uses it or not. */
const cheapToLoad = ['node:fs', 'node:os', 'node:path'];

const shipped = ['xcatha.ts', ...filesBelow('agents'), ...filesBelow('lib')];

function filesBelow(folder: string): string[] {
  return readdirSync(join(sourceTree, folder), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .map((name) => join(folder, name))
    .sort();
}

function isIn(file: string, place: string): boolean {
  return file === place || file.startsWith(`${place}/`);
}

function sourceOf(file: string): string {
  return readFileSync(join(sourceTree, file), 'utf8');
}

/** What a file imports: files of ours by their path in the source tree, everything else by its name. Also `import()`. */
function importsOf(file: string): { ours: string[]; others: string[] } {
  const names = preProcessFile(sourceOf(file), true, true).importedFiles.map(({ fileName }) => fileName);
  const ours = names.filter((name) => name.startsWith('.')).map((name) => pathOf(join(dirname(file), name)));
  return { ours, others: names.filter((name) => !name.startsWith('.')) };
}

function pathOf(name: string): string {
  return name.endsWith('.json') ? name : `${name.replace(/\.js$/, '')}.ts`;
}

function layerOf(file: string): [name: string, layer: Layer] {
  const found = Object.entries(layers).find(([name]) => isIn(file, name));
  if (!found) throw new Error(`${file} belongs to no layer: add one here and in the design`);
  return found;
}

test('every file imports only what its layer may', async (t) => {
  for (const file of shipped) {
    const [name, layer] = layerOf(file);
    const { ours, others } = importsOf(file);
    for (const imported of ours) {
      t.ok(
        [name, ...layer.ours].some((place) => isIn(imported, place)),
        `${file} imports ${imported}`,
      );
    }
    const foreign = others.filter((other) => !other.startsWith('node:'));
    t.strictSame(
      foreign.filter((other) => !layer.packages?.includes(other)),
      [],
      `packages of ${file}`,
    );
  }
});

test('the table has no layer and no permission that nobody uses', async (t) => {
  for (const [name, layer] of Object.entries(layers)) {
    const files = shipped.filter((file) => layerOf(file)[0] === name);
    t.ok(files.length > 0, name);
    const all = files.map(importsOf);
    for (const place of layer.ours) {
      t.ok(
        all.some(({ ours }) => ours.some((file) => isIn(file, place))),
        `${name} imports ${place}`,
      );
    }
    for (const used of layer.packages ?? [])
      t.ok(
        all.some(({ others }) => others.includes(used)),
        `${name} imports ${used}`,
      );
  }
});

test('lib/cluster imports only the definition of an agent', async (t) => {
  for (const file of filesBelow('lib/cluster')) {
    for (const [, names] of sourceOf(file).matchAll(/import (.*) from '[./]*\/agents\//g)) {
      t.match(names, /^\{ definition as \w+ \}$/, file);
    }
  }
});

test('programs are started by lib/host alone', async (t) => {
  for (const file of shipped.filter((file) => !mayStartPrograms.some((place) => isIn(file, place)))) {
    const { others } = importsOf(file);
    t.notOk(others.includes('node:child_process') || others.includes('execa'), file);
  }
});

test('an agent loads expensive modules only where it uses them', async (t) => {
  const atTheStart = new Set<string>();
  const load = (file: string): void => {
    if (atTheStart.has(file)) return;
    atTheStart.add(file);
    const text = codeOf(file).replace(/\bimport\([^)]*\)/g, '');
    const names = preProcessFile(text, true, true).importedFiles.map(({ fileName }) => fileName);
    for (const name of names.filter((one) => !one.startsWith('.')))
      t.ok(cheapToLoad.includes(name), `${file}: ${name}`);
    for (const imported of oursAmong(file, names)) load(imported);
  };
  for (const file of ['xcatha.ts', ...filesBelow('agents')]) load(file);
  t.ok(atTheStart.size > 30);
});

test('shipped code never imports tests', async (t) => {
  for (const file of shipped) {
    for (const imported of importsOf(file).ours) t.notOk(isIn(imported, 'test'), `${file} imports ${imported}`);
  }
});

test('there is no import cycle, not even of types', async (t) => {
  const known = new Set<string>();
  const visit = (file: string, path: readonly string[]): void => {
    const at = path.indexOf(file);
    if (at >= 0) t.fail(`a cycle: ${[...path.slice(at), file].join(' -> ')}`);
    if (at >= 0 || known.has(file)) return;
    known.add(file);
    for (const imported of importsOf(file).ours.filter((one) => one.endsWith('.ts'))) visit(imported, [...path, file]);
  };
  for (const file of shipped) visit(file, []);
  t.equal(known.size, shipped.length);
});

/** Without the imports of types, which are gone when the program runs. */
function codeOf(file: string): string {
  return sourceOf(file).replace(/^import type [^;]*;/gm, '');
}

/** Source files among imported names, by their path in the source tree. */
function oursAmong(file: string, names: readonly string[]): string[] {
  return names
    .filter((name) => name.startsWith('.') && !name.endsWith('.json'))
    .map((name) => pathOf(join(dirname(file), name)));
}
