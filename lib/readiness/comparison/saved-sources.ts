import { statSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { type Finding, shortListText, warning } from '../../findings/finding';
import { makeBackupDirectory, remedy } from '../../findings/remedy';
import { Fingerprinter } from '../../host/files/fingerprint';
import { parentDirs } from '../../host/files/paths';
import { runOk } from '../../host/programs/run';
import { shellWord } from '../../host/programs/shell-word';
import { bootId } from '../../host/run-state';
import type { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import { openSavedState, type SavedState } from '../../resources/saved-state/saved-state';
import { actionOwnerId } from '../../resources/shared-data/owner';
import { attachedPaths } from '../../xcat/attached-data';
import { recordsDirectory } from '../../xcat/layout';
import { isAccountFile } from './compared-paths';
import { type Listing, sharedStorageMarker } from './listing';
import { readHeaders } from './report';
import { mayHang } from './scan';

// The sources of synclists stay on each host, and a dead host cannot be compared. So the active node keeps a copy of its sources on the
// shared storage. The next one drops that copy once its own files are the same, and until then reports those that are not.

/** The sources of one host. */
interface Copy {
  readonly node: string;
  /** The scope's sources, with wildcards. */
  readonly patterns: readonly string[];
  /** By path, as in the host's listing. */
  readonly digests: Readonly<Record<string, string>>;
}

const recordName = 'synclist-sources';
/** A synclist may name a whole tree of software, which must not fill the shared storage. */
const limitBytes = 100 * 1024 * 1024;
/** For how many files a finding has commands. */
const namedLimit = { diff: 3, copy: 20 };

function copiesDirectory({ directory }: SavedState): string {
  return join(recordsDirectory(directory), recordName);
}

/** The copies that still exist, by the name of their directory, which is the id of the boot in which they were made. */
async function readCopies(state: SavedState): Promise<Record<string, Copy>> {
  const copies = Object.entries(((await state.read(recordName)) ?? {}) as Record<string, Copy>);
  if (copies.length === 0) return {};
  const kinds = await state.storage.kinds(copies.map(([boot]) => join(copiesDirectory(state), boot)));
  return Object.fromEntries(copies.filter((_, at) => kinds[at] === 'directory'));
}

/** The part of a copy that differs from this host's files. */
function differingPart(copy: Copy, key: Buffer, { directory, deadline }: SavedState): Copy {
  const wanted = new Set(Object.keys(copy.digests).flatMap((name) => [name, ...parentDirs(name)]));
  const skipped = mayHang({ directory, shared: attachedPaths().map(({ path }) => path) });
  const printer = new Fingerprinter(key, {}, { files: wanted.size, reading: deadline, skipped });
  const { files } = printer.list({ patterns: copy.patterns, isLeftOut: (name) => !wanted.has(name) });
  const differing = Object.entries(copy.digests).filter(([name, digest]) => files[name]?.[0] !== digest);
  return { ...copy, digests: Object.fromEntries(differing) };
}

/** The digests of the listed sources that fit into the limit, the smallest first. */
function digestsToSave({ sections: { synclists } }: Listing): Copy['digests'] {
  const files = Object.entries(synclists.files).flatMap(([name, [digest]]) => {
    const stats = digest === sharedStorageMarker ? undefined : tryCall(() => statSync(name));
    return stats?.isFile() ? [{ name, digest, size: stats.size }] : [];
  });
  const digests: Record<string, string> = {};
  let total = 0;
  for (const { name, digest, size } of files.sort((one, other) => one.size - other.size)) {
    total += size;
    if (total <= limitBytes) digests[name] = digest;
  }
  return digests;
}

/**
 * On the active node, updates the copy of its sources, and drops what it has too from the other copies. Returns whether any of those
 * remain. @throws Failure `storage-*`; as runOk.
 */
export async function saveSources(listing: Listing, key: Buffer, deadline: Deadline): Promise<boolean> {
  const state = await openSavedState(undefined, deadline);
  if (!state) return false;
  const top = copiesDirectory(state);
  const { [bootId()]: saved, ...others } = await readCopies(state);
  const unsettled: Record<string, Copy> = {};
  for (const [boot, copy] of Object.entries(others)) {
    const rest = differingPart(copy, key, state);
    if (Object.keys(rest.digests).length > 0) unsettled[boot] = rest;
    else await runOk('rm', ['-rf', join(top, boot)], { deadline });
  }
  const { node } = actionOwnerId(undefined);
  const own: Copy = { node, patterns: listing.scope.tables?.sources ?? [], digests: digestsToSave(listing) };
  const names = Object.keys(own.digests);
  const isChanged = !isDeepStrictEqual(own.digests, saved?.digests ?? {});
  if (isChanged) {
    if ((await state.storage.kinds([top]))[0] === 'absent') await runOk('mkdir', ['-m', '700', top], { deadline });
    const options = ['-aHS', '--checksum', '--copy-links', '--from0', '--files-from=-'];
    await runOk('rsync', [...options, '/', join(top, bootId())], { input: names.join('\0'), deadline });
    await runOk('sync', ['--file-system', top], { deadline });
  }
  if (isChanged || !isDeepStrictEqual(unsettled, others))
    await state.write(recordName, { ...unsettled, [bootId()]: own });
  return Object.keys(unsettled).length > 0;
}

/** On the active node, the sources that differ from those of an earlier one. @throws Failure `storage-*`. */
export async function unsettledSources(key: Buffer | undefined, deadline: Deadline): Promise<Finding[]> {
  const state = await openSavedState(undefined, deadline);
  if (!state || !key) return [];
  const { [bootId()]: _, ...others } = await readCopies(state);
  return Object.entries(others).flatMap(([boot, copy]) => {
    const names = Object.keys(differingPart(copy, key, state).digests).sort();
    return names.length > 0 ? [unsettledFinding(copy.node, join(copiesDirectory(state), boot), names)] : [];
  });
}

/** For a passive node, which cannot read the active one's files. */
export async function unsettledSourcesElsewhere(key: Buffer | undefined, deadline: Deadline): Promise<Finding[]> {
  const heads = [...(await readHeaders(key, deadline))];
  return heads
    .filter(([, head]) => typeof head === 'object' && head.hasUnsettledSources && head.boot !== bootId())
    .map(([node]) =>
      warning(
        `${node} would distribute other files than an earlier active node`,
        remedy`to see which ${{ command: 'xcatha-setup status', host: node }}`,
      ),
    );
}

export function unsettledFinding(node: string, copy: string, names: readonly string[]): Finding {
  const diffs = names.slice(0, namedLimit.diff).map((name) => {
    const command = `diff -uN ${shellWord(name)} ${shellWord(copy + name)}`;
    return remedy`to see how ${name} differs: ${{ command }}`;
  });
  const copied = names.filter((name) => !isAccountFile(name)).slice(0, namedLimit.copy);
  const sources = copied.map((name) => shellWord(`${copy}/.${name}`)).join(' ');
  const take = `old=$(${makeBackupDirectory}) && rsync -acR --no-implied-dirs ${sources} / --backup --backup-dir="$old"`;
  const keep = `mv -v ${shellWord(copy)} "$(${makeBackupDirectory})"`;
  return warning(
    `updatenode -F and packimage would distribute other files than when ${node} was active: ${shortListText(names)}`,
    [
      ...diffs,
      copied.length > 0 ? remedy`to take the saved files: ${{ command: take }}` : [],
      names.some(isAccountFile)
        ? remedy`add the missing accounts with the same ids (a copy would replace the system accounts); then, to keep this host's files: ${{ command: keep }}`
        : remedy`or, to keep this host's files: ${{ command: keep }}`,
    ],
  );
}
