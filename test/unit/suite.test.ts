import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { lastRelease } from '../packaging/releases';
import { extended, findFiles, selectFiles } from '../suite';
import { sourceTree } from './support';

const existing = findFiles(join(sourceTree, 'test'));

test('phases, directories and files select test files; an extended file runs only on request', async (t) => {
  const some = ['cluster/comeback', 'cluster/readiness', 'cluster/size', 'sweep/bounded', 'unit/ocf/log'];
  t.same(selectFiles(some, ['cluster', 'sweep', 'unit'], false), {
    files: ['unit/ocf/log', 'cluster/comeback', 'sweep/bounded', 'cluster/readiness'],
    leftOut: ['cluster/size'],
  });
  t.same(selectFiles(some, [], true).files.toSorted(), some);
  t.same(selectFiles(some, ['conformance', 'unit/ocf'], false).files, ['unit/ocf/log', 'sweep/bounded']);
  t.same(selectFiles(some, ['cluster/size'], false), { files: ['cluster/size'], leftOut: [] });
  t.throws(() => selectFiles(some, ['cluster/node'], false), /"cluster\/node" is no phase/);
});

test('make test runs the unit tests and one pair, and make test-ci the other files that are not extended', async (t) => {
  const some = ['cluster/readiness', 'cluster/size', 'cluster/smoke', 'kernel/drbd', 'unit/ocf/log'];
  t.same(selectFiles(some, [], false).files, ['cluster/smoke', 'unit/ocf/log']);
  t.same(selectFiles(some, ['ci'], false), { files: ['cluster/readiness'], leftOut: ['cluster/size'] });
  t.ok(selectFiles(existing, ['ci'], false).files.includes(`cluster/upgrade/from-${lastRelease}`));
});

test('the coverage table of docs/lab.md has a row for each rule of docs/design.md', async (t) => {
  const page = (name: string) => readFileSync(join(sourceTree, 'docs', name), 'utf8');
  const rules = page('design.md')
    .split(/^## /m)
    .find((section) => section.startsWith('5. Rules'));
  t.strictSame(page('lab.md').match(/(?<=^\| )\d+(?=\. )/gm), rules?.match(/(?<=\n)\d+(?=\. )/g));
});

test('files with guests or other versions run only when they are named', async (t) => {
  const some = ['cluster/nodes', 'kernel/drbd', 'versions/restore-mariadb'];
  t.same(selectFiles(some, [], true), { files: ['cluster/nodes'], leftOut: [] });
  t.same(selectFiles(some, ['kernel'], false).files, ['kernel/drbd']);
  t.same(selectFiles(some, ['versions'], false).files, ['versions/restore-mariadb']);
  t.same(selectFiles(some, ['ci'], true).files, ['cluster/nodes']);
});

test('every extended file exists', async (t) => {
  t.same(
    extended.filter((file) => !existing.includes(file)),
    [],
  );
});

test('CI runs each file in the coverage tables of docs/lab.md', async (t) => {
  const rows = readFileSync(join(sourceTree, 'docs/lab.md'), 'utf8').match(/^\|.*/gm) ?? [];
  const named = rows.join('\n').match(/(?<=`)(unit|conformance|sweep|cluster)\/[\w/-]+(?=`)/g) ?? [];
  t.ok(named.length > 18);
  t.doesNotThrow(() => selectFiles(existing, named, false), 'all of them exist');
  t.same(
    named.filter((file) => extended.includes(file)),
    [],
  );
});
