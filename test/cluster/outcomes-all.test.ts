import tap, { test } from 'tap';
import { rows } from './outcomes/rows';
import { pairWithDisk, runRows } from './outcomes/run';

// The whole table of outcomes/rows.ts, or the rows that ROWS names. cluster/outcomes runs a few of them in CI.

test('the verdict agrees with the outcome of a power cut', async (t) => {
  const pair = await pairWithDisk(tap, 'outcomes-all');
  await runRows(t, pair, process.env.ROWS?.split(',') ?? Object.keys(rows));
});
