import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { buildModel } from '../../../../lib/cluster/configuration/model';
import { fillTemplate, render, templateDirectory } from '../../../../lib/cluster/configuration/render';
import { setSelfCommand } from '../../../../lib/host/programs/self';
import { usual } from '../sources';

const fill = (text: string, scope: Parameters<typeof fillTemplate>[1]) =>
  fillTemplate(text, scope, (value) => `<${value}>`, 'a.crm');

test('template values are quoted, and inner variables shadow outer ones', async (t) => {
  t.equal(
    fill('{{a}} {{#each list}}[{{a}}{{b}}]{{/each}}', { a: '1', b: '2', list: [{ a: '3' }, {}] }),
    '<1> [<3><2>][<1><2>]',
  );
});

test('a tag alone on its line leaves no line behind', async (t) => {
  const text = 'a\n  {{#if yes}}\nb\n{{/if}}\n{{#if no}}\nc\n{{/if}}\n{{! two\n lines }}\nd {{! note }}e\n';
  t.equal(fill(text, { yes: [{}], no: [] }), 'a\nb\nd e\n');
});

test('a comment at the start of a line does not hide the rest of the line', async (t) => {
  t.equal(fill('{{! note }} {{a}} {{#if a}}x{{/if}}\n', { a: '1' }), ' <1> x\n');
});

test('braces and backslashes next to a tag are literal text, as a shell script needs them', async (t) => {
  // Handlebars rejects the first two, and silently changes the others.
  t.equal(fill('{x:-{{a}}}', { a: '1' }), '{x:-<1>}');
  t.equal(fill("awk '{{print $1} }'", {}), "awk '{{print $1} }'");
  t.equal(fill('{{{a}}} \\{{a}}', { a: '1' }), '{<1>} \\<1>');
  t.equal(fill('{{!-- one }}\nkept\n{{!-- two --}}\n', {}), 'kept\n');
});

test('template errors are reported with file and line', async (t) => {
  const mistake = (text: string) => {
    try {
      return fill(text, { a: '1', list: [] });
    } catch (error) {
      return (error as Error).message;
    }
  };
  t.equal(mistake('x\n{{b}}'), 'a.crm line 2: {{b}} is not a known variable here');
  t.equal(mistake('{{list}}'), 'a.crm line 1: {{list}} is not a text value');
  t.equal(mistake('{{#each a}}{{/each}}'), 'a.crm line 1: {{#each a}}: a is not a list');
  t.equal(mistake('\n\n{{#if a}}'), 'a.crm line 3: {{#if}} is never closed');
  t.equal(mistake('{{#if a}}{{/each}}'), 'a.crm line 1: {{/each}} has no matching opening tag');
  t.equal(mistake('{{a b}}'), 'a.crm line 1: {{a b}} is not a valid tag');
  t.equal(mistake('{{constructor}}'), 'a.crm line 1: {{constructor}} is not a known variable here');
});

test('a missing template file or an unknown variable gives bad-template', async (t) => {
  const directory = t.testdir({ 'group.pcs': 'ok {{group}}\n{{vip}}\n' });
  t.throws(() => render(buildModel(usual), 'crm', directory), {
    id: 'bad-template',
    code: 2,
    message: `cannot read the template ${directory}/group.crm: there is no such file`,
  });
  t.throws(() => render(buildModel(usual), 'pcs', directory), {
    id: 'bad-template',
    code: 2,
    message: `${directory}/group.pcs line 2: {{vip}} is not a known variable here`,
  });
});

test('templates are found relative to the executable, not the working directory', async (t) => {
  const root = t.testdir({ usr: { lib: { xcatha: { xcatha: '' } }, share: {} }, here: { 'crm-templates': {} } });
  setSelfCommand([join(root, 'usr/lib/xcatha/xcatha')]);
  const cwd = process.cwd();
  process.chdir(join(root, 'here'));
  t.teardown(() => process.chdir(cwd));
  t.throws(() => templateDirectory(), { id: 'no-templates', code: 5 });
  mkdirSync(join(root, 'usr/share/xcatha/crm-templates'), { recursive: true });
  t.equal(templateDirectory(), join(root, 'usr/share/xcatha/crm-templates'));
  writeFileSync(join(root, 'usr/share/xcatha/crm-templates/group.crm'), '{{group}}');
  t.equal(render(buildModel(usual), 'crm', join(root, 'usr/share/xcatha/crm-templates')), 'g-xcat');
});
