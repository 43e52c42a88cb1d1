import { execFileSync } from 'node:child_process';
import { truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { readSecretLine } from '../../../../lib/host/files/secret-file';
import { lineWords, readSmallFile, readTextFile, sizeLimit, textLines } from '../../../../lib/host/files/text-file';
import { savedForms } from '../../saved-forms';

/** Returns a function that overwrites one private file and gives its path. */
function scratchFile(t: Test): (content: string | Buffer) => string {
  const path = join(t.testdir(), 'file');
  return (content) => {
    writeFileSync(path, content, { mode: 0o600 });
    return path;
  };
}

test('a file has the same lines however it was saved', async (t) => {
  const write = scratchFile(t);
  for (const [form, bytes] of savedForms('first\n\n  Knöten 節点\n')) {
    t.strictSame(textLines(readTextFile(write(bytes)) ?? ''), ['first', '', '  Knöten 節点', ''], form);
  }
  t.equal(readTextFile('/nonexistent'), undefined);
});

test('splitting a line into words ignores its comment', async (t) => {
  t.strictSame(lineWords(' \ta  b\tc# d\r'), ['a', 'b', 'c']);
  t.strictSame(lineWords('  # a'), []);
});

test('a named file is read up to the size limit, and refused past it', async (t) => {
  const path = scratchFile(t)('secret\n');
  truncateSync(path, sizeLimit.bytes);
  t.equal(readSmallFile(path).bytes.length, sizeLimit.bytes);
  for (const size of [sizeLimit.bytes + 1, 2 ** 33]) {
    truncateSync(path, size);
    t.throws(() => readSecretLine(path), { message: /file is larger than the limit of 1 MiB/ });
  }
});

test('a FIFO, a device, a directory and a missing file are refused', async (t) => {
  const directory = t.testdir();
  const fifo = join(directory, 'fifo');
  execFileSync('mkfifo', ['-m', '600', fifo]);
  for (const path of [fifo, '/dev/zero', directory]) {
    t.throws(() => readSmallFile(path), { message: `${path} is not a regular file` });
  }
  t.throws(() => readSmallFile('/nonexistent'), { message: /^\/nonexistent does not exist$/ });
});

test('reading a secret strips only the BOM and the line ending', async (t) => {
  const write = scratchFile(t);
  for (const secret of ['Größe9', ' padded \t', '"quoted"', 'a#b\\']) {
    for (const text of [secret, `${secret}\n`, `${secret}\r\n`, `${secret}\rnext\r`, `\uFEFF${secret}\r\nnext`]) {
      t.equal(readSecretLine(write(text)), secret, JSON.stringify(text));
    }
  }
  t.equal(readSecretLine(write(Buffer.from('plain\n# für mn1\n', 'latin1'))), 'plain', 'later lines do not count');
});

test('a secret that is not UTF-8 is refused, and not quoted', async (t) => {
  const write = scratchFile(t);
  const encoded = [
    Buffer.from('Größe9\n', 'latin1'),
    Buffer.from('\uFEFFplain\n', 'utf16le'),
    Buffer.from('plain\n', 'utf16le'),
  ];
  for (const bytes of encoded) {
    const path = write(bytes);
    t.throws(() => readSecretLine(path), { message: `${path} is not UTF-8 text: save it as UTF-8` });
  }
  t.throws(() => readSecretLine(write('\uFEFF\r\nsecond')), { message: /has nothing in its first line/ });
});
