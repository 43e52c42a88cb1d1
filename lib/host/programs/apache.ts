import { existsSync } from 'node:fs';
import type { Deadline } from '../../ocf/deadline';
import { runOk } from './run';

/** A line of Apache's configuration. Its name is in lower case. */
export interface Directive {
  readonly name: string;
  readonly words: readonly string[];
}

interface VirtualHost {
  /** The arguments of its opening tag, such as `*:80`. */
  readonly addresses: readonly string[];
  /** The directives directly in it, without those of nested sections. */
  readonly directives: readonly Directive[];
}

/** The configuration as Apache itself lists it. */
export interface ApacheConfiguration {
  /** The files that the directives come from. */
  readonly files: readonly string[];
  /** The directives outside any section. */
  readonly main: readonly Directive[];
  readonly virtualHosts: readonly VirtualHost[];
}

/** Debian, Red Hat and SUSE. SUSE also has a directory for each multi-processing module. */
const moduleDirectories = [
  '/usr/lib/apache2/modules',
  '/usr/lib64/httpd/modules',
  '/usr/lib64/apache2',
  '/usr/lib64/apache2-prefork',
  '/usr/lib64/apache2-event',
  '/usr/lib64/apache2-worker',
];

/** SUSE's apache2ctl splits its arguments at blanks. So a directive is passed in this environment variable, which Apache expands. */
const directiveVariable = 'XCATHA_DIRECTIVE';

/**
 * Has Apache list its configuration, with includes, conditions and variables resolved. mod_info is loaded for this run only; no server is
 * started. @throws Failure as runOk; Error if there is no listing.
 */
export async function apacheConfiguration(program: string, deadline: Deadline): Promise<ApacheConfiguration> {
  const module = moduleDirectories.map((directory) => `${directory}/mod_info.so`).find(existsSync);
  const env = { [directiveVariable]: module ? `LoadModule info_module ${module}` : '' };
  const args = ['-t', '-C', `\${${directiveVariable}}`, '-D', 'DUMP_CONFIG'];
  const { stdout } = await runOk(program, args, { env, deadline, timeoutMs: 15_000 });
  const configuration = parseApacheListing(stdout);
  if (configuration.main.length === 0) throw new Error(`${program} cannot list its configuration without mod_info`);
  return configuration;
}

export function parseApacheListing(text: string): ApacheConfiguration {
  const main: Directive[] = [];
  const virtualHosts: VirtualHost[] = [];
  // For each open section, the list that takes its directives.
  const open = [main];
  for (const indented of text.split('\n')) {
    const line = indented.trim();
    if (/^(#|<\/|$)/.test(line)) continue;
    // An empty section has no closing tag, so only the indentation shows where a section ends.
    open.splice(1 + indented.search(/\S/) / 2);
    const [first = '', ...words] = wordsOf(line.startsWith('<') ? line.replace(/>$/, '') : line);
    const name = first.toLowerCase();
    if (name.startsWith('<')) {
      const directives: Directive[] = [];
      if (name === '<virtualhost') virtualHosts.push({ addresses: words, directives });
      open.push(directives);
    } else {
      open.at(-1)?.push({ name, words });
    }
  }
  const files = [...text.matchAll(/^\s*# In file: (\/.*)$/gm)].map(([, file = '']) => file);
  return { files, main, virtualHosts };
}

function wordsOf(line: string): string[] {
  return [...line.matchAll(/"([^"]*)"|'([^']*)'|(\S+)/g)].map(
    ([, double, single, bare]) => double ?? single ?? bare ?? '',
  );
}
