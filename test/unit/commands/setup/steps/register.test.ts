import { join } from 'node:path';
import { test } from 'tap';
import { nodesWithoutDiskResource, outdatedNodes } from '../../../../../lib/changes/runner/membership';
import { buildModel } from '../../../../../lib/cluster/configuration/model';
import { render } from '../../../../../lib/cluster/configuration/render';
import { registerStep } from '../../../../../lib/commands/setup/steps/register';
import { cib, expected, sectionOf, templates, usual } from '../../../cluster/sources';
import { parseSituation } from '../../../crm-mon';
import { record, sampleContext } from '../samples';

test('nothing is registered that a node with release 3e3a6b7 cannot run', async (t) => {
  const old = { ...record, node: 'mn2' };
  const context = sampleContext(join(t.testdir(), 'journal'), { records: [record, old], clusterNodes: ['mn1', 'mn2'] });
  t.match(await registerStep.check(context), {
    state: 'unneeded',
    why: /^registration waits for: mn2, last set up with an older/,
  });
  t.same(
    outdatedNodes({ ...context, records: [record, { ...old, accounts: context.accounts }] }),
    [],
    'a later release can',
  );
  t.same(outdatedNodes({ ...context, addsLaterResources: false }), [], 'other changes, such as repairs, do not wait');
});

test('xcat-disk waits for each other node that may run the group and was set up by an earlier release', async (t) => {
  const old = { ...record, node: 'mn2' };
  const context = sampleContext(join(t.testdir(), 'journal'), { records: [record, old], clusterNodes: ['mn1', 'mn2'] });
  const waitsFor = (change: object) => nodesWithoutDiskResource({ ...context, ...change });
  t.strictSame(waitsFor({}), ['mn2']);
  t.strictSame(waitsFor({ records: [record, { ...old, knowsDiskResource: true }] }), []);
  t.strictSame(waitsFor({ records: [record] }), [], 'a node that is not set up is banned');
  t.strictSame(waitsFor({ clusterNodes: ['mn1', 'mn3'] }), [], 'a replaced node does not count');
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
