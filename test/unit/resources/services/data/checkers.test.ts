import tap from 'tap';
import { parseCheckerResult } from '../../../../../lib/resources/services/data/checkers';

const verdict = (code: number | undefined, stderr: string, stdout = '') =>
  parseCheckerResult({ command: 'check', code, stdout, stderr, timedOut: false, missing: false }, '/etc/main');

tap.test("a rejection has the file and line of each checker's first error", async (t) => {
  const isc = '/etc/b line 3: semicolon expected.\nfoo;\n ^\n/etc/main line 1: /etc/b: bad parse.';
  t.match(verdict(1, isc), { file: '/etc/b', line: 3, cause: /semicolon expected/ });
  const named = "/etc/main:1: option 'dialup' is deprecated\nmore.conf:2: missing ';' before 'zone'";
  t.same(verdict(1, '', named), { file: 'more.conf', line: 2, cause: "more.conf:2: missing ';' before 'zone'" });
  t.match(verdict(1, 'Syntax check failed with: /etc/b:2.1: Invalid character: n'), { file: '/etc/b', line: 2 });
  t.match(verdict(1, 'Error encountered: no eth7 for 10.0.0.0/24 (/etc/b:4:48)'), { file: '/etc/b', line: 4 });
  t.match(verdict(1, "Can't open /etc/b: No such file or directory"), { file: '/etc/main', line: undefined });
});

tap.test('a configuration check that did not finish or could not read the file gives no result', async (t) => {
  t.equal(verdict(0, ''), 'accepted');
  t.equal(verdict(undefined, ''), 'unknown');
  t.equal(verdict(1, 'Syntax check failed with: Unable to open file /etc/main'), 'unknown');
});
