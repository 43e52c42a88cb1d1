import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { buildModel } from '../../../../lib/cluster/configuration/model';
import { checkTemplates, formats, render } from '../../../../lib/cluster/configuration/render';
import { drbdClone } from '../../../../lib/features/drbd/resources';
import { setSelfCommand } from '../../../../lib/host/programs/self';
import { sourceTree, templates, usual } from '../sources';

setSelfCommand([process.execPath, join(sourceTree, 'build/js/xcatha.js')]);

const old = join(sourceTree, 'test/unit/cluster/templates-3e3a6b7');
const fences = [{ node: 'mn1', agent: 'fence_x', params: { password: 'Secret1' }, secrets: ['password'] }];

/** The statements of a configuration, without its comments and in any order. */
function statements(text: string) {
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#'))
    .sort();
}

test("a site's copy of the templates of release 3e3a6b7 gives the same configuration as today's", async (t) => {
  checkTemplates(old);
  for (const surroundings of [
    {},
    { fences, notOn: ['mn3'], ping: ['10.0.0.1'], storage: { id: 'fs', promoted: false } },
  ]) {
    const model = buildModel(usual, surroundings);
    for (const format of formats)
      t.same(statements(render(model, format, old)), statements(render(model, format, templates)), format);
  }
});

test('the templates of release 3e3a6b7 also produce the DRBD resources', async (t) => {
  const model = buildModel(usual, { filesystem: { device: '/dev/drbd0', type: 'ext4' }, further: [drbdClone(false)] });
  const ofDrbd = (text: string) => statements(text).filter((line) => line.includes('drbd'));
  for (const format of formats)
    t.same(ofDrbd(render(model, format, old)), ofDrbd(render(model, format, templates)), format);
});

test('if an old template cannot be completed, the error says what it lacks', async (t) => {
  const text = readFileSync(join(old, 'group.pcs'), 'utf8').replace('{{#each pings}}', '# ours {{#each pings}}');
  t.throws(() => render(buildModel(usual), 'pcs', t.testdir({ 'group.pcs': text })), {
    id: 'bad-template',
    message: /group\.pcs lacks \{\{#each network\}\}/,
  });
  const scsi = buildModel(usual, { fences: [{ node: 'all', agent: 'fence_scsi', params: {} }] });
  const withOwnMeta = readFileSync(join(old, 'group.crm'), 'utf8').replace('stonith:{{type}}', '$& meta priority=1');
  t.throws(() => render(scsi, 'crm', t.testdir({ 'group.crm': withOwnMeta })), {
    id: 'bad-template',
    message: /provides=unfencing/,
  });
});
