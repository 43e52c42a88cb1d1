import { type Test, test } from 'tap';

// test/cluster/scenarios/after-maintenance.ts has the cases that a live pair can be brought into.

const lostMonitor = (id: string) => `<lrm_rsc_op operation_key="${id}_monitor_5000" rc-code="190"/>`;
const orderCopy = '<rsc_order id="xcatha-refresh-own"/>';

/** Runs the timer on mn1, and returns the commands that change something. `found` is what its queries of the CIB return. */
async function changes(
  t: Test,
  {
    found = lostMonitor('xcat-db'),
    activeNode = 'mn1',
    isControllerUp = true,
    isIdle = true,
    beginsMaintenance = false,
    drbdReason = '',
    setupPid = undefined,
  },
) {
  const ids = ['xcat-db', 'xcat-services', 'xcat-network'];
  const resources = ids.map((id) => ({ id, managed: true, nodes: [activeNode] }));
  const state = { mayAct: true, maintenanceMode: false, resources };
  const commands: string[] = [];
  const { resumeMonitors } = t.mockRequire('../../../../lib/commands/daemons/resume-monitors.js', {
    '../../../../lib/cluster/change/order-copies.js': {
      orderCopyPrefix: 'xcatha-refresh-',
      addOrderCopies: async () => commands.push('add the copies'),
      removeOrderCopies: async () => commands.push('remove the copies'),
    },
    '../../../../lib/cluster/state/group.js': { retryableIds: () => ids },
    '../../../../lib/host/lock.js': { lockHolder: () => setupPid },
    '../../../../lib/pacemaker/crm-mon.js': { clusterState: async () => state },
    '../../../../lib/resources/shared-data/suspension.js': { whyDrbdBlocksWrites: async () => drbdReason || undefined },
    '../../../../lib/pacemaker/access.js': {
      thisNodeIfUp: async () => (isControllerUp ? 'mn1' : undefined),
      queryCib: async () => ({}),
      runTool: async () => ({ code: 0, stdout: found }),
      runToolOk: async (program, args) => commands.push([program, ...args].join(' ')),
      async waitForIdleCluster() {
        state.maintenanceMode = beginsMaintenance;
        return isIdle;
      },
    },
  });
  await resumeMonitors(() => undefined);
  return commands;
}

test('a member that has lost a monitor is refreshed on this node only, after the orders have been copied', async (t) => {
  t.strictSame(await changes(t, {}), [
    'add the copies',
    'crm_resource --refresh --force --resource xcat-db --node mn1',
  ]);
});

test('nothing is refreshed while Pacemaker is still starting on this node', async (t) => {
  t.strictSame(await changes(t, { isControllerUp: false }), []);
});

test('a resource outside the group needs no copies', async (t) => {
  t.strictSame(await changes(t, { found: lostMonitor('xcat-network') }), [
    'crm_resource --refresh --force --resource xcat-network --node mn1',
  ]);
});

test('a later run removes the copies, but only on the active node and once the probe has answered', async (t) => {
  t.strictSame(await changes(t, { found: orderCopy }), ['remove the copies']);
  t.strictSame(await changes(t, { found: orderCopy, activeNode: 'mn2' }), []);
  t.strictSame(await changes(t, { found: orderCopy, isIdle: false }), []);
  t.strictSame(await changes(t, { found: orderCopy, setupPid: 4711 }), [], 'a running set-up may need them');
});

for (const [when, situation] of Object.entries({
  'the cluster is busy': { isIdle: false },
  'maintenance begins meanwhile': { beginsMaintenance: true },
  'DRBD blocks writes': { drbdReason: 'DRBD r0 blocks writes' },
})) {
  test(`nothing is refreshed if ${when}`, async (t) => {
    t.strictSame(await changes(t, situation), []);
  });
}
