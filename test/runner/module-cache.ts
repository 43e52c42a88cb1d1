import fs from 'node:fs';
import Module from 'node:module';
import { dirname, join, resolve } from 'node:path';
import { Script } from 'node:vm';

// Preloaded into every unit test, and into each Node process that it starts. Most of these processes would spend more time on finding and
// compiling the same modules than on their test. So the first one that loads a module leaves both results in the directory MODULE_CACHE,
// which lasts for one run. Every process still runs each module itself, so tests share no state.
// Node's own cache holds compiled code, but no paths.
//
// Most processes also use only a small part of what they import. So the product's modules, and some of tap's, are loaded at their first use.

interface CachedModule {
  readonly source: string;
  /** The file that each argument of its `require` calls has led to. */
  readonly paths: Record<string, string>;
  /** Undefined if only Node's loader can run it. */
  readonly script: Script | undefined;
}

const directory = process.env.MODULE_CACHE ?? '';
const tree = resolve(__dirname, '../../../..');
const ownCode = join(tree, 'build/js/');
/** The modules that tests write are elsewhere, and may change during a run. */
const cachedTrees = [ownCode, `${fs.realpathSync(join(tree, 'node_modules'))}/`];
/** execa consists of over a hundred ES modules, which cannot be cached. `make unit` and `make test` bundle them as CommonJS. */
const execaBundle = join(ownCode, 'execa.js');
const execa = fs.existsSync(execaBundle) ? execaBundle : 'execa';

/** The product's modules only define things, so the order in which they are loaded does not matter. Those of the tests may do more. */
const productTrees = ['agents/', 'lib/', 'packaging/'].map((folder) => join(ownCode, folder));
/** tap needs these only to report a failure, or for features that the tests do not use. */
const rarelyUsedByTap = /^(@tapjs\/(error-serdes|processinfo)|diff|glob|jackspeak|resolve-import\/.*|tap-yaml)$/;
/** An import as the compiler writes it: the variable, the expression that loads the module, and the module's name. */
const compiledImport = /^const (\w+) = ((?:__importDefault\()?require\("(.+)"\)\)?);$/gm;

// Tests replace the functions of node:fs, including those with which readFileSync and writeFileSync handle a Buffer.
const { closeSync, fstatSync, openSync, readFileSync, readSync, renameSync, writeSync } = fs;

const modules = new Map<string, CachedModule>();
const unsaved = new Map<string, CachedModule>();

if (directory !== '') {
  useCachedCode();
  useCachedPaths();
  // By then, the code includes the functions that V8 compiles at their first call.
  process.once('exit', () => {
    for (const [filename, cached] of unsaved) writeEntry(filename, cached);
  });
}

function useCachedCode(): void {
  const loadWithNode = Module._extensions['.js'];
  Module._extensions['.js'] = (module, filename) => {
    const script = cachedTrees.some((top) => filename.startsWith(top)) && cachedModule(filename).script;
    if (!script) return loadWithNode(module, filename);
    script
      .runInThisContext()
      .call(module.exports, module.exports, requireOf(module), module, filename, dirname(filename));
  };
}

function useCachedPaths(): void {
  const findWithNode = Module._resolveFilename;
  Module._resolveFilename = (request, parent, isMain, options) => {
    const cached = modules.get(parent?.filename);
    if (!cached || options?.paths) return findWithNode(request, parent, isMain, options);
    if (!Object.hasOwn(cached.paths, request)) {
      cached.paths[request] = findWithNode(request, parent, isMain, options);
      unsaved.set(parent.filename, cached);
    }
    return cached.paths[request];
  };
}

/** Unlike the result of createRequire, it calls the module's own method, which tap's mockRequire overrides. */
function requireOf(module: Module) {
  return Object.assign((request: string) => module.require(request), {
    resolve: (request: string, options?: object) => Module._resolveFilename(request, module, false, options),
    cache: require.cache,
    main: process.mainModule,
    // Like a dynamic import, this ignores the mocks of mockRequire.
    later: async (request: string) => Module._load(request === 'execa' ? execa : request, module),
    atFirstUse: (load: () => object) => new Proxy({}, { get: (_, name) => load()[name] }),
  });
}

function cachedModule(filename: string): CachedModule {
  let cached = modules.get(filename) ?? readEntry(filename);
  if (!cached) {
    const source = readSource(filename);
    cached = { source, paths: {}, script: compile(filename, source) };
    unsaved.set(filename, cached);
  }
  modules.set(filename, cached);
  return cached;
}

/** Replaces the dynamic imports of our own code. They would keep it out of the cache, and start Node's slow loader of ES modules. */
function readSource(filename: string): string {
  const source = deferImports(filename, readFileSync(filename, 'utf8'));
  return filename.startsWith(ownCode) ? source.replace(/\bimport\((?=')/g, 'require.later(') : source;
}

/** The variable of such an import first holds a placeholder, which loads the module and puts it in its own place. No line moves. */
function deferImports(filename: string, source: string): string {
  const isProduct = productTrees.some((top) => filename.startsWith(top));
  return source.replace(compiledImport, (line, variable, load, request) => {
    const canWait = isProduct ? request.startsWith('.') : rarelyUsedByTap.test(request);
    return canWait ? `let ${variable} = require.atFirstUse(() => (${variable} = ${load}));` : line;
  });
}

function compile(filename: string, source: string, cachedData?: Buffer): Script | undefined {
  // A dynamic import does not work in cached code.
  if (source.includes('import(')) return undefined;
  try {
    return new Script(Module.wrap(source), { filename, cachedData });
  } catch {
    // It is an ES module, or has a syntax error for Node to report.
    return undefined;
  }
}

/** An entry is a line of JSON, followed by the compiled code. */
function entryPath(filename: string): string {
  return `${directory}/${filename.replace(tree, '').replaceAll('/', '%')}`;
}

function readEntry(filename: string): CachedModule | undefined {
  try {
    const file = openSync(entryPath(filename), 'r');
    const entry = Buffer.allocUnsafe(fstatSync(file).size);
    readSync(file, entry);
    closeSync(file);
    const lineEnd = entry.indexOf('\n');
    const { source, paths } = JSON.parse(entry.toString('utf8', 0, lineEnd));
    return { source, paths, script: compile(filename, source, entry.subarray(lineEnd + 1)) };
  } catch {
    return undefined;
  }
}

function writeEntry(filename: string, { source, paths, script }: CachedModule): void {
  const line = Buffer.from(`${JSON.stringify({ source, paths })}\n`);
  const entry = script ? Buffer.concat([line, script.createCachedData()]) : line;
  const draft = join(directory, `draft-${process.pid}`);
  try {
    const file = openSync(draft, 'w');
    const written = writeSync(file, entry);
    closeSync(file);
    if (written === entry.length) renameSync(draft, entryPath(filename));
  } catch {
    // A test has started this process as another user, or the run is over.
  }
}
