import { test } from 'tap';
import * as deadlines from '../../../../lib/ocf/deadline';
import { fakeClock } from '../../fake-clock';

const joined = { release: '2.1.5', nodes: [{ name: 'mn2', online: true }] };

/** awaitJoin on mn2, where crm_mon gives these answers in turn and then repeats the last. */
function onNode(t, answers, { isRecent = true, isActive = true } = {}) {
  const clock = fakeClock(t);
  const left = [...answers];
  const clusterState = async () => {
    const answer = left.length > 1 ? left.shift() : left[0];
    if (answer instanceof Error) throw answer;
    return answer;
  };
  const { awaitJoin } = t.mockRequire('../../../../lib/cluster/state/joining', {
    '../../../../lib/ocf/deadline': deadlines,
    '../../../../lib/pacemaker/access': { thisNode: async () => 'mn2' },
    '../../../../lib/pacemaker/crm-mon': { clusterState },
    '../../../../lib/host/programs/units': {
      unitsWithJobs: async (units) => (isRecent ? units : []),
      isActive: async () => isActive,
    },
  });
  const said = [];
  return awaitJoin((text) => said.push(text)).then(() => ({ seconds: clock.now() / 1000, lines: said.length }));
}

test('a node whose Pacemaker has just started is waited for', async (t) => {
  const stages = [
    new Error('the cluster does not answer'),
    { release: undefined, nodes: [] },
    { ...joined, release: undefined },
    { ...joined, nodes: [{ name: 'mn1', online: true }] },
    { ...joined, nodes: [{ name: 'mn2', online: false }] },
    joined,
  ];
  t.same(await onNode(t, stages), { seconds: 4, lines: 1 });
});

test('the wait for a node to join ends after a minute', async (t) => {
  t.same(await onNode(t, [new Error('down')]), { seconds: 60, lines: 1 });
});

for (const [what, answer, unit] of [
  ['has joined', joined, {}],
  ['has been without a cluster for long', new Error('down'), { isRecent: false }],
  ['has just stopped Pacemaker', new Error('down'), { isActive: false }],
]) {
  test(`a node that ${what} is not waited for`, async (t) => {
    t.same(await onNode(t, [answer], unit), { seconds: 0, lines: 0 });
  });
}
