import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import {
  editLatin1,
  hasBlocks,
  linesInBlock,
  prependBlock,
  replaceWithBlock,
  revertBlock,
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
    const edited = prependBlock(text, 'us', ['10.0.0.100 xcatmn']);
    t.not(edited, text);
    t.strictSame(linesInBlock(edited, 'us'), ['10.0.0.100 xcatmn']);
    t.match(edited, /^# BEGIN xcatha us: .*\n/);
    t.equal(revertBlock(edited, 'us'), text);
  });

  test(`a replaced line is restored byte for byte: ${what}`, async (t) => {
    const edited = replaceWithBlock(text, 'us', /^(10\.|hosts:)/, 'hosts: files dns');
    t.strictSame(linesInBlock(edited, 'us'), ['hosts: files dns']);
    t.equal(edited.split('\n').includes('10.0.0.1 mn1'), false, 'the line is absent while the block is present');
    t.equal(revertBlock(edited, 'us'), text);
  });
}

test('adding a block is idempotent, and removing it restores the original', async (t) => {
  for (const text of Object.values(originals)) {
    const once = prependBlock(text, 'us', ['a']);
    t.equal(prependBlock(once, 'us', ['a']), once);
    t.equal(revertBlock(prependBlock(once, 'us', ['b']), 'us'), text);
    const replaced = replaceWithBlock(text, 'us', /^10\./, 'a');
    t.equal(replaceWithBlock(replaced, 'us', /^10\./, 'a'), replaced);
    t.equal(revertBlock(replaceWithBlock(replaced, 'us', /^10\./, 'b'), 'us'), text);
  }
});

test('lines added around the block survive its removal', async (t) => {
  const edited = prependBlock('10.0.0.1 mn1\n', 'us', ['a']);
  t.equal(
    revertBlock(`# new first line\n${edited}10.0.0.9 node9\n`, 'us'),
    '# new first line\n10.0.0.1 mn1\n10.0.0.9 node9\n',
  );
  const made = prependBlock(undefined, 'us', ['a']);
  t.equal(
    revertBlock(`${made}10.0.0.9 node9\n`, 'us'),
    '10.0.0.9 node9\n',
    'a file that xcatha created is kept once it has other lines',
  );
});

test('blocks of two owners do not touch each other', async (t) => {
  const text = '10.0.0.1 mn1';
  const both = prependBlock(prependBlock(text, 'one', ['a']), 'two', ['b']);
  t.equal(revertBlock(revertBlock(both, 'two') ?? '', 'one'), text);
  t.equal(revertBlock(revertBlock(both, 'one') ?? '', 'two'), text);
});

test('nothing is removed without a complete block', async (t) => {
  for (const text of ['', 'a\n', '# BEGIN xcatha us: something else\na\n# END xcatha us\n']) {
    t.equal(revertBlock(text, 'us'), text);
  }
  const torn = prependBlock('a\n', 'us', ['b']).replace('# END xcatha us\n', '');
  t.equal(revertBlock(torn, 'us'), torn, 'a block without its END marker is left alone');
  t.strictSame(linesInBlock(torn, 'us'), []);
});

test("linesInBlock ignores lines outside the owner's block", async (t) => {
  t.strictSame(linesInBlock('a\n', 'us'), []);
  t.strictSame(linesInBlock(prependBlock('', 'them', ['a']), 'us'), []);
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
  for (const edited of [prependBlock(text, 'us', ['a']), replaceWithBlock(text, 'us', /^hosts/, 'a')]) {
    for (const lineEnd of ['\r\n', '\r']) {
      const saved = edited.replaceAll('\n', lineEnd);
      t.strictSame(linesInBlock(saved, 'us'), ['a']);
      t.equal(revertBlock(saved, 'us'), text.replaceAll('\n', lineEnd));
    }
    t.equal(revertBlock(edited.replace(/^# (BEGIN|END).*/gm, '  $& '), 'us'), text, 'indented');
  }
  const withBom = `\xEF\xBB\xBF${prependBlock(text, 'us', ['a'])}`;
  t.ok(hasBlocks(withBom));
  t.equal(revertBlock(withBom, 'us'), text);
  t.equal(revertBlock(prependBlock(undefined, 'us', ['a']).replaceAll('\n', '\r\n'), 'us'), undefined);
});

test('a CRLF block left by an earlier release is removed together with the current one', async (t) => {
  const left = prependBlock('b\n', 'us', ['a']).replaceAll('\n', '\r\n');
  t.equal(revertBlock(prependBlock('', 'us', ['a']) + left, 'us'), 'b\r\n');
});

test('a block without an END marker does not extend into the next block', async (t) => {
  const torn = prependBlock('b\n', 'us', ['a']).replace('# END xcatha us\n', '');
  t.equal(revertBlock(torn + prependBlock('c\n', 'us', ['a']), 'us'), `${torn}c\n`);
});
