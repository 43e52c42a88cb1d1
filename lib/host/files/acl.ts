import type { Deadline } from '../../ocf/deadline';
import { failureText, isInstalled, run, runOk, silenceFailure } from '../programs/run';
import { decodeOctalEscapes } from './paths';

/** The lines of an access control list, such as `user:1000:r--`. */
export type AclEntries = readonly string[];

const pathsPerCall = 500;
/** Those of the owner, the group and all others. */
const entriesOfMode = 3;

/** The ACLs of those paths that have more than their mode, with numeric ids. A host without getfacl has none. @throws Error. */
export async function readAcls(paths: readonly string[], deadline: Deadline): Promise<Map<string, AclEntries>> {
  const acls = new Map<string, AclEntries>();
  const options = ['--absolute-names', '--physical', '--numeric', '--no-effective'];
  for (let first = 0; first < paths.length && isInstalled('getfacl'); first += pathsPerCall) {
    // It fails for a file that has gone meanwhile, and goes on. It skips links, so only /dev/null is sure to be listed.
    const operands = ['/dev/null', ...paths.slice(first, first + pathsPerCall)];
    const result = await run('getfacl', [...options, '--', ...operands], { deadline });
    if (result.code === undefined) throw new Error(failureText(result));
    if (result.stdout === '') throw silenceFailure(result);
    for (const block of result.stdout.split('\n\n').slice(1)) {
      const name = /^# file: (.*)/.exec(block)?.[1];
      const entries = block.match(/^\w.*/gm) ?? [];
      if (name !== undefined && entries.length > entriesOfMode) acls.set(unquoted(name), entries);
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
