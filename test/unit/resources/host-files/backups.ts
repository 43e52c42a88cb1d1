import fs from 'node:fs';
import { keepHostState } from '../../../../lib/commands/backup/restore/host-state';
import { directory, read, write } from './pair';

// What a backup and a restore do with the index of a hostPair.

export const store = `${directory}/.xcatha/luggage/host-files`;
const place = `${directory}/before-restore`;

/** The files of the store by path. `edit` changes the text of the index. */
export function backUp(edit = (text: string) => text) {
  const contents = fs.readdirSync(`${store}/contents`).map((name) => `${store}/contents/${name}`);
  const index = `${store}/index.json`;
  const files = { ...Object.fromEntries(contents.map((path) => [path, read(path)])), [index]: edit(read(index)) };
  return { files, time: Date.now() };
}

/** Restores on the current host. */
export async function restore(pair, { files, time }, index: 'intact' | 'damaged' | 'lost'): Promise<void> {
  if (index === 'damaged') write(`${store}/index.json`, '{"origin');
  fs.mkdirSync(place);
  fs.renameSync(`${directory}/.xcatha`, `${place}/.xcatha`);
  for (const [path, text] of Object.entries(files)) {
    write(path, text);
    fs.utimesSync(path, new Date(time), new Date(time));
  }
  await keepHostState({ hasSameHosts: true, aside: index === 'lost' ? undefined : { place, paths: [] } }, directory);
  await pair.settle('save');
}
