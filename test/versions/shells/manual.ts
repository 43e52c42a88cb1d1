import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { administratorPages } from '../../unit/administrator-pages';
import { sourceTree } from '../../unit/cluster/sources';

/** Each command of crm or pcs in the administrator's pages, once. */
export function manualCommands(): string[] {
  const pages = administratorPages();
  return [...new Set(pages.flatMap((page) => commandsIn(readFileSync(join(sourceTree, page), 'utf8'))))];
}

function commandsIn(page: string): string[] {
  const indented = page.replaceAll('\\\n', '').match(/^ {4}.+/gm) ?? [];
  const quoted = [...page.matchAll(/`((?:crm|pcs)\s[^`]+)`/g)].map(([, text]) => text);
  return [...indented, ...quoted]
    .flatMap((line) => line.split('&&'))
    .map((command) => command.trim().replace(/\s+/g, ' '))
    .filter((command) => /^(\w+=\S+ )?(crm|pcs) /.test(command));
}
