import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { replaceFile } from '../../../../lib/host/files/atomic-file';
import { readLocalFile } from '../../../../lib/host/files/local-file';
import { decodeLossless, encodeLossless } from '../../../../lib/host/files/lossless-text';
import { sharedStorage } from '../../../../lib/host/storage/storage';
import { serveStorageRequest } from '../../../../lib/host/storage/storage-child';
import { Deadline } from '../../../../lib/ocf/deadline';

// Latin-1, UTF-8 of two and four bytes, an encoded surrogate, an overlong form, and a sequence that is cut short.
const mixed = Buffer.concat([
  Buffer.from('# M\xfcller\n', 'latin1'),
  Buffer.from('# é \u{1f480}'),
  Buffer.from('80edb280e08080e282', 'hex'),
]);

test('UTF-8 mixed with invalid bytes is decoded, and encodes back to the same bytes', async (t) => {
  t.match(decodeLossless(mixed), '# é \u{1f480}');
  t.same(encodeLossless(decodeLossless(mixed)), mixed);
  const pairs = Buffer.from(Array.from({ length: 65_536 }, (_none, index) => [index >> 8, index & 255]).flat());
  t.ok(encodeLossless(decodeLossless(pairs)).equals(pairs));
});

test("a local file's bytes survive a JSON round trip", async (t) => {
  const path = join(t.testdir({}), 'named.conf');
  writeFileSync(path, mixed);
  await replaceFile(path, JSON.parse(Buffer.from(JSON.stringify(readLocalFile(path))).toString()));
  t.same(readFileSync(path), mixed);
});

test("a shared file's bytes survive a read and a write", async (t) => {
  const directory = t.testdir({});
  const path = join(directory, 'named.conf');
  writeFileSync(path, mixed);
  const text = await sharedStorage(directory, Deadline.in(20_000)).read(path);
  t.equal(
    serveStorageRequest(JSON.stringify({ op: 'write', directory: '/', path, text, expires: Number.MAX_VALUE })),
    '{}',
  );
  t.same(readFileSync(path), mixed);
});
