import { type Test, test } from 'tap';
import { withLock } from '../../../../lib/host/lock';
import { locks } from '../../../../lib/host/run-state';
import { parseCib } from '../../../../lib/pacemaker/cib';

const lib = '../../../../lib';

/** Runs the timer on mn1 while `changing` has its constraints in the cluster. Returns whether they are deleted. */
async function isEnded(
  t: Test,
  changing: string,
  mn2: object = { online: true },
  cluster: object = {},
  retry = 'true',
): Promise<boolean> {
  const group = `<group id="g-xcat"><meta_attributes id="meta"><nvpair name="xcatha-retry" value="${retry}"/></meta_attributes></group>`;
  const state = {
    nodes: [{ name: 'mn2', ...mn2 }],
    mayAct: true,
    resources: [{ id: 'xcat-db', managed: true }],
    ...cluster,
  };
  const constraints = `<rsc_location id="xcatha-new-disk-node" node="${changing}"/><rsc_location id="xcatha-new-disk-stop"/>`;
  const deleted: string[] = [];
  const { watchDiskChange } = t.mockRequire(`${lib}/commands/setup/new-disk/abandoned`, {
    [`${lib}/pacemaker/access`]: {
      queryCib: () =>
        parseCib(
          `<cib><configuration><resources>${group}</resources><constraints>${constraints}</constraints></configuration><status/></cib>`,
        ),
      runTool: async () => ({ code: 0 }),
      runToolOk: async (_program, args) => deleted.push(args.at(-1)),
      thisNode: async () => 'mn1',
    },
    [`${lib}/pacemaker/crm-mon`]: { clusterState: async () => state },
  });
  await watchDiskChange(() => {});
  return deleted.length === 2;
}

test('the timer ends a change whose command is gone, or whose node has left', async (t) => {
  t.ok(await isEnded(t, 'mn1'));
  t.ok(await isEnded(t, 'mn2', { online: false }));
  t.ok(await isEnded(t, 'mn2', { online: true, unclean: true }));
});

test('it leaves a change alone that may still be running', async (t) => {
  t.notOk(await isEnded(t, 'mn2'));
  t.notOk(await withLock(locks.setup, () => isEnded(t, 'mn1')));
});

test('it deletes nothing during maintenance, or if it is turned off', async (t) => {
  t.notOk(await isEnded(t, 'mn1', {}, { maintenanceMode: true }));
  t.notOk(await isEnded(t, 'mn1', {}, { resources: [{ id: 'xcat-db', managed: false }] }));
  t.notOk(await isEnded(t, 'mn2', { online: false, maintenance: true }));
  t.notOk(await isEnded(t, 'mn1', {}, {}, 'false'));
  t.ok(await isEnded(t, 'mn1', { online: true, maintenance: true }), 'maintenance of the other node does not count');
});
