import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import {
  editLatin1,
  hasBlocks,
  linesInBlock,
  withBlockFirst,
  withLineReplaced,
  withoutBlock,
} from '../../../../lib/host/names/text-block';

const originals = {
  'an ordinary file': '127.0.0.1 localhost\n\n# comment\n10.0.0.1 mn1\n',
  'no newline at the end': '127.0.0.1 localhost\n10.0.0.1 mn1',
  'blank lines at both ends': '\n\n10.0.0.1 mn1\n\n\n',
  'an empty file': '',
  'one newline': '\n',
  'tabs, carriage returns and other languages': '127.0.0.1\tlocalhost\r\n# Knöten 節点\r\n',
  'no such file': undefined,
};

for (const [what, text] of Object.entries(originals)) {
  test(`adding and removing a block restores the text byte for byte: ${what}`, async (t) => {
    const edited = withBlockFirst(text, 'us', ['10.0.0.100 xcatmn']);
    t.not(edited, text);
    t.strictSame(linesInBlock(edited, 'us'), ['10.0.0.100 xcatmn']);
    t.match(edited, /^# BEGIN xcatha us: .*\n/);
    t.equal(withoutBlock(edited, 'us'), text);
  });

  test(`a replaced line is restored byte for byte: ${what}`, async (t) => {
    const edited = withLineReplaced(text, 'us', /^(10\.|hosts:)/, 'hosts: files dns');
    t.strictSame(linesInBlock(edited, 'us'), ['hosts: files dns']);
    t.equal(edited.split('\n').includes('10.0.0.1 mn1'), false, 'the line is absent while the block is present');
    t.equal(withoutBlock(edited, 'us'), text);
  });
}

test('adding a block is idempotent, and removing it restores the original', async (t) => {
  for (const text of Object.values(originals)) {
    const once = withBlockFirst(text, 'us', ['a']);
    t.equal(withBlockFirst(once, 'us', ['a']), once);
    t.equal(withoutBlock(withBlockFirst(once, 'us', ['b']), 'us'), text);
    const replaced = withLineReplaced(text, 'us', /^10\./, 'a');
    t.equal(withLineReplaced(replaced, 'us', /^10\./, 'a'), replaced);
    t.equal(withoutBlock(withLineReplaced(replaced, 'us', /^10\./, 'b'), 'us'), text);
  }
});

test('lines added around the block survive its removal', async (t) => {
  const edited = withBlockFirst('10.0.0.1 mn1\n', 'us', ['a']);
  t.equal(
    withoutBlock(`# new first line\n${edited}10.0.0.9 node9\n`, 'us'),
    '# new first line\n10.0.0.1 mn1\n10.0.0.9 node9\n',
  );
  const made = withBlockFirst(undefined, 'us', ['a']);
  t.equal(
    withoutBlock(`${made}10.0.0.9 node9\n`, 'us'),
    '10.0.0.9 node9\n',
    'a file that xcatha created is kept once it has other lines',
  );
});

test('blocks of two owners do not touch each other', async (t) => {
  const text = '10.0.0.1 mn1';
  const both = withBlockFirst(withBlockFirst(text, 'one', ['a']), 'two', ['b']);
  t.equal(withoutBlock(withoutBlock(both, 'two') ?? '', 'one'), text);
  t.equal(withoutBlock(withoutBlock(both, 'one') ?? '', 'two'), text);
});

test('nothing is removed without a complete block', async (t) => {
  for (const text of ['', 'a\n', '# BEGIN xcatha us: something else\na\n# END xcatha us\n']) {
    t.equal(withoutBlock(text, 'us'), text);
  }
  const torn = withBlockFirst('a\n', 'us', ['b']).replace('# END xcatha us\n', '');
  t.equal(withoutBlock(torn, 'us'), torn, 'a block without its END marker is left alone');
  t.strictSame(linesInBlock(torn, 'us'), []);
});

test("linesInBlock ignores lines outside the owner's block", async (t) => {
  t.strictSame(linesInBlock('a\n', 'us'), []);
  t.strictSame(linesInBlock(withBlockFirst('', 'them', ['a']), 'us'), []);
});

test('an edit removes the temporary file of a killed edit, even if nothing changes', async (t) => {
  const directory = t.testdir({ hosts: 'a\n' });
  for (const text of ['a\n', 'b\n']) {
    writeFileSync(join(directory, '.hosts.xcatha-new'), 'half');
    await editLatin1(join(directory, 'hosts'), () => text);
    t.strictSame(readdirSync(directory), ['hosts']);
  }
});

test('a block is removed after an editor has changed line endings or indentation, or added a BOM', async (t) => {
  const text = 'passwd: files\nhosts: dns\nnetworks: files\n';
  for (const edited of [withBlockFirst(text, 'us', ['a']), withLineReplaced(text, 'us', /^hosts/, 'a')]) {
    for (const lineEnd of ['\r\n', '\r']) {
      const saved = edited.replaceAll('\n', lineEnd);
      t.strictSame(linesInBlock(saved, 'us'), ['a']);
      t.equal(withoutBlock(saved, 'us'), text.replaceAll('\n', lineEnd));
    }
    t.equal(withoutBlock(edited.replace(/^# (BEGIN|END).*/gm, '  $& '), 'us'), text, 'indented');
  }
  const withBom = `\xEF\xBB\xBF${withBlockFirst(text, 'us', ['a'])}`;
  t.ok(hasBlocks(withBom));
  t.equal(withoutBlock(withBom, 'us'), text);
  t.equal(withoutBlock(withBlockFirst(undefined, 'us', ['a']).replaceAll('\n', '\r\n'), 'us'), undefined);
});

test('a CRLF block left by an earlier release is removed together with the current one', async (t) => {
  const left = withBlockFirst('b\n', 'us', ['a']).replaceAll('\n', '\r\n');
  t.equal(withoutBlock(withBlockFirst('', 'us', ['a']) + left, 'us'), 'b\r\n');
});

test('a block without an END marker does not extend into the next block', async (t) => {
  const torn = withBlockFirst('b\n', 'us', ['a']).replace('# END xcatha us\n', '');
  t.equal(withoutBlock(torn + withBlockFirst('c\n', 'us', ['a']), 'us'), `${torn}c\n`);
});
