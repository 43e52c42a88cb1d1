import { type Test, test } from 'tap';
import { cib } from '../../cluster/sources';

const lib = '../../../../lib';
const id = 'xcat-vip-10.1.0.100';
const registered = async () => cib(`<primitive id="${id}" class="ocf" provider="xcat" type="xcat-vip"/>`);
const unregistered = async () => cib('');
const down = () => Promise.reject(new Error('the cluster does not answer'));

/** The actions that a rollback runs on a started address, given the live and the saved CIB. */
async function undoWith(t: Test, queryCib: () => Promise<unknown>, readOnDiskCib: () => Promise<unknown>) {
  const replacing = (module: string, members: object) => ({
    [`${lib}/${module}`]: { ...require(`${lib}/${module}`), ...members },
  });
  const actions: string[] = [];
  const { extraVipsStep } = t.mockRequire(`${lib}/features/extra-vips/steps`, {
    ...replacing('pacemaker/access', { queryCib, readOnDiskCib }),
    ...replacing('cluster/change/agent-run', { runAgent: async (_agent, action) => actions.push(action) }),
    ...replacing('host/network/addresses', { nicAddresses: async () => [] }),
    ...replacing('resources/vip/state', { vipState: { recall: () => ({}) } }),
  });
  await extraVipsStep.undo({ memo: { node: 'mn1', ids: [id], before: [] } });
  return actions;
}

test('a rollback leaves an address to the cluster, even before the CIB is saved', async (t) => {
  t.strictSame(await undoWith(t, registered, unregistered), []);
  t.strictSame(await undoWith(t, down, registered), []);
});

test('a rollback stops an address that is not registered, even while the cluster is down', async (t) => {
  t.strictSame(await undoWith(t, unregistered, unregistered), ['stop']);
  t.strictSame(await undoWith(t, down, unregistered), ['stop']);
});
