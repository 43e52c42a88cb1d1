import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { sourceTree } from './support';

// Enterprise Linux has no crmsh, so nothing may tell an administrator only its command.

/** The commands of crmsh, and those of pcs that do the same. The latter exist in pcs 0.10.8 and 0.12.3. */
const pcsForms: Readonly<Record<string, readonly string[]>> = {
  'cluster remove': ['cluster node remove'],
  'configure alert': ['alert create'],
  'configure delete': ['constraint delete', 'alert remove'],
  'configure edit': ['cluster edit'],
  'configure property': ['property set'],
  'node maintenance': ['node maintenance'],
  'node online': ['node unstandby'],
  'node ready': ['node unmaintenance'],
  'node standby': ['node standby'],
  'ra info': ['resource describe'],
  'resource cleanup': ['resource cleanup'],
  'resource clear': ['resource clear'],
  'resource meta': ['resource meta'],
  'resource move': ['resource move'],
  'resource param': ['resource update'],
  'resource refresh': ['resource refresh'],
  'resource restart': ['resource restart'],
  'resource start': ['resource enable'],
  'resource stop': ['resource disable'],
  status: ['status'],
};

/** Leaves out `crm script`: pcs has no wizards. */
const crmCommand = /(?<![\w./-])crm (status|(?:cluster|configure|node|ra|resource) [a-z_]+)/g;

/** The crm commands of a page whose pcs form is not in the same table row or, outside tables, in the same section. */
function withoutPcsForm(page: string): string[] {
  const row = /^\|.*/gm;
  const parts = [...(page.match(row) ?? []), ...page.replace(row, '').split(/^#+ /m)];
  return parts
    .map((part) => part.replace(/\s+/g, ' '))
    .flatMap((part) =>
      [...part.matchAll(crmCommand)]
        .filter(([, command]) => !pcsForms[command]?.some((form) => part.includes(`pcs ${form}`)))
        .map(([command]) => command),
    );
}

function filesBelow(folder: string, end: string): string[] {
  return readdirSync(join(sourceTree, folder), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith(end))
    .map((name) => join(folder, name));
}

const textOf = (file: string) => readFileSync(join(sourceTree, file), 'utf8');

test('a crm command is reported unless the matching pcs command is near it', async (t) => {
  t.same(withoutPcsForm('Run `crm resource\nstop a`, or\n\n    pcs resource disable a\n'), []);
  t.same(withoutPcsForm('`crm resource stop a`, then `pcs status`'), ['crm resource stop']);
  t.same(withoutPcsForm('`crm status`\n## Next\n`pcs status`'), ['crm status']);
  t.same(withoutPcsForm('| `crm status` |\n| `pcs status` |'), ['crm status']);
  t.same(withoutPcsForm('`crm resource trace a`, `pcs resource trace a`'), ['crm resource trace']);
});

test("the administrator's pages give the pcs form of every crm command", async (t) => {
  const forDevelopers = ['docs/design.md', 'docs/lab.md'];
  const pages = ['README.md', ...filesBelow('docs', '.md')].filter((page) => !forDevelopers.includes(page));
  for (const page of pages) t.same(withoutPcsForm(textOf(page)), [], page);
});

test('no message has a crm command of its own: remedy.ts chooses the shell', async (t) => {
  const found = ['agents', 'lib', 'packaging']
    .flatMap((folder) => filesBelow(folder, '.ts'))
    .flatMap((file) => {
      const code = textOf(file).replace(/^\s*(\/\/|\/?\*).*/gm, '');
      const fixedShell = code.match(/remedy(Text|Lines)\(.*, '(crm|pcs)'\)/g) ?? [];
      return [...(code.match(crmCommand) ?? []), ...fixedShell].map((text) => `${file}: ${text}`);
    });
  t.same(found, []);
});
