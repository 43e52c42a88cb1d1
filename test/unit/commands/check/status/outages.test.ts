import { test } from 'tap';
import { outagesSince } from '../../../../../lib/commands/check/stuck-boots';

const operation = (resource, task, since, ended = since + 1, node = 'mn1') => ({
  ...{ node, resource, task, since, ended },
  ...{ interval: 0, code: 0, reason: '' },
});
const starts = [
  operation('xcat-vip', 'start', 1000),
  operation('xcat-network', 'start', 1002),
  operation('xcat-services', 'start', 1003, 1200),
];
const moveAfter = (event, at) => ({ at: 1000, from: 'mn2', to: 'mn1', why: '', course: [{ event, at, exact: false }] });

test('a move lasts from its first event until the last resource has started', async (t) => {
  t.same(outagesSince(moveAfter('lost', 400), starts), [{ began: 400, ended: 1200 }]);
});

test('the outage of a group that was stopped for long begins with the stop', async (t) => {
  const earlier = [operation('xcat-vip', 'start', 10, 11, 'mn2'), ...starts];
  const stop = operation('xcat-vip', 'stop', 50, 51, 'mn2');
  t.same(outagesSince(moveAfter('begun', 1000), [stop, ...earlier]), [{ began: 50, ended: 1200 }]);
  t.same(outagesSince(moveAfter('begun', 1000), earlier), [{ began: 1000, ended: 1200 }], 'unless none is on record');
});

test('a later restart of one resource counts as another outage, but a reload does not', async (t) => {
  const later = [
    operation('xcat-network', 'start', 3000),
    operation('xcat-network', 'stop', 5000),
    { ...operation('xcat-network', 'start', 5010), code: 1 },
    operation('xcat-network', 'stop', 5020),
    operation('xcat-network', 'start', 5030),
    operation('xcat-network', 'start', 7000),
  ];
  t.same(outagesSince(moveAfter('asked', 990), [...later, ...starts]), [
    { began: 990, ended: 1200 },
    { began: 5000, ended: 5031 },
  ]);
});
