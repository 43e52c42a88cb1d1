import { xcatCommands } from '../../lib/xcat/commands';
import { dismissed } from './dismissed';
import { isHandled } from './handled';
import { type Kind, kinds, type Names } from './read';

export interface Comparison {
  /** A line for each name that makes the test fail. */
  readonly failures: string[];
  /** A line for each reason that admits a lack of support, with this xCAT's names. */
  readonly notHandled: string[];
  readonly passed: number;
}

/** The dismissed names of a kind, each with its reason. In a list, a word `table:` is the table of the columns that follow it. */
export function dismissals(kind: Kind): [name: string, reason: string][] {
  return Object.entries(dismissed[kind]).flatMap(([reason, list]) => {
    let prefix = '';
    return list.split(/\s+/).flatMap((word): [string, string][] => {
      if (!word.endsWith(':')) return [[`${prefix}${word}`, reason]];
      prefix = word.replace(':', '.');
      return [];
    });
  });
}

export function compare(found: Readonly<Record<Kind, Names>>): Comparison {
  const failures: string[] = [];
  const lacking = new Map<string, string[]>();
  let passed = 0;
  for (const kind of kinds) {
    // The reader no longer understands xCAT's files.
    if (found[kind].size === 0) failures.push(`${kind}: none were found`);
    const reasons = new Map(dismissals(kind));
    for (const name of [...found[kind].keys()].sort()) {
      const inEveryTable = kind === 'columns' ? reasons.get(name.replace(/^\w+/, '*')) : undefined;
      const reason = reasons.get(name) ?? inEveryTable;
      if (reason?.startsWith('Not handled')) lacking.set(reason, [...(lacking.get(reason) ?? []), name]);
      if (reason !== undefined || isHandled[kind](name)) passed++;
      else failures.push(`${kind}: ${name} is neither handled nor dismissed (${found[kind].get(name)})`);
    }
  }
  // A command that has been renamed would lose its properties.
  for (const name of xcatCommands.keys())
    if (!found.commands.has(name)) failures.push(`commands: ${name} is in lib/xcat/commands.ts, but not in this xCAT`);
  return {
    failures,
    passed,
    notHandled: [...lacking].map(([reason, names]) => `${[...new Set(names)].join(', ')}: ${reason}`),
  };
}
