import { test } from 'tap';
import { doubleMountText } from '../../../../../lib/commands/check/status/last-move';

/** The text for a start of the group at second 100, after these operations of fs-xcat, a second apart: "node task code". */
function textAfter(operations: readonly string[], previousStart = 0): string | undefined {
  const records = operations.map((text, at) => {
    const [node, task, code = '0'] = text.split(' ');
    return {
      node,
      task,
      code: Number(code),
      resource: 'fs-xcat',
      interval: 0,
      reason: '',
      since: 10 + at,
      ended: 10 + at,
    };
  });
  return doubleMountText(records, previousStart, 100);
}

const twice = ['mn2 monitor', 'mn2 stop', 'mn1 stop', 'mn1 start'];

test('a disk that a probe has found mounted, and that is then stopped on two nodes, was mounted twice', async (t) => {
  t.match(textAfter(twice), /fs-xcat was mounted on both mn1 and mn2.*check the file system/);
  t.ok(textAfter(['mn1 monitor', 'mn2 monitor', 'mn1 stop', 'mn2 stop', 'mn2 start']), 'after a start of both hosts');
});

test('a refresh, a failed start or probe, and an earlier incident are not reported', async (t) => {
  t.equal(textAfter(['mn1 monitor', 'mn2 monitor 7', 'mn1 stop', 'mn2 start']), undefined);
  t.equal(textAfter(['mn1 monitor', 'mn1 stop', 'mn2 start 1', 'mn2 stop', 'mn1 start']), undefined);
  t.equal(textAfter(['mn1 monitor', 'mn2 monitor 1', 'mn1 stop', 'mn2 stop', 'mn1 start']), undefined);
  t.equal(textAfter([...twice, 'mn1 stop', 'mn2 start'], 13.5), undefined);
});
