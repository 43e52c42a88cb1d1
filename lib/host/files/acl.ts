import type { Deadline } from '../../ocf/deadline';
import { failureText, isInstalled, run, runOk } from '../programs/run';
import { decodeOctalEscapes } from './paths';

/** The lines of an access control list, such as `user:1000:r--`. */
export type AclEntries = readonly string[];

const pathsPerCall = 500;

/** The ACLs of those paths that have more than their mode, with numeric ids. A host without getfacl has none. @throws Error. */
export async function readAcls(paths: readonly string[], deadline: Deadline): Promise<Map<string, AclEntries>> {
  const acls = new Map<string, AclEntries>();
  const options = ['--skip-base', '--absolute-names', '--physical', '--numeric', '--no-effective'];
  for (let first = 0; first < paths.length && isInstalled('getfacl'); first += pathsPerCall) {
    // It fails for a file that has gone meanwhile, and goes on.
    const result = await run('getfacl', [...options, '--', ...paths.slice(first, first + pathsPerCall)], { deadline });
    if (result.code === undefined) throw new Error(failureText(result));
    for (const block of result.stdout.split('\n\n')) {
      const name = /^# file: (.*)/.exec(block)?.[1];
      if (name !== undefined) acls.set(unquoted(name), block.match(/^\w.*/gm) ?? []);
    }
  }
  return acls;
}

/** getfacl doubles a backslash, and writes a line end in octal. Some versions also do that with each byte outside ASCII. */
function unquoted(name: string): string {
  const bytes = Buffer.from(name).toString('latin1').replaceAll('\\\\', '\\134');
  return Buffer.from(decodeOctalEscapes(bytes), 'latin1').toString();
}

/** Replaces the ACL of a path. Without entries, it removes the one that the path has inherited. @throws Failure as runOk. */
export async function setAcl(path: string, entries: AclEntries | undefined, deadline: Deadline): Promise<void> {
  await runOk('setfacl', ['--remove-all', '--', path], { deadline });
  if (entries) await runOk('setfacl', ['--set-file=-', '--', path], { input: `${entries.join('\n')}\n`, deadline });
}
