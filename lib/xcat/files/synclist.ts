import { normalize } from 'node:path';
import { trimSlash } from '../../host/files/paths';
import { textLines } from '../../host/files/text-file';

/**
 * The files of the management node that a synclist names (docs/xcat.md, section 6): absolute paths, which may have wildcards.
 * `environment` is the image's attribute environvar, `NAME=VALUE,...`. A path with a variable that it does not define is left out.
 */
export function synclistSources(text: string, environment = ''): string[] {
  const sources: string[] = [];
  let isScriptClause = false;
  for (const line of textLines(text)) {
    if (/^\s*#/.test(line)) continue;
    const clause = /\b(EXECUTE|EXECUTEALWAYS|APPEND|MERGE):/.exec(line)?.[1];
    if (clause !== undefined) isScriptClause = clause.startsWith('EXECUTE');
    const arrow = line.indexOf('->');
    if (arrow >= 0) sources.push(...line.slice(0, arrow).split(/\s+/));
    else if (isScriptClause) sources.push(line.trim().split(/\s+/, 1)[0] ?? '');
  }
  const paths = sources.map((source) => expandVariables(source, environment));
  const absolute = paths.filter((path) => path.startsWith('/') && !path.includes('$'));
  return [...new Set(absolute.flatMap(alternatives).map((path) => trimSlash(normalize(path))))];
}

/** Replaces `$NAME` and `${NAME}` where `environment` defines them. */
export function expandVariables(path: string, environment: string): string {
  const values = new Map([...environment.matchAll(/(\w+)\s*=\s*([^,\s]*)/g)].map(([, name, value]) => [name, value]));
  return path.replace(/\$\{(\w+)\}|\$(\w+)/g, (text, braced, plain) => values.get(braced ?? plain) ?? text);
}

/** xdcp passes the sources through a shell, which may expand `/etc/{passwd,group}`. */
function alternatives(path: string): string[] {
  const [, before, list, after] = /^(.*?)\{([^{}]*,[^{}]*)\}(.*)$/.exec(path) ?? [];
  return list === undefined ? [path] : list.split(',').flatMap((word) => alternatives(`${before}${word}${after}`));
}
