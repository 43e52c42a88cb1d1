import { test } from 'tap';
import { mergeModel } from '../../../lib/cluster/change/reconcile';
import { buildModel } from '../../../lib/cluster/configuration/model';
import { cib, sectionOf, usual } from '../cluster/sources';
import { recordOf } from './recorded';

async function reconciled(interval: string) {
  const xml = recordOf('0.3.0', 'resources.xml').replaceAll('interval="20s"', `interval="${interval}"`);
  const { model, changes } = mergeModel(buildModel(usual), await cib(sectionOf(xml, 'resources')));
  return {
    monitor: model.resources.at(-1)?.operations.find(({ name }) => name === 'monitor'),
    changes: changes.filter((change) => change.includes('interval')),
  };
}

test('the set-up shortens the monitor interval of an earlier release, and keeps the id', async (t) => {
  const { monitor, changes } = await reconciled('20s');
  t.has(monitor, { id: 'xcat-services-monitor-20s', interval: '5s' });
  t.same(changes, [
    'change xcat-services monitor (depth 0) interval from 20s to 5s',
    'change xcat-network monitor (depth 0) interval from 20s to 5s',
  ]);
});

test('any other interval is kept', async (t) => {
  for (const interval of ['5s', '45s', '20']) {
    const { monitor, changes } = await reconciled(interval);
    t.same([monitor?.interval, changes], [interval, []]);
  }
});
