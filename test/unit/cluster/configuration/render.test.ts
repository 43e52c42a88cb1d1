import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { buildModel } from '../../../../lib/cluster/configuration/model';
import { checkTemplates, formats, render } from '../../../../lib/cluster/configuration/render';
import { expected, fullModel, templates, usual } from '../sources';

const extension = { crm: 'crm', pcs: 'pcs', cib: 'xml' };

for (const format of formats) {
  test(`${format}: the minimal configuration renders as expected`, async (t) => {
    t.equal(render(buildModel(usual), format, templates), expected(`usual.${extension[format]}`));
  });

  test(`${format}: a configuration with every option, promoted storage and no fencing renders as expected`, async (t) => {
    t.equal(render(fullModel(), format, templates), expected(`full.${extension[format]}`));
  });

  test(`${format}: the group is ordered after and colocated with a Filesystem resource`, async (t) => {
    const text = render(buildModel(usual, { storage: { id: 'fs', promoted: false } }), format, templates);
    t.equal(text.includes('romote'), false, 'nothing is promoted');
    t.match(
      text,
      {
        crm: /^order g-xcat-after-storage Mandatory: fs:start g-xcat:start$/m,
        pcs: /order start fs then start g-xcat kind=Mandatory id=g-xcat-after-storage$/m,
        cib: /first="fs" first-action="start" then="g-xcat"/,
      }[format],
    );
    t.match(
      text,
      {
        crm: /^colocation g-xcat-with-storage inf: g-xcat fs$/m,
        pcs: /colocation add g-xcat with fs INFINITY id=g-xcat-with-storage$/m,
        cib: /score="INFINITY" rsc="g-xcat" with-rsc="fs"\/>/,
      }[format],
    );
  });

  test(`${format}: the administrator's and the cluster's own settings are never written`, async (t) => {
    const usualText = render(buildModel(usual, { storage: { id: 'fs', promoted: false } }), format, templates);
    for (const name of ['target-role', 'is-managed', 'maintenance', 'no-quorum-policy', 'stonith-enabled']) {
      t.notOk(usualText.includes(name), name);
    }
  });
}

test('checkTemplates reports a missing or invalid template of any format', async (t) => {
  checkTemplates(templates);
  t.throws(() => checkTemplates('/nonexistent'), { id: 'bad-template', code: 2 });
  const own = t.testdir();
  cpSync(templates, own, { recursive: true });
  writeFileSync(join(own, 'group.pcs'), '{{#each locations}}{{nodes}}{{/each}}\n');
  t.throws(() => checkTemplates(own), {
    id: 'bad-template',
    message: /group\.pcs line 1: \{\{nodes\}\} is not a known variable/,
  });
  rmSync(join(own, 'group.pcs'));
  t.throws(() => checkTemplates(own), { id: 'bad-template', message: /group\.pcs: there is no such file$/ });
});

test('a template that lacks a needed block is refused with the name of the block', async (t) => {
  const fences = [{ node: 'mn1', agent: 'fence_x', params: { password: 'Secret1' }, secrets: ['password'] }];
  const model = buildModel(usual, { fences, filesystem: { device: '/dev/sdb', type: 'xfs' } });
  for (const format of formats) {
    const name = `group.${extension[format]}`;
    const text = readFileSync(join(templates, name), 'utf8');
    for (const list of ['network', 'disks', 'levels', ...(format === 'pcs' ? ['secrets'] : [])]) {
      const own = t.testdir({ [name]: text.replaceAll(` ${list}}}`, ' units}}') });
      const message = `${name} lacks {{#each ${list}}}`;
      t.throws(() => render(model, format, own), { id: 'bad-template', code: 2, message }, message);
    }
  }
});
