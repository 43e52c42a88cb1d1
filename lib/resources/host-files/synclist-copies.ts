import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { tryParseJson } from '../../host/files/json';
import { readLocalFile } from '../../host/files/local-file';
import { realPath } from '../../host/files/path-lookup';
import { bootId } from '../../host/run-state';
import { tryCall } from '../../ocf/failure';
import { recordsDirectory } from '../../xcat/layout';
import { savedStateDirectory } from '../saved-state/saved-state';
import { actionOwnerId } from '../shared-data/owner';
import { LocalFiles, versionOf } from './file-state';
import { isAccountFile } from './own-files';
import type { SettleRequest } from './request';
import { nextVersion, type Store } from './store';

// Release 0.12.0 stored a copy of each active node's sources of synclists, in a directory named after its boot.

type Copies = Record<string, { readonly node: string; readonly digests: Readonly<Record<string, string>> }>;

/** Takes over the files that another node had as the active one, where this host's differ. @throws as Store.commit. */
export async function migrateSynclistCopies(store: Store, { exclusions, deadline }: SettleRequest): Promise<void> {
  const record = join(savedStateDirectory(store.directory), 'synclist-sources.json');
  const top = join(recordsDirectory(store.directory), 'synclist-sources');
  if (!existsSync(record)) return;
  const copies = Object.entries((tryParseJson(readLocalFile(record)) ?? {}) as Copies)
    .filter(([boot, { node }]) => boot !== bootId() && node !== actionOwnerId(undefined).node)
    .flatMap(([boot, { digests }]) => Object.keys(digests).map((name) => ({ name, copy: join(top, boot, name) })));
  const [saved, own] = [new LocalFiles([]), new LocalFiles(exclusions.skipped)];
  const files = { ...store.index.files };
  const whole = store.wholeContents();
  for (const one of copies) {
    const path = tryCall(() => realPath(one.name, '/', exclusions.skipped));
    const copy = realPath(one.copy, '/', []);
    if (path === undefined || copy === undefined) continue;
    await saved.read([copy], deadline);
    await own.read([path], deadline);
    const state = saved.state(copy);
    if (state?.kind !== 'file' || state.content === own.state(path)?.content) continue;
    // That node was active without the management node's latest files.
    if (files[path]?.earlier?.includes(versionOf(state))) continue;
    store.writeContent(saved.flushedBytes(copy), whole);
    const stays = isAccountFile(path) || exclusions.stays(path) || undefined;
    files[path] = nextVersion(files[path], { version: versionOf(state), state, stays, uses: ['source'] });
  }
  if (whole.size > 0) await store.commit({ ...store.index, files }, deadline);
  rmSync(record);
  rmSync(top, { force: true, recursive: true });
}
