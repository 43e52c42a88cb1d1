import { test } from 'tap';
import { render } from '../../../../lib/cluster/configuration/render';
import { parseCib } from '../../../../lib/pacemaker/cib';
import { templates } from '../sources';
import { arbiterParams, bothNodes, cluster, device, ipmi, ownDevices, ownLevels, registration } from './clusters';

const ban = (node: string) =>
  `<rsc_location id="fence-${node}-not-on-${node}" rsc="fence-${node}" node="${node}" score="-INFINITY"/>`;
const arbiter = device('fence-xcatha', 'fence_xcatha', arbiterParams);

test('new devices and the arbiter are registered with a failure-timeout', async (t) => {
  const xml = render(registration(await cluster([]), bothNodes).model, 'cib', templates);
  for (const id of ['fence-mn1', 'fence-mn2', 'fence-xcatha'])
    t.match(xml, `id="${id}-meta_attributes-failure-timeout" name="failure-timeout" value="5min"`);
});

test("the devices of an earlier release get a failure-timeout, and the site's own do not", async (t) => {
  const { changes } = registration(await cluster([arbiter, ...ownDevices], ownLevels, {}, ban('mn1')));
  t.strictSame(
    changes.map((line) => line.split(',')[0]),
    ['set fence-xcatha failure-timeout=5min', 'set fence-mn1 failure-timeout=5min'],
  );
});

test("an administrator's failure-timeout is kept, on a device or in rsc_defaults", async (t) => {
  const meta = { 'failure-timeout': '0' };
  const devices = [
    device('fence-xcatha', 'fence_xcatha', arbiterParams, meta),
    ...['mn1', 'mn2'].map((node) => ipmi(`fence-${node}`, node, {}, meta)),
  ];
  const { changes, model } = registration(await cluster(devices, ownLevels, {}, ban('mn1')), bothNodes);
  t.strictSame(changes, []);
  t.notMatch(render(model, 'cib', templates), '5min');

  const { text } = await cluster([arbiter, ...ownDevices], ownLevels, {}, ban('mn1'));
  const defaults =
    '<rsc_defaults><meta_attributes><nvpair name="failure-timeout" value="1d"/></meta_attributes></rsc_defaults>';
  t.strictSame(registration(await parseCib(text.replace('</configuration>', `${defaults}$&`))).changes, []);
});
