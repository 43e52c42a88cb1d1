import { type Test, test } from 'tap';
import * as stall from '../../../../lib/host/stall';
import { Deadline } from '../../../../lib/ocf/deadline';
import { inAction } from '../../in-action';

const long = () => Deadline.in(600_000);

/** The two ways to store a record, on a host where that takes `ms`. Reads are fast. */
function slowWriters(t: Test, ms: number): ((deadline: Deadline) => Promise<void>)[] {
  const runChild = async (words: readonly string[], _input: string, limitMs: number) =>
    words.includes('storage') && limitMs < ms ? { late: undefined } : { code: 0, stdout: '{}', stderr: '' };
  // The writers have to see the action that inAction registers, so they get the same instance of stall.js.
  const mocks = { '../../../../lib/host/programs/child.js': { runChild }, '../../../../lib/host/stall.js': stall };
  const { jsonRecord } = t.mockRequire('../../../../lib/xcat/records/json-record.js', mocks);
  const { savedStateIn } = t.mockRequire('../../../../lib/resources/saved-state/saved-state.js', mocks);
  return [
    (deadline) => jsonRecord('/shared', 'record.json', () => undefined).write({}, deadline),
    (deadline) => savedStateIn('/shared', deadline).write('site', {}),
  ];
}

test('a command waits for a slow write of a record, but not beyond its deadline', async (t) => {
  for (const write of slowWriters(t, 10_000)) {
    await t.resolves(write(long()));
    await t.rejects(write(Deadline.in(9000)), { id: 'timeout' });
  }
});

test('a command gives up well before its lease can expire', async (t) => {
  for (const write of slowWriters(t, 20_000)) await t.rejects(write(long()), { id: 'timeout' });
});

test('an agent keeps the short limit', async (t) => {
  for (const write of slowWriters(t, 10_000))
    await inAction('monitor', () => t.rejects(write(long()), { id: 'timeout' }));
});
