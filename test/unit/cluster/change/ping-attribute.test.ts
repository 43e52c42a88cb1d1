import { test } from 'tap';
import { mergeModel } from '../../../../lib/cluster/change/reconcile';
import { buildModel } from '../../../../lib/cluster/configuration/model';
import { cib, usual } from '../sources';

const ping = (
  id: string,
  more = '',
) => `<clone id="${id}-clone"><primitive id="${id}" class="ocf" provider="pacemaker" type="ping">
  <instance_attributes id="${id}-params"><nvpair id="${id}-multiplier" name="multiplier" value="1000"/>${more}</instance_attributes>
</primitive></clone>`;
const ourRule =
  '<rsc_location id="g-xcat-with-network" rsc="g-xcat"><rule id="r" score-attribute="pingd"/></rsc_location>';
const siteRule = `<rsc_location id="own" rsc="fs"><rule id="own-rule" score="-INFINITY">
  <expression id="own-expression" attribute="pingd" operation="lt" value="1000"/></rule></rsc_location>`;

async function written(resources: string, constraints: string) {
  const { connectivity } = mergeModel(
    buildModel(usual, { ping: ['10.0.0.1'] }),
    await cib(resources, constraints),
  ).model;
  const value = (wanted: string) => connectivity?.resource.params.settings.find(({ name }) => name === wanted)?.value;
  return [value('name') ?? 'pingd', connectivity?.constraints[0]['score-attribute'], value('multiplier')];
}

test('a cluster that has rules on pingd keeps that attribute, and its scale', async (t) => {
  t.same(await written(ping('xcat-ping'), ourRule + siteRule), ['pingd', 'pingd', '1000']);
  const renamed = ping('xcat-ping', '<nvpair id="n" name="name" value="xcat-ping"/>');
  t.same(await written(renamed, siteRule), ['pingd', 'pingd', '1000'], 'a renamed attribute is changed back to pingd');
});

test('the attribute is named xcat-ping if no rule of the site depends on it', async (t) => {
  const usualValues = ['xcat-ping', 'xcat-ping', '10000'];
  t.same(await written(ping('xcat-ping'), ourRule), usualValues);
  t.same(await written(ping('own-ping'), siteRule), usualValues, "the rule is about the site's own resource");
});
