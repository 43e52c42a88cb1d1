import { test } from 'tap';
import { removeSavedLines } from '../../../lib/resources/saved-state/hosts-entries';
import { base, cn1, edit, entries, pair, read, withNodes } from './hosts-pair';

// A quadratic algorithm would exceed the timeout of a test file.

const numbers = Array.from({ length: 100_000 }, (_, index) => index);
const address = (net: number, number: number) => `10.${net + (number >> 16)}.${(number >> 8) & 255}.${number & 255}`;

test('a file with 100,000 nodes and as many hand-written lines survives a failover', async (t) => {
  const made = numbers.map((number) => `${address(16, number)} n${number} n${number}.cluster \n`).join('');
  const own = numbers.map((number) => `${address(32, number)}\tdesk${number}\n`).join('');
  const production = withNodes(base, [cn1]) + made + own;
  const { move, disks } = await pair(t, production);
  await move();
  t.equal(entries(read()).length, 200_004);
  edit((text) => text.replace(/^.* n\d+ .*\n/gm, ''));
  await move('stop');
  t.equal(entries(read()).length, 100_004);
  await removeSavedLines();
  t.ok(read() === production && disks.right === base, 'both hosts have their own files again');
});

test('100,000 lines with a common alias, which the hosts spell differently, are all changed', async (t) => {
  const file = (net: number, blank: string) =>
    withNodes(base, [cn1]) + numbers.map((number) => `${address(net, number)}${blank}desk${number} desks\n`).join('');
  const { move } = await pair(t, file(32, '\t'), file(32, '  '));
  edit(() => file(48, '\t'));
  await move();
  t.ok(entries(read()).join() === entries(file(48, '\t')).join());
});
