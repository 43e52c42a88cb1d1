import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { checkFaults } from '../faults/document';
import { type Fault, faultsTable } from '../faults/table';

const reasons =
  '# Exit reasons\n\n## All agents\n\n| `timeout` | 1 | Too late. | Wait. |\n\n## xcat-db\n\n| `db-down` | 1 | Down. | Up. |\n';
const fault: Fault = { agent: 'xcat-db', situation: 'it rains', action: 'monitor', code: 1, id: 'db-down' };

function tableOf(...rows: Partial<Fault>[]): string[] {
  const text = faultsTable(
    rows.map((row) => ({ ...fault, ...row })),
    reasons,
  );
  return text.slice(text.indexOf('\n## ')).split('\n').filter(Boolean);
}

test('the fault table has a section per fault, a row per agent and a column per action, in any input order', (t) => {
  const { id: _id, ...well } = fault;
  const lines = [
    '## It rains',
    '| | probe | monitor | stop |',
    '| --- | --- | --- | --- |',
    '| xcat-vip |  | 0 |  |',
    '| xcat-db | 7 | 1 [`db-down`](../../docs/exit-reasons.md#xcat-db) | 1 [`timeout`](../../docs/exit-reasons.md#all-agents) |',
    '| xcat-db on MariaDB |  | 190 [`db-down`](../../docs/exit-reasons.md#xcat-db) |  |',
    '## The sun shines',
    '| | monitor |',
    '| --- | --- |',
    '| xcat-db | 1 [`db-down`](../../docs/exit-reasons.md#xcat-db) |',
  ];
  const rows: Fault[] = [
    { ...fault, situation: 'the sun shines' },
    { ...fault, agent: 'xcat-db on MariaDB', code: 190 },
    { ...fault, action: 'stop', id: 'timeout' },
    fault,
    { ...well, agent: 'xcat-vip', code: 0 },
    { ...well, action: 'probe', code: 7 },
  ];
  for (const order of [rows, [...rows].reverse()]) {
    const text = faultsTable(order, reasons);
    t.strictSame(text.slice(text.indexOf('\n## ')).split('\n').filter(Boolean), lines);
  }
  t.end();
});

test('identical records share one cell, and contradictory records are an error', (t) => {
  t.strictSame(tableOf({}, {}), tableOf({}));
  t.throws(() => tableOf({}, { code: 7 }), /it rains: xcat-db: monitor: 1 \[db-down\], and also 7 \[db-down\]/);
  t.throws(() => tableOf({}, { id: 'timeout' }), /and also 1 \[timeout\]/);
  t.end();
});

test('an exit reason that docs/exit-reasons.md lacks is an error', (t) => {
  t.throws(() => tableOf({ id: 'no-such-reason' }), /no-such-reason is not in docs\/exit-reasons.md/);
  t.end();
});

test('after some of the tests, each result is looked up under its situation and action', async (t) => {
  const page = faultsTable(
    [fault, { ...fault, action: 'start' }, { ...fault, situation: 'it snows', code: 7 }],
    reasons,
  );
  const problemWith = (record: Fault) => {
    const files = { docs: { 'exit-reasons.md': reasons }, test: { faults: { 'faults.md': page } } };
    const tree = t.testdir({ ...files, records: { db: JSON.stringify(record) } });
    return checkFaults(tree, join(tree, 'records'), 'some');
  };
  t.equal(problemWith(fault), undefined, 'another file may have tested the start');
  t.match(problemWith({ ...fault, code: 7 }), /It rains: xcat-db: monitor: 7/);
});

test('an outdated test/faults/faults.md is reported and left unchanged, and the correct page is written to build/', async (t) => {
  const page = faultsTable([fault, { ...fault, situation: 'it snows' }], reasons);
  const tree = t.testdir({
    docs: { 'exit-reasons.md': reasons },
    test: { faults: { 'faults.md': page } },
    records: { db: JSON.stringify(fault) },
  });
  t.equal(checkFaults(tree, join(tree, 'records'), 'some'), undefined);
  t.match(checkFaults(tree, join(tree, 'records'), 'all'), /out of date/);
  t.equal(readFileSync(join(tree, 'test/faults/faults.md'), 'utf8'), page);
  t.equal(readFileSync(join(tree, 'build/faults.md'), 'utf8'), faultsTable([fault], reasons));
});
