import { test } from 'tap';
import { Deadline } from '../../../../lib/ocf/deadline';

test('whether a resource is unmanaged is unknown if Pacemaker runs and does not answer, but not without Pacemaker', async (t) => {
  const ask = (runs: boolean, managed?: boolean) => {
    const clusterState = async () => {
      if (managed === undefined) throw new Error('crm_mon timed out');
      return { resources: [{ id: 'xcat-db', managed }] };
    };
    const { isUnmanaged } = t.mockRequire('../../../../lib/pacemaker/fencing/node-state', {
      '../../../../lib/pacemaker/crm-mon': { clusterState },
      '../../../../lib/pacemaker/installation': { pacemakerRuns: () => runs },
    });
    return isUnmanaged('xcat-db', Deadline.in(60_000));
  };
  t.equal(await ask(true, true), false);
  t.equal(await ask(true, false), true);
  t.equal(await ask(true), undefined);
  t.equal(await ask(false), false);
});
