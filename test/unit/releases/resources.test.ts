import { test } from 'tap';
import { mergeModel } from '../../../lib/cluster/change/reconcile';
import { buildModel } from '../../../lib/cluster/configuration/model';
import { render } from '../../../lib/cluster/configuration/render';
import { agentDefinitions } from '../../../lib/cluster/configuration/resources';
import { registeredParameters } from '../../../lib/cluster/state/group';
import { configuredSettings } from '../../../lib/inspection/facts/settings';
import { parameterProblems } from '../../../lib/ocf/parameters';
import { type Cib, nvpairValues, parseCib, primitives } from '../../../lib/pacemaker/cib';
import { cibText, sectionOf, templates } from '../cluster/sources';
import { recordOf, releases } from './recorded';

const requested = {
  directory: '/shared',
  ip: '10.0.0.100',
  nic: 'eth0',
  hostname: 'xcatmn',
  attach: 'symlink',
} as const;
const samples = {
  'resources.xml': () => buildModel(requested),
  'resources-full.xml': () =>
    buildModel(
      { ...requested, database: 'postgresql', netmask: '255.255.255.0' },
      { filesystem: { device: '/dev/sdb', type: 'xfs', options: 'noatime' }, prefer: 'mn1', ping: ['10.0.0.254'] },
    ),
};

function cibOf(xml: string): Promise<Cib> {
  return parseCib(cibText(sectionOf(xml, 'resources'), sectionOf(xml, 'constraints'), sectionOf(xml, 'crm_config')));
}

for (const release of releases) {
  for (const [file, model] of Object.entries(samples)) {
    test(`${release}, ${file}: the agents accept its parameters, and a new set-up keeps them`, async (t) => {
      const cib = await cibOf(recordOf(release, file));
      t.match(configuredSettings(cib), { ...requested, database: file === 'resources.xml' ? 'sqlite' : 'postgresql' });
      const registered = registeredParameters(cib) ?? {};
      const ours = primitives(cib).filter(({ attributes }) => attributes.provider === 'xcat');
      t.ok(ours.length >= 4);
      for (const resource of ours) {
        const { id = '', type } = resource.attributes;
        const table = agentDefinitions.find(({ name }) => name === type)?.parameters ?? {};
        const given = nvpairValues(resource, 'instance_attributes');
        t.strictSame(parameterProblems(table, given), [], id);
        t.hasProps(table, Object.keys(given), `${id} knows them all`);
      }
      const result = mergeModel(model(), cib);
      t.equal(result.isNew, false);
      const now = registeredParameters(await cibOf(render(result.model, 'cib', templates)));
      // The set-up may add parameters.
      for (const [id, parameters] of Object.entries(registered))
        t.strictSame(now[id], { ...now[id], ...parameters }, id);
    });
  }
}
