import fs from 'node:fs';
import { type Test, test } from 'tap';
import { keepHostState } from '../../../../lib/commands/backup/restore/host-state';
import { Deadline } from '../../../../lib/ocf/deadline';
import { setSavingTimes } from '../../../../lib/resources/host-files/continuation';
import { backUp, restore, store } from './backups';
import { agreedPair, directory, read, write } from './pair';

const before = { '/srv/edited': 'one', '/srv/deleted': 'one', '/srv/reverted': 'one', '/srv/same': 'one' };
const paths = [...Object.keys(before), '/srv/added'];
const present = ['three', undefined, 'one', 'one', 'new'];
const texts = () => paths.map(read);

/** mn1 is active. Since the backup, mn2 has been active once, and does not have the last changes. */
async function changedPair(t: Test, edit = (text: string) => text) {
  const pair = await agreedPair(t, before);
  write('/srv/reverted', 'granted');
  await pair.settle('save');
  const backup = backUp(edit);
  for (const path of ['/srv/edited', '/srv/added']) write(path, 'two');
  await pair.settle('save');
  await pair.activate('mn2');
  await pair.activate('mn1');
  for (const [at, path] of paths.entries()) write(path, present[at]);
  await pair.settle('save');
  return { pair, backup };
}

const formats = {
  'this release': (text: string) => text,
  '0.13.0': (text: string) => text.replace(/"savedAt":\d+,/g, ''),
};

for (const index of ['intact', 'damaged', 'lost'] as const)
  for (const [format, edit] of Object.entries(formats))
    for (const [restoring, other] of [
      ['mn1', 'mn2'],
      ['mn2', 'mn1'],
    ])
      test(`no file goes back in a restore on ${restoring}, from ${format}, if the index is ${index}`, async (t) => {
        const { pair, backup } = await changedPair(t, edit);
        await restore(pair.on(restoring), backup, index);
        // Only mn1 knows the last changes if the index is gone.
        if (restoring === 'mn1' || index === 'intact') t.strictSame(texts(), present);
        for (const host of [other, restoring]) {
          t.strictSame(await pair.activate(host), []);
          t.strictSame(texts(), present, host);
        }
      });

test('a backup without an index takes no file back', async (t) => {
  const { pair } = await changedPair(t);
  await restore(pair, { files: {} }, 'lost');
  t.strictSame(texts(), present);
  t.strictSame(await pair.activate('mn2'), ['/srv/deleted'], 'what only the other host still has is reported');
  t.strictSame([await pair.activate('mn1'), texts()], [[], present]);
});

test('a host that has missed a change, or lost a file, gets it from the backup', async (t) => {
  const pair = await agreedPair(t, before);
  write('/srv/edited', 'two');
  await pair.settle('save');
  const backup = backUp();
  write(pair.on('mn2') && '/srv/same', undefined);
  await restore(pair, backup, 'lost');
  t.strictSame([read('/srv/edited'), read('/srv/same')], ['two', 'one']);
});

test('an edit that was made on both hosts stays in a restore on the passive one', async (t) => {
  const pair = await agreedPair(t, before);
  const backup = backUp();
  for (const host of ['mn2', 'mn1']) write(pair.on(host) && '/srv/edited', 'two');
  await pair.settle('save');
  await pair.compare();
  await restore(pair.on('mn2'), backup, 'lost');
  t.equal(read('/srv/edited'), 'two');
});

test('a file that is taken back reaches the other host', async (t) => {
  const { pair, backup } = await changedPair(t);
  write(pair.on('mn2') && '/srv/edited', 'one');
  await setSavingTimes(['/srv/edited'], Date.now(), Deadline.in(60_000));
  await restore(pair, backup, 'intact');
  t.strictSame([await pair.activate('mn1'), read('/srv/edited'), read('/srv/deleted')], [[], 'one', undefined]);
});

test('a damaged content is not carried into the restored data', async (t) => {
  const { pair, backup } = await changedPair(t);
  for (const name of fs.readdirSync(`${store}/contents`)) write(`${store}/contents/${name}`, 'damaged');
  await restore(pair, backup, 'intact');
  t.strictSame([await pair.activate('mn2'), texts()], [[], present]);
});

test('new hosts get the files of the backup', async (t) => {
  const { pair, backup } = await changedPair(t);
  for (const path of [...paths, '/var/lib/xcatha/host-files.json']) write(path, undefined);
  fs.rmSync(store, { recursive: true });
  for (const [path, text] of Object.entries(backup.files)) write(path, text);
  await keepHostState({}, directory);
  await pair.reboot().settle('start');
  t.strictSame(texts(), ['one', 'one', 'granted', 'one', undefined]);
});
