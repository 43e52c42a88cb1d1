import { textLines } from './text-file';

const singleQuoted = `'[^']*'`;
const doubleQuoted = String.raw`"(?:[^"\\]|\\[^])*"`;
const escaped = String.raw`\\[^]`;
/** A blank belongs to an unquoted value, as in systemd's EnvironmentFile, unless a comment follows it. */
const plain = String.raw`[^'"\\\s]|[ \t]+(?=[^\s#])`;

const assignment = new RegExp(
  String.raw`^[ \t]*(?:export[ \t]+)?([A-Za-z_]\w*)[ \t]*=(?:[ \t]+(?=[^\s#]))?((?:${singleQuoted}|${doubleQuoted}|${escaped}|${plain})*)`,
  'gm',
);
const quoting = new RegExp(`${singleQuoted}|${doubleQuoted}|${escaped}`, 'g');

/**
 * The variables of a file such as /etc/os-release or /etc/sysconfig/sbd. The last assignment counts, names are case-sensitive, and
 * nothing is expanded.
 */
export function parseShellVariables(text: string): ReadonlyMap<string, string> {
  const assignments = [...textLines(text).join('\n').matchAll(assignment)];
  return new Map(assignments.map(([, name = '', value = '']) => [name, value.replace(quoting, unquoted)]));
}

function unquoted(part: string): string {
  if (part.startsWith("'")) return part.slice(1, -1);
  if (part.startsWith('"')) return part.slice(1, -1).replace(/\\(?:\n|(["\\$`]))/g, '$1');
  return part === '\\\n' ? '' : part.slice(1);
}
