import { test } from 'tap';
import { withoutNodeLines } from '../../../../lib/resources/saved-state/hosts-entries';

const before = '127.0.0.1 localhost\n\n10.0.0.1 mn1\n';
const made = '10.0.0.11 cn1 cn1.cluster \n10.0.0.12 cn2 cn2.cluster \n';

function without(text: string, nodes: readonly string[] = ['cn1', 'cn2'], original = before): string {
  return withoutNodeLines(text, { nodes, lines: original.split('\n') });
}

test('removing the lines of makehosts restores the file byte for byte', async (t) => {
  t.equal(without(before + made), before);
  t.equal(without(before), before);
  t.equal(without(made, ['cn1', 'cn2'], ''), '');
});

test('a file without a final newline is restored without one', async (t) => {
  const bare = '127.0.0.1 localhost\n10.0.0.1 mn1';
  t.equal(without(`${bare}\n${made}`, ['cn1', 'cn2'], bare), bare);
});

test('a line that makehosts replaced is restored in its original position', async (t) => {
  const own = '127.0.0.1 localhost\n10.0.0.11 cn1 # by hand\n\n10.0.0.1 mn1\n10.0.0.12\tother\n\n';
  const after = '127.0.0.1 localhost\n10.0.0.11 cn1 cn1.cluster \n\n10.0.0.1 mn1\n10.0.0.12 cn2 cn2.cluster \n\n';
  t.equal(without(after, ['cn1', 'cn2'], own), own, 'matched by name or by address');
});

test("a node's line that was in the original file is kept if it is unchanged", async (t) => {
  const own = `${before}10.0.0.11 cn1 cn1.cluster \n`;
  t.equal(without(before + made, ['cn1', 'cn2'], own), own);
});

test('unrelated edits made in the meantime are kept', async (t) => {
  const text = `# first\n127.0.0.1 localhost\n\n10.0.0.1 mn1\n10.0.0.9 printer\n${made}`;
  t.equal(without(text), '# first\n127.0.0.1 localhost\n\n10.0.0.1 mn1\n10.0.0.9 printer\n');
  t.equal(without(`127.0.0.1 localhost\n\n${made}`), '127.0.0.1 localhost\n\n', 'mn1 was taken out by hand');
});

test('a node name in a comment does not make a node line', async (t) => {
  const text = `${before}# cn1 is down\n10.0.0.9 printer # beside cn1\n`;
  t.equal(without(text), text);
});

test('makehosts lines that name no node, such as those of other interfaces, are removed too', async (t) => {
  const text = `${before}10.1.0.11 cn1-ib0 cn1-ib0.cluster \n10.0.0.9 printer\n${made}`;
  const ofMakehosts = ['10.1.0.11 cn1-ib0 cn1-ib0.cluster '];
  const left = withoutNodeLines(text, { nodes: ['cn1', 'cn2'], lines: before.split('\n'), made: ofMakehosts });
  t.equal(left, `127.0.0.1 localhost\n\n10.0.0.1 mn1\n10.0.0.9 printer\n`);
});

test('after a crash, the lines of unrecorded nodes are recognised by their format', async (t) => {
  const text = `${before}10.0.0.9 printer printer.cluster\n${made}`;
  t.equal(without(text, []), `${before}10.0.0.9 printer printer.cluster\n`);
});

test('a hand-written line stays, although an earlier release has recorded its node', async (t) => {
  const text = `${before}10.0.0.11 CN1\n10.0.0.12 cn2 cn2.cluster login\n`;
  t.equal(without(text), text);
});

test('node lines are removed from a file with CRLF', async (t) => {
  const crlf = (text: string) => text.replaceAll('\n', '\r\n');
  const own = `${before}10.0.0.11 cn1 # by hand\n`;
  const now = crlf(`${own}10.1.0.12 cn2-ib\n10.0.0.13 cn3 cn3.cluster \n`);
  t.equal(
    withoutNodeLines(now, { nodes: ['cn1', 'cn2'], lines: own.split('\n'), made: ['10.1.0.12 cn2-ib'] }),
    crlf(own),
  );
});

test('a hidden line is restored in its position, but a deleted line is not', async (t) => {
  const [hidden = '', deleted = ''] = made.split('\n');
  const own = `10.0.0.9 printer\n\n${hidden}\n${deleted}\n10.0.0.1 mn1\n`.split('\n');
  const left = (text: string) => withoutNodeLines(text, { nodes: ['cn1', 'cn2'], lines: own, hidden: [hidden] });
  t.equal(left('10.0.0.9 printer\n\n10.0.0.1 mn1\n'), `10.0.0.9 printer\n\n${hidden}\n10.0.0.1 mn1\n`);
  t.equal(left('10.0.0.9 printer\n10.0.0.1 mn1\n'), `10.0.0.9 printer\n${hidden}\n10.0.0.1 mn1\n`, 'no empty line');
  t.equal(left('10.0.0.1 mn1\n10.0.0.9 printer\n'), `10.0.0.1 mn1\n10.0.0.9 printer\n${hidden}\n`, 'sorted');
});

// A quadratic algorithm would take half an hour, which exceeds the timeout of a test file.
test('300,000 node lines are restored ahead of as many hand-written lines', async (t) => {
  const numbers = Array.from({ length: 300_000 }, (_, index) => index);
  const ofNodes = numbers.map((number) => `10.0.0.11 n${number} n${number}.cluster \n`).join('');
  const own = numbers.map((number) => `10.0.0.9 desk${number}\n`).join('');
  t.ok(without(own, [], ofNodes + own) === ofNodes + own);
});
