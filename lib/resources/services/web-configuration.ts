import { basename } from 'node:path';
import { resolveLinks } from '../../host/files/atomic-file';
import { isBelow } from '../../host/files/paths';
import { modifiedOrUnownedFiles } from '../../host/packages';
import { failureText, isInstalled, requireOutput, run } from '../../host/programs/run';
import type { Deadline } from '../../ocf/deadline';
import { unitsOf } from './catalogue';
import { unitProgram } from './packages';

// The web server's configuration is not shared: each host has its own.

export const webDirectories = ['/etc/apache2', '/etc/httpd'];
/** The scripts of xCAT's packages copy or link these into place. */
const writtenByXcat = /^xcat(-ws|-ui)?\.conf$/;
/** SUSE generates these from /etc/sysconfig/apache2 at each start. */
const generated = ['/etc/apache2/sysconfig.d'];

/** The files that Apache reads on this host, and that the site has added or edited. @throws Error. */
export async function customApacheFiles(deadline: Deadline): Promise<string[]> {
  const program = unitProgram(unitsOf('http')[0] ?? '');
  if (program === undefined || !isInstalled(program)) return [];
  const result = await run(program, ['-t', '-D', 'DUMP_INCLUDES'], { deadline, timeoutMs: 15_000 });
  // Apache lists its includes even if it then rejects a directive.
  if (result.code !== 0 && (result.timedOut || result.stdout === '')) throw new Error(failureText(result));
  requireOutput(result);
  const included = [...result.stdout.matchAll(/^ +\((?:\*|\d+)\) (\/.*)$/gm)].map(([, path = '']) => path);
  const paths = [...new Set(included)].filter(
    (path) => !writtenByXcat.test(basename(path)) && !isBelow(path, generated),
  );
  // A link, as a2enconf makes it, is judged by the file that it leads to.
  const own = await modifiedOrUnownedFiles(paths.map(resolveLinks), deadline);
  return paths.filter((path) => own.includes(resolveLinks(path)));
}
