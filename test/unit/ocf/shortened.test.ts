import { spawnSync } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { errorLine } from '../../../lib/host/programs/error-line';
import { truncateText } from '../../../lib/ocf/failure';
import { printable } from '../../../lib/ocf/parameters';
import { sourceTree } from '../support';

const sentence = 'die Größe von /srv/Bücher überschreitet 10 € pro Tag, Error: invalid line 7 of the file';

test('a shortened text fits its limit in bytes, and ends after a whole word', async (t) => {
  for (let limit = 8; limit < Buffer.byteLength(sentence); limit++) {
    const short = truncateText(sentence, limit);
    t.ok(Buffer.byteLength(short) <= limit && short.endsWith(' ...') && sentence.startsWith(short.slice(0, -3)), short);
  }
  t.equal(truncateText('one two three four', 17), 'one two three ...', 'a word that just fits is kept');
  t.equal(truncateText(sentence, Buffer.byteLength(sentence)), sentence);
});

test('a text without blanks is cut between two characters', async (t) => {
  t.equal(truncateText('€'.repeat(20), 12), '€€ ...');
});

test("a program's error and a quoted value keep only whole words", async (t) => {
  for (let shift = 1; shift < 10; shift++) {
    const text = `error: ${'x'.repeat(shift)} ${'something '.repeat(40)}${'y'.repeat(shift)}`;
    t.match(errorLine(text), /^error: x+( something)+ \.\.\.( something)+ y+$/);
    t.match(printable(text), /^error: x+( something)+ \.\.\.$/);
  }
});

test("an exit reason is shortened to Pacemaker's limit, and is complete for any other caller", async (t) => {
  const directory = t.testdir({});
  symlinkSync(join(sourceTree, 'build/js/xcatha.js'), join(directory, 'xcat-vip'));
  const reasonFor = (caller: string) => {
    symlinkSync('/bin/sh', join(directory, caller));
    const args = ['-c', '"$@"; exit', 'sh', process.execPath, join(directory, 'xcat-vip'), 'validate-all'];
    const env = { OCF_RESKEY_ip: 'not an address '.repeat(4), OCF_RESKEY_nic: 'not an interface '.repeat(4) };
    return /^ocf-exit-reason:(.*)\n$/.exec(String(spawnSync(join(directory, caller), args, { env }).stderr))?.[1] ?? '';
  };
  const whole = reasonFor('xcatha-setup');
  t.ok(whole.length > 128, whole);
  for (const caller of ['pacemaker-execd', 'crm_resource'])
    t.equal(reasonFor(caller), truncateText(whole, 128), caller);
});
