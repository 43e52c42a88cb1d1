import { test } from 'tap';
import { parseShellVariables } from '../../../../lib/host/files/shell-variables';
import { savedTexts } from '../../saved-forms';

test('a value is read as the shell or systemd reads it', async (t) => {
  const cases: readonly (readonly [string, string | undefined])[] = [
    ['A=/dev/a;/dev/b', '/dev/a;/dev/b'],
    ['A="x y" # "comment"', 'x y'],
    ["  export A='x # \\y'", 'x # \\y'],
    ["A=x   # it's a comment", 'x'],
    ['A=x#y', 'x#y'],
    ['A = x y ', 'x y'],
    ['A="x\\"y\\$z\\n"', 'x"y$z\\n'],
    ['A=x\\ y"z"', 'x yz'],
    ['A="x;\\\ny"', 'x;y'],
    ['B="x\nA=y"', undefined],
    ['A=x\nA=y', 'y'],
    ['A=x\nA=', ''],
    ['A= # none', ''],
    ['# A=x\n#A=y\nBA=z\na=z', undefined],
  ];
  for (const [text, value] of cases) t.equal(parseShellVariables(`${text}\n`).get('A'), value, JSON.stringify(text));
});

test('line ends and a BOM make no difference', async (t) => {
  for (const [form, text] of savedTexts('ID=rocky\n# comment\nVERSION_ID="9.5"\n')) {
    t.strictSame(Object.fromEntries(parseShellVariables(text)), { ID: 'rocky', VERSION_ID: '9.5' }, form);
  }
});
