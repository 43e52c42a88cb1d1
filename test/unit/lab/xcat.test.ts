import { test } from 'tap';
import type { ExecResult } from '../../lab/exec';
import type { LabNode } from '../../lab/node';
import { installXcat } from '../../lab/xcat';

/** A fake node on which `tabdump site` returns `answer` and the installation's other commands succeed. */
function nodeWhoseXcatSays(answer: Partial<ExecResult>): LabNode {
  const done: ExecResult = { code: 0, stdout: '', stderr: '', timedOut: false };
  return {
    name: 'mn1',
    exec: async ([command, , path]: readonly string[]) => {
      if (command === 'tabdump') return { ...done, ...answer };
      return path === '/etc/xcat/site.sqlite' ? { ...done, code: 1 } : done;
    },
    run: async () => '',
    readFile: async () => '',
    writeFile: async () => undefined,
  } as unknown as LabNode;
}

test('an xCAT that answers is ready', async (t) => {
  await t.resolves(
    installXcat(nodeWhoseXcatSays({ stdout: '#key,value,comments,disable\n"master","10.88.0.100",,\n' }), 'own'),
  );
});

test('the installation fails if xCAT does not answer after its configuration', async (t) => {
  const silent = { message: /^mn1: xCAT does not answer .* ended with 141 and said nothing$/ };
  await t.rejects(installXcat(nodeWhoseXcatSays({ code: 141 }), 'own'), silent);
  const denied = { code: 1, stderr: 'Error: Permission denied for request\n' };
  await t.rejects(installXcat(nodeWhoseXcatSays(denied), 'own'), {
    message: /ended with 1 and said Error: Permission denied/,
  });
});
