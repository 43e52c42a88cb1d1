import { test } from 'tap';
import { isFailureOutdated, type OperationRecord } from '../../../../lib/cluster/state/history';

const failure = { resource: 'xcat-services', node: 'mn1', interval: 20_000 };

function monitored(code: number, since: number, changes: Partial<OperationRecord> = {}): OperationRecord {
  return { ...failure, task: 'monitor', code, reason: '', since, ended: since, ...changes };
}

test('a monitor failure is outdated once the same monitor has succeeded or the resource has restarted', (t) => {
  t.notOk(isFailureOutdated(failure, [monitored(190, 10)]));
  t.notOk(isFailureOutdated(failure, [monitored(0, 5), monitored(190, 10)]), 'an earlier success does not count');
  t.ok(isFailureOutdated(failure, [monitored(0, 20), monitored(190, 10)]));
  t.notOk(
    isFailureOutdated(failure, [monitored(0, 20, { interval: 60_000 }), monitored(190, 10)]),
    "another monitor's success does not count",
  );
  t.notOk(isFailureOutdated(failure, [monitored(0, 20, { node: 'mn2' }), monitored(190, 10)]), 'on another node');
  const start = monitored(0, 20, { task: 'start', interval: 0 });
  t.ok(isFailureOutdated(failure, [start, monitored(190, 10)]));
  const other = monitored(190, 30, { interval: 60_000 });
  t.notOk(isFailureOutdated(failure, [start, other]), 'the CIB was read while it had the result of the other monitor');
  t.end();
});
