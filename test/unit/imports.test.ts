import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { preProcessFile } from '@typescript/typescript6';
import { test } from 'tap';
import { sourceTree } from './support';

/** The tree of docs/design.md. A folder imports only from the lines below its own. */
const layers: readonly (readonly string[])[] = [
  ['xcatha.ts'],
  ['lib/commands/cli', 'lib/commands/daemons'],
  ['lib/commands/backup'],
  ['lib/commands/setup', 'lib/commands/check', 'lib/commands/failover', 'lib/commands/sync'],
  ['lib/commands/settings'],
  ['lib/features/features.ts'],
  // Adding a share pauses the site's units.
  ['lib/features/shares'],
  ['lib/features/extra-vips', 'lib/features/units', 'lib/features/drbd'],
  ['lib/features/feature.ts'],
  ['lib/readiness'],
  ['lib/changes/transfer', 'lib/changes/readdressing'],
  ['lib/changes/runner'],
  ['lib/inspection/rules'],
  ['lib/inspection/check.ts', 'lib/inspection/setup-queries.ts'],
  ['lib/inspection/queries.ts'],
  ['lib/inspection/fact-wrappers.ts', 'lib/inspection/placement'],
  ['lib/inspection/preconditions.ts'],
  ['lib/inspection/facts'],
  ['lib/inspection/fact.ts', 'lib/inspection/after-xcatd.ts'],
  ['lib/journal', 'lib/local-services.ts'],
  ['lib/options.ts'],
  ['lib/cluster'],
  ['agents'],
  ['lib/resources/services', 'lib/resources/database'],
  ['lib/resources/host-files'],
  ['lib/resources/saved-state'],
  ['lib/resources/vip', 'lib/resources/shared-data'],
  ['lib/xcat'],
  ['lib/pacemaker'],
  ['lib/findings'],
  ['lib/host'],
  ['lib/ocf'],
  ['lib/release.ts'],
  ['package.json'],
];

/** The folders that may use each package. */
const packages: Readonly<Record<string, readonly string[]>> = {
  commander: ['lib/commands/cli'],
  execa: ['lib/host'],
  'fs-extra': [
    'lib/commands/cli',
    'lib/commands/backup',
    'lib/commands/setup',
    'lib/commands/check',
    'lib/commands/failover',
    'lib/features',
    'lib/changes/transfer',
    'lib/changes/runner',
    'lib/inspection',
    'lib/cluster',
  ],
  pg: ['lib/resources/database'],
  xml2js: ['lib/pacemaker'],
};

/** Programs are started in lib/host alone; only the log has its own `logger`, so that lib/ocf needs nothing of ours. */
const mayStartPrograms = ['lib/host', 'lib/ocf/log.ts'];

/** The modules that are cheap enough for every monitor to load, even if it does not use them. */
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
  return /\.(json|pl|pm)$/.test(name) ? name : `${name.replace(/\.js$/, '')}.ts`;
}

function folderOf(file: string): string {
  const folder = layers.flat().find((one) => isIn(file, one));
  if (!folder) throw new Error(`${file} belongs to no layer: add its folder here and in the design`);
  return folder;
}

function lineOf(folder: string): number {
  return layers.findIndex((line) => line.includes(folder));
}

test('every folder imports only from lower layers', async (t) => {
  for (const file of shipped) {
    const from = folderOf(file);
    for (const imported of importsOf(file).ours) {
      const to = folderOf(imported);
      if (to !== from) t.ok(lineOf(to) > lineOf(from), `${file} imports ${imported}`);
    }
  }
});

test('a package is used only by the folders that it is meant for', async (t) => {
  for (const file of shipped) {
    for (const name of importsOf(file).others.filter((other) => !other.startsWith('node:'))) {
      t.ok(
        packages[name]?.some((folder) => isIn(file, folder)),
        `${file} imports ${name}`,
      );
    }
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

test("xcatha's paths below /run are named only in their tables", async (t) => {
  const naming = shipped.filter((file) => /\/run\/(xcatha|resource-agents)/.test(sourceOf(file)));
  t.strictSame(naming, ['lib/host/run-state.ts']);
});

/** All that is loaded as soon as the executable runs this agent: source files by their path, everything else by its name. */
function loadedWith(agent: string): string[] {
  const loaded = new Set(['xcatha.ts', agent]);
  for (const file of loaded) {
    if (!shipped.includes(file)) continue;
    // Both load their module only when they run; a require is indented if it is in a function.
    const text = stripComments(file).replace(/\bimport\([^)]*\)|(?<=^ +\S.*)\brequire\('[^']*'\)/gm, '');
    const names = preProcessFile(text, true, true).importedFiles.map(({ fileName }) => fileName);
    for (const name of [...projectFilesAmong(file, names), ...names.filter((one) => !one.startsWith('.'))])
      loaded.add(name);
  }
  return [...loaded];
}

test('an agent loads expensive modules only where it uses them', async (t) => {
  for (const agent of filesBelow('agents')) {
    const modules = loadedWith(agent).filter((name) => !shipped.includes(name));
    t.ok(modules.includes('node:fs'), agent);
    t.strictSame(
      modules.filter((name) => !cheapToLoad.includes(name)),
      [],
      agent,
    );
  }
});

/** The folders that each monitor of depth 0 may load besides the common ones, and how many files in all. */
const monitors = {
  'xcat-vip': { folders: ['lib/resources/vip'], files: 43 },
  'xcat-shareddata': { folders: ['lib/resources/shared-data', 'lib/xcat'], files: 54 },
  'xcat-db': { folders: ['lib/xcat'], files: 48 },
  'xcat-services': { folders: ['lib/resources/services', 'lib/resources/saved-state', 'lib/xcat'], files: 78 },
};

test('a monitor does not load what only a start, a stop or depth 10 needs', async (t) => {
  const common = ['xcatha.ts', 'lib/release.ts', 'agents', 'lib/ocf', 'lib/host', 'lib/pacemaker'];
  const heavy = ['lib/host/programs/units.ts', 'lib/host/storage/attach-detach.ts', 'lib/xcat/client.ts'];
  for (const [agent, { folders, files }] of Object.entries(monitors)) {
    const loaded = loadedWith(`agents/${agent}.ts`).filter((name) => shipped.includes(name));
    const isAllowed = (file: string) => [...common, ...folders].includes(folderOf(file)) && !heavy.includes(file);
    t.strictSame(
      loaded.filter((file) => !isAllowed(file)),
      [],
      agent,
    );
    t.ok(loaded.length <= files, `${agent} loads ${loaded.length} files`);
  }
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
  const files = [...shipped, ...filesBelow('packaging')];
  for (const file of files) visit(file, []);
  t.equal(known.size, files.length);
});

/** Without the imports of types, which are gone when the program runs. */
function stripComments(file: string): string {
  return sourceOf(file).replace(/^import type [^;]*;/gm, '');
}

/** Source files among imported names, by their path in the source tree. */
function projectFilesAmong(file: string, names: readonly string[]): string[] {
  return names
    .filter((name) => name.startsWith('.') && !name.endsWith('.json'))
    .map((name) => pathOf(join(dirname(file), name)));
}
