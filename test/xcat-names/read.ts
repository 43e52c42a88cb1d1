import { existsSync, lstatSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';

// Finds the names that an installed xCAT defines. It only reads the files: loading a plugin can open or create tables on this machine.

export const kinds = ['plugins', 'commands', 'bootMethods', 'columns', 'siteKeys', 'units', 'startedUnits'] as const;

export type Kind = (typeof kinds)[number];

/** Each name, with the first file in which it was found. */
export type Names = Map<string, string>;

interface Source {
  /** Its path in the tree. */
  readonly file: string;
  /** Without documentation and comment lines. */
  readonly code: string;
}

const perlDirectory = 'opt/xcat/lib/perl';
const programDirectories = ['opt/xcat/bin', 'opt/xcat/sbin'];
const unitDirectories = ['lib/systemd/system', 'usr/lib/systemd/system', 'etc/systemd/system'];

/** `tree` has xCAT's files as they would be below `/`. Throws if it cannot read a plugin, a table or the map of services. */
export function readNames(tree: string): Record<Kind, Names> {
  const programFiles = programDirectories.flatMap((directory) => entries(tree, directory));
  const modules = readSources(tree, entries(tree, perlDirectory));
  const sources = [...modules, ...readSources(tree, programFiles)];
  const plugins = modules.filter(({ file }) => /\/xCAT_plugin\/[^/]+\.pm$/.test(file));
  const schema = sourceNamed(modules, 'xCAT/Schema.pm');
  const templateFiles = entries(tree, 'opt/xcat/share/xcat/install');
  const unitFiles = unitDirectories.flatMap((directory) => entries(tree, directory));
  return {
    plugins: new Map(plugins.map(({ file }) => [basename(file, '.pm'), file])),
    commands: merged(namesIn(plugins, handledCommands), fileNames(programFiles)),
    bootMethods: merged(
      namesIn(plugins, methodOfPlugin),
      namesIn([schema], documentedMethods),
      namesIn(sources, comparedMethods),
    ),
    columns: namesIn([schema], columns),
    siteKeys: merged(
      namesIn([schema], documentedSiteKeys),
      namesIn([...sources, ...readSources(tree, templateFiles)], usedSiteKeys),
    ),
    units: fileNames(unitFiles.filter((file) => /\.(service|socket|timer|path|mount|target)$/.test(file))),
    startedUnits: startedUnits(sources, sourceNamed(modules, 'xCAT/Utils.pm')),
  };
}

/** The files and links below a directory of the tree, if it exists. */
function entries(tree: string, directory: string): string[] {
  if (!existsSync(join(tree, directory))) return [];
  const found = readdirSync(join(tree, directory), { recursive: true, withFileTypes: true });
  const files = found.filter((entry) => !entry.isDirectory());
  return files
    .map(({ parentPath, name }) => join(directory, parentPath.slice(join(tree, directory).length), name))
    .sort();
}

function readSources(tree: string, files: readonly string[]): Source[] {
  return files
    .filter((file) => lstatSync(join(tree, file)).isFile())
    .map((file) => {
      const text = readFileSync(join(tree, file), 'latin1');
      // In a template, a line can begin with a reference to a table, such as #TABLE:…#.
      return { file, code: text.replace(/^=[a-z].*?^=cut\b/gms, '').replace(/^[ \t]*#(?!TABLE).*/gm, '') };
    });
}

function sourceNamed(modules: readonly Source[], name: string): Source {
  const source = modules.find(({ file }) => file === `${perlDirectory}/${name}`);
  if (!source) throw new Error(`the tree has no ${perlDirectory}/${name}`);
  return source;
}

function namesIn(sources: readonly Source[], find: (source: Source) => readonly string[]): Names {
  return merged(...sources.map((source): Names => new Map(find(source).map((name) => [name, source.file]))));
}

function fileNames(files: readonly string[]): Names {
  return new Map(files.map((file) => [basename(file, '.service'), file]));
}

function merged(...parts: readonly Names[]): Names {
  return new Map(parts.flatMap((part) => [...part]).reverse());
}

/** The first group of each match of each pattern. */
function captures(code: string, ...patterns: readonly RegExp[]): string[] {
  return patterns.flatMap((pattern) => Array.from(code.matchAll(pattern), ([, name]) => name));
}

/** The body of the function in which a plugin tells xcatd its commands. */
function handlerTable({ file, code }: Source): string {
  const [, rest] = code.split(/^\s*sub handled_commands\b/m);
  if (rest === undefined) throw new Error(`${file} has no function handled_commands`);
  const [body] = rest.split(/(?<=^\})|^\s*sub /m);
  return body.replace(/\s#.*/g, '');
}

/** A name may be in a variable of the file. */
function handledCommands(plugin: Source): string[] {
  const body = handlerTable(plugin);
  const names = captures(body, /(\$?\w+)['"]?\s*=>/g).map((name) =>
    name.startsWith('$') ? new RegExp(`\\${name}\\s*=\\s*['"](\\w+)['"]`).exec(plugin.code)?.[1] : name,
  );
  const handlesNothing = /^\s*\{\s*return;\s*\}/.test(body);
  if (names.includes(undefined) || (names.length === 0 && !handlesNothing))
    throw new Error(`cannot read the commands of ${plugin.file}`);
  return names;
}

/** xcatd gives a node's nodeset to the plugin that has the name of its boot method. */
function methodOfPlugin(plugin: Source): string[] {
  return /noderes:netboot/.test(handlerTable(plugin)) ? [basename(plugin.file, '.pm')] : [];
}

/** The description of noderes.netboot has a table, whose last column lists the methods. */
function documentedMethods({ code }: Source): string[] {
  const description = /^\s*netboot\s*=>\s*'(.*?)'/ms.exec(code)?.[1] ?? '';
  const rows = description.split('\n').filter((line) => /\S {2,}\S/.test(line));
  const lists = rows
    .slice(rows.findIndex((row) => /netboot options/.test(row)) + 1)
    .map((row) => row.trim().split(/ {2,}/).at(-1));
  return lists.flatMap((list) => list.replace(/\(.*?\)/g, '').match(/[\w-]+/g) ?? []);
}

function comparedMethods({ code }: Source): string[] {
  return captures(code, /\bnetboot['"]?\}?\s+(?:eq|ne)\s+['"]([a-z][\w-]*)['"]/g);
}

/** As `table.column`. */
function columns({ file, code }: Source): string[] {
  const tables = [...code.matchAll(/(\w+)['"]?\s*=>\s*\{\s*cols\s*=>\s*\[\s*qw[(/]([\w\s]*)[)/]\s*\]/g)];
  if (tables.length !== code.match(/\bcols\s*=>/g)?.length) throw new Error(`cannot read every table of ${file}`);
  return tables.flatMap(([, table, names]) =>
    names
      .trim()
      .split(/\s+/)
      .map((name) => `${table}.${name}`),
  );
}

/** The description of site.key is made of strings, one for each line. A key's first line is hardly indented. */
function documentedSiteKeys({ code }: Source): string[] {
  const description = /^\s*site\s*=>\s*\{\s*cols\b(.*?)^\s*value\s*=>/ms.exec(code)?.[1] ?? '';
  return captures(description, /^\s*" {1,2}(\w+) ?:/gm);
}

/** Many keys are not documented. */
function usedSiteKeys({ code }: Source): string[] {
  return captures(
    code,
    /get_site_attribute\s*\(\s*['"](\w+)['"]/g,
    /XCATSITEVALS\{\s*['"]?(\w+)['"]?\s*\}/g,
    /site_?tab\w*\}?\s*->\s*[gs]etAttribs\s*\(\s*\{\s*['"]?key['"]?\s*=>\s*['"](\w+)['"]/gi,
    /getAttribs\s*\(\s*\{\s*['"]?key['"]?\s*=>\s*['"](\w+)['"]\s*\}\s*,\s*['"]value['"]\s*\)/g,
    /['"]site:(\w+)['"]/g,
    /TABLE\w*:site:key=(\w+)/g,
    /\bkey=(\w+)\s+site\.value=/g,
  );
}

/**
 * xCAT's functions take the name of a unit, or one that its map of services translates. All units of that map count, because some calls
 * have a variable. Each such call is a name too, as in `makentp.pm:$service`.
 */
function startedUnits(sources: readonly Source[], utilities: Source): Names {
  const map = /^sub servicemap\b.*?%\w+\s*=\s*\((.*?)\);/ms.exec(utilities.code)?.[1] ?? '';
  const rows = Array.from(map.matchAll(/['"]([\w-]+)['"]\s*=>\s*\[(.*?)\]/gs), ([, name, list]) => [
    name,
    captures(list, /['"]([\w@.-]+)['"]/g),
  ]);
  if (rows.length === 0) throw new Error(`cannot read the map of services in ${utilities.file}`);
  const unitsByName = new Map<string, string[]>(rows);
  const startedBy = ({ file, code }: Source) =>
    captures(
      code,
      /\b(?:start|restart|enable)service\s*\(\s*['"]?(\$?[\w@.-]+)/g,
      /\bsystemctl(?: +--?[\w-]+)* +(?:start|restart|try-restart|reload-or-restart|enable)(?: +--?[\w-]+)* +(\$?[\w@.-]+)/g,
      /(?:\bservice +|\/etc\/init\.d\/)(\$?[\w@.-]+) +(?:start|restart)\b/g,
    ).flatMap((name) => {
      if (name.startsWith('$')) return `${basename(file)}:${name}`;
      return unitsByName.get(name) ?? basename(name, '.service');
    });
  return merged(
    namesIn(sources, startedBy),
    namesIn([utilities], () => [...unitsByName.values()].flat()),
  );
}
