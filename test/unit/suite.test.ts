import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { extended, findFiles, selectFiles } from '../suite';
import { sourceTree } from './support';

const existing = findFiles(join(sourceTree, 'test'));

test('phases, directories and files select test files; an extended file runs only on request', async (t) => {
  const some = ['cluster/comeback', 'cluster/nodes', 'cluster/size', 'sweep/bounded', 'unit/ocf/log'];
  t.same(selectFiles(some, [], false), {
    files: ['unit/ocf/log', 'cluster/comeback', 'sweep/bounded', 'cluster/nodes'],
    leftOut: ['cluster/size'],
  });
  t.same(selectFiles(some, [], true).files.toSorted(), some);
  t.same(selectFiles(some, ['conformance', 'unit/ocf'], false).files, ['unit/ocf/log', 'sweep/bounded']);
  t.same(selectFiles(some, ['cluster/size'], false), { files: ['cluster/size'], leftOut: [] });
  t.throws(() => selectFiles(some, ['cluster/node'], false), /"cluster\/node" is no phase/);
});

test('files with guests run only when they are named', async (t) => {
  const some = ['cluster/nodes', 'kernel/drbd'];
  t.same(selectFiles(some, [], true), { files: ['cluster/nodes'], leftOut: [] });
  t.same(selectFiles(some, ['kernel'], false).files, ['kernel/drbd']);
});

test('every extended file exists', async (t) => {
  t.same(
    extended.filter((file) => !existing.includes(file)),
    [],
  );
});

test('make test runs each file in the coverage tables of docs/lab.md', async (t) => {
  const rows = readFileSync(join(sourceTree, 'docs/lab.md'), 'utf8').match(/^\|.*/gm) ?? [];
  const named = rows.join('\n').match(/(?<=`)(unit|conformance|sweep|cluster)\/[\w/-]+(?=`)/g) ?? [];
  t.ok(named.length > 18);
  t.doesNotThrow(() => selectFiles(existing, named, false), 'all of them exist');
  t.same(
    named.filter((file) => extended.includes(file)),
    [],
  );
});
