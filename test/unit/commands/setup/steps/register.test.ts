import { join } from 'node:path';
import { test } from 'tap';
import { outdatedNodes } from '../../../../../lib/changes/runner/membership';
import { buildModel } from '../../../../../lib/cluster/configuration/model';
import { render } from '../../../../../lib/cluster/configuration/render';
import { release } from '../../../../../lib/release';
import { cib, expected, sectionOf, templates, usual } from '../../../cluster/sources';
import { parseSituation } from '../../../crm-mon';
import { record, sampleContext } from '../samples';

test('a host is outdated if it was last set up with an older release, or with one that recorded none', async (t) => {
  const outdatedWith = (other: object, clusterNodes = ['mn1', 'mn2']) =>
    outdatedNodes({ node: 'mn1', clusterNodes, records: [record, { ...record, node: 'mn2', ...other }] });
  t.strictSame(outdatedWith({ release: undefined }), ['mn2']);
  t.strictSame(outdatedWith({ release: '0.9.0' }), ['mn2']);
  t.strictSame(outdatedWith({ release }), []);
  t.strictSame(outdatedWith({ release: '100.0.0' }), []);
  t.strictSame(outdatedWith({ release: undefined }, ['mn1', 'mn3']), [], 'a replaced node does not count');
});

test('a registered pair gets no further resource of its agents while a host is outdated', async (t) => {
  const records = [record, { ...record, node: 'mn2', release: undefined }];
  const context = sampleContext(join(t.testdir(), 'journal'), { records, clusterNodes: ['mn1', 'mn2'] });
  const planned = (addsAgents: boolean, more: object = {}) => {
    const addedAgents = addsAgents ? ['xcat-vip-10.1.0.9'] : [];
    const { registerStep } = t.mockRequire('../../../../../lib/commands/setup/steps/register', {
      '../../../../../lib/pacemaker/access': { queryCib: () => cib('') },
      '../../../../../lib/cluster/change/register': {
        planRegistration: async () => ({ changes: ['a change'], kept: [], addedAgents }),
      },
    });
    return registerStep.check({ ...context, registered: true, activeOn: 'mn1', ...more });
  };
  t.match(await planned(true), { state: 'unneeded', warnings: [/waits, because mn2 was last set up with an older/] });
  t.match(await planned(true, { former: { ip: '10.0.0.9', hostname: 'old' } }), { state: 'impossible' });
  t.match(await planned(false), { state: 'todo' }, 'other changes, such as repairs, do not wait');
  t.match(await planned(true, { activeOn: undefined }), { state: 'todo' }, 'nor does a pair that is stopped');
  const knowing = records.map((one) => ({ ...one, extraVips: [{ ip: '10.1.0.9' }] }));
  t.match(await planned(true, { records: knowing }), { state: 'todo' }, 'nor an address that was deleted');
});

test('the first start is reported as missing only if the status of the cluster says so', async (t) => {
  const lib = '../../../../../lib';
  const warningsWith = async (readClusterStatus: () => Promise<object>) => {
    const replacing = (module: string, members: object) => ({
      [`${lib}/${module}`]: { ...require(`${lib}/${module}`), ...members },
    });
    const { firstStartStep } = t.mockRequire(`${lib}/commands/setup/steps/register`, {
      ...replacing('cluster/state/status', { readClusterStatus }),
      ...replacing('ocf/deadline', { waitUntil: async () => true }),
      ...replacing('commands/setup/steps/merge-writes', { mergeLocalWrites: async () => {} }),
    });
    const warnings: string[] = [];
    await firstStartStep.run({ stop: new AbortController().signal, warn: (text: string) => warnings.push(text) });
    return warnings;
  };
  t.strictSame(await warningsWith(async () => ({ activeNode: 'mn1' })), []);
  t.strictSame(await warningsWith(async () => ({})), [
    'the management node does not run yet: xcatha-setup status says why',
  ]);
  t.strictSame(await warningsWith(() => Promise.reject(new Error('crm_mon timed out'))), [
    'cannot tell whether the management node runs: crm_mon timed out',
  ]);
});

test('a removal is refused while a node awaits fencing, unless the group is stopped already', async (t) => {
  const lib = '../../../../../lib';
  const registered = await cib(sectionOf(render(buildModel(usual), 'cib', templates), 'resources'));
  // In this recording the group runs on mn1, and mn2 is unclean.
  const recorded = { ...(await parseSituation(expected('crm_mon-started.xml'))), fencingEnabled: true };
  const planWith = (changes: object) => {
    const replacing = (module: string, members: object) => ({
      [`${lib}/${module}`]: { ...require(`${lib}/${module}`), ...members },
    });
    const { removeGroupStep } = t.mockRequire(`${lib}/commands/setup/steps/register`, {
      ...replacing('cluster/state/status', { readClusterStatus: async () => ({ ...recorded, ...changes }) }),
      ...replacing('pacemaker/access', { queryCib: async () => registered }),
    });
    return removeGroupStep.check({ node: 'mn1' });
  };
  t.match(await planWith({}), {
    state: 'impossible',
    problems: [{ evidence: /mn2 has failed and is not yet fenced/ }],
  });
  t.match(await planWith({ fencingEnabled: false }), { state: 'todo' });
  t.match(await planWith({ resources: recorded.resources.map((one) => ({ ...one, nodes: [] })) }), { state: 'todo' });
});
