import type { Test } from 'tap';
import { runScriptIn } from '../../lab/throwaway-root';
import type { Installation } from './servers';

/** Its bytes include some that MariaDB's latin1 maps to other characters than ISO 8859-1 does. The last character needs four. */
export const pkglist = '/root/größe-Á-€-𝄞.pkglist';

/** Runs xcatha's SQL against a server that is installed in a throwaway root. */
export async function assertSqlWorks(t: Test, root: string, installation: Installation): Promise<void> {
  const output = await runScriptIn(root, 'test/conformance/encodings/inside.js', JSON.stringify(installation));
  t.strictSame(JSON.parse(output), {
    rights: 'done',
    'file locations': true,
    exists: false,
    create: 'done',
    admit: 'done',
    'without access': ['10.0.0.2'],
    fill: pkglist,
    'change a cell': '10.0.0.9',
    monitor: 'done',
    'text of an error': 'readable',
    'risky settings': installation.engine === 'postgresql' ? ['fsync=off'] : [],
    'locks and mistakes': [0, 0],
    backup: 'done',
    'names of files': [pkglist],
    'restore --tables': { before: 2, after: `${pkglist} later` },
    drop: 'done',
    restore: { warnings: [], after: pkglist },
  });
}
