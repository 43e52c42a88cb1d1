import { existsSync, statSync } from 'node:fs';
import { installFile, removeFile } from '../../host/files/atomic-file';
import { anyText, ifValid, tryParseJson } from '../../host/files/json';
import { readLocalFile } from '../../host/files/local-file';
import { Failure } from '../../ocf/failure';

/** The local record of which set this node belongs to. */
const localSetFile = '/var/lib/xcatha/set.json';

/** The set that this node was set up for, or undefined when xcatha-setup has not run here. @throws Failure `bad-set-record`. */
export function localSetId(): string | undefined {
  const text = readLocalFile(localSetFile);
  if (text === undefined) return undefined;
  const record = ifValid<{ readonly set: string }>(tryParseJson(text), { set: anyText });
  if (record) return record.set;
  const advice = `write {"set":"ID"} there, with the ID that .xcatha/manifest.json on the shared directory has`;
  throw new Failure('bad-set-record', `${localSetFile} is damaged; it says which data set this node is for: ${advice}`);
}

/** Whether xcatha-setup has run here. Never throws. */
export function isSetUp(): boolean {
  return existsSync(localSetFile);
}

/** When this node was set up. Throws system errors. */
export function setUpTime(): Date | undefined {
  return statSync(localSetFile, { throwIfNoEntry: false })?.mtime;
}

/** Records which data set this node belongs to; undefined removes the record. Throws system errors. */
export async function writeLocalSetId(set: string | undefined): Promise<void> {
  if (set === undefined) return removeFile(localSetFile);
  await installFile(localSetFile, `${JSON.stringify({ set })}\n`);
}
