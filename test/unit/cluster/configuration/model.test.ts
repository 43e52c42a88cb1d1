import { test } from 'tap';
import { buildModel, type ClusterModel } from '../../../../lib/cluster/configuration/model';
import { render } from '../../../../lib/cluster/configuration/render';
import { optionProblems, resourceDefinitions } from '../../../../lib/cluster/configuration/resources';
import { fullModel, templates, usual } from '../sources';

/** The resources of a model that use xcatha's agents. */
function resourcesOf({ resources, network }: ClusterModel) {
  return [...resources, network.resource];
}

test('the registered operations are those that the agents advertise', async (t) => {
  const model = buildModel(usual);
  t.same(
    model.resources.map((member) => member.id),
    ['xcat-vip', 'xcat-shareddata', 'xcat-db', 'xcat-services'],
  );
  const members = resourcesOf(model);
  for (const definition of resourceDefinitions) {
    const operations = members.find((member) => member.id === definition.name)?.operations ?? [];
    const advertised = definition.actions.filter(({ name }) => ['start', 'stop', 'monitor'].includes(name));
    t.equal(operations.length, advertised.length, definition.name);
    for (const { name, timeout, interval = 0, depth } of advertised) {
      const operation = operations.find((one) => one.name === name && one.interval === `${interval}s`);
      t.equal(operation?.timeout, `${timeout}s`, `${definition.name} ${name} ${interval}s`);
      t.equal(operation?.id, `${definition.name}-${name}-${interval}s`);
      t.same(
        operation?.attributes.settings.map((setting) => setting.value),
        depth ? [String(depth)] : [],
      );
    }
  }
});

test('monitors of one member have different intervals: Pacemaker tells operations apart by name and interval', async (t) => {
  for (const member of resourcesOf(buildModel(usual))) {
    const keys = member.operations.map(({ name, interval }) => `${name} ${interval}`);
    t.equal(new Set(keys).size, keys.length, member.id);
  }
});

test('all ids in the CIB XML are unique', async (t) => {
  const ids = [...render(fullModel(), 'cib', templates).matchAll(/ id="([^"]*)"/g)].map((match) => match[1]);
  t.ok(ids.length > 40);
  t.same(ids, [...new Set(ids)]);
});

test('every resource is registered with stall_timeout', async (t) => {
  for (const { id, params } of resourcesOf(buildModel(usual)))
    t.equal(params.settings.find(({ name }) => name === 'stall_timeout')?.value, '120s', id);
});

test('other parameters are written only if they were given and differ from their default', async (t) => {
  const settings = (options: object) =>
    resourcesOf(buildModel({ ...usual, ...options })).flatMap((member) =>
      member.params.settings.flatMap(({ name, value }) =>
        name === 'stall_timeout' ? [] : `${member.id} ${name}=${value}`,
      ),
    );
  const [vip, data, ...told] = [
    'xcat-vip ip=10.0.0.100',
    'xcat-shareddata directory=/shared',
    'xcat-services except=network',
    'xcat-network except=xcatd,consoles',
  ];
  t.same(settings({}), [vip, data, ...told]);
  t.same(settings({ database: 'sqlite', attach: 'symlink', nic: undefined }), [vip, data, ...told]);
  t.same(settings({ attach: 'bind' }), [vip, 'xcat-shareddata attach=bind', data, ...told]);
});

test('cluster properties are set only on request', async (t) => {
  const names = (surroundings = {}) => buildModel(usual, surroundings).properties.settings.map(({ name }) => name);
  t.same(names(), []);
  t.same(names({ noFencing: true }), ['stonith-enabled']);
  t.same(names({ tuneCluster: true }), ['load-threshold', 'transition-delay', 'stonith-max-attempts']);
});

test('options are validated by the rules of the agent parameters', async (t) => {
  t.same(optionProblems(usual), []);
  const problemOf = (texts: object) =>
    optionProblems({ ...usual, ...texts }).map(({ option, problem }) => `${option}: ${problem}`);
  t.same(problemOf({ ip: undefined }), ['ip: is required']);
  t.same(problemOf({ nic: ' ' }), ['nic: must not be empty']);
  t.match(problemOf({ ip: '10.0.0.256' }), [/^ip: must be an IPv4 or IPv6 address/]);
  t.match(problemOf({ database: 'oracle' }), [/^database: must be one of sqlite/]);
  t.match(problemOf({ directory: 'shared', netmask: '33' }), [
    /^netmask: must be a prefix/,
    /^directory: must be an absolute path/,
  ]);
});

test("each fencing level starts with an arbiter, and a device for all nodes comes after a node's own device", async (t) => {
  const fence = (node: string, agent = 'fence_x') => ({ node, agent, params: {} });
  const levels = (...nodes: string[]) =>
    buildModel(usual, { fences: nodes.map((node) => fence(node)) }).arbiter?.levels.map(
      ({ by, target, index, devices }) => `${by}=${target} ${index}: ${devices}`,
    );
  t.same(levels(), undefined);
  t.same(levels('mn1', 'mn2'), ['target=mn1 1: fence-xcatha,fence-mn1', 'target=mn2 1: fence-xcatha,fence-mn2']);
  t.same(levels('mn1', 'all'), [
    'target=mn1 1: fence-xcatha,fence-mn1',
    'target=mn1 2: fence-xcatha-2,fence-all',
    'target-pattern=. 1: fence-xcatha,fence-all',
  ]);
  const [sbd] = buildModel(usual, { fences: [fence('all', 'fence_sbd')] }).fences;
  t.match(sbd?.device.params.settings, [{ name: 'pcmk_off_action', value: 'reboot' }]);
});

test('the stickiness of the --device file system is positive, and below the score of --prefer', async (t) => {
  const { filesystem, preference } = buildModel(usual, {
    filesystem: { device: '/dev/sdb', type: 'xfs' },
    prefer: 'mn2',
  });
  const stickiness = Number(filesystem?.meta.settings.find(({ name }) => name === 'resource-stickiness')?.value);
  t.ok(stickiness > 0 && stickiness < Number(preference?.score), `${stickiness}`);
});
