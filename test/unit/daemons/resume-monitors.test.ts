import { type Test, test } from 'tap';

// test/cluster/scenarios/after-maintenance.ts has the cases that a live pair can be brought into.

/** Runs the timer while xcat-db has lost a monitor, and returns the commands that change something. */
async function changes(t: Test, { isIdle = true, beginsMaintenance = false, drbdReason = '' }) {
  const state = { mayAct: true, maintenanceMode: false, resources: [{ id: 'xcat-db', managed: true, nodes: ['mn1'] }] };
  const commands: string[] = [];
  const { resumeMonitors } = t.mockRequire('../../../lib/commands/daemons/resume-monitors.js', {
    '../../../lib/cluster/state/group.js': { retryableIds: () => ['xcat-db'] },
    '../../../lib/pacemaker/crm-mon.js': { clusterState: async () => state },
    '../../../lib/resources/shared-data/suspension.js': { whyDrbdBlocksWrites: async () => drbdReason || undefined },
    '../../../lib/pacemaker/access.js': {
      thisNode: async () => 'mn1',
      queryCib: async () => ({}),
      runTool: async () => ({ stdout: '<lrm_rsc_op operation_key="xcat-db_monitor_5000" rc-code="190"/>' }),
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

test('a resource that has lost a monitor is refreshed on this node only', async (t) => {
  t.strictSame(await changes(t, {}), ['crm_resource --refresh --force --resource xcat-db --node mn1']);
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
