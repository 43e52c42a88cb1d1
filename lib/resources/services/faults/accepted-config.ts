import { join } from 'node:path';
import { anyObject, anyText, ifValid } from '../../../host/files/json';
import { withLockOrTimeout } from '../../../host/lock';
import { bootId, locks } from '../../../host/run-state';
import type { SiteTable } from '../../../xcat/client';
import type { SavedState } from '../../saved-state/saved-state';
import type { ServiceName } from '../catalogue';
import { createWithGroup, newArchiveDirectory } from '../data/directories';
import { peerReplacements, readdressConfig } from '../data/peer-addresses';
import { saveServiceFiles, serviceAccounts, serviceDataPaths } from '../data/record';
import { restoreFile } from '../data/restore';
import {
  type ConfiguredInterfaces,
  configuredInterfaces,
  localInterfaces,
  nicRenaming,
  renameInterfaces,
} from '../dhcp/interface-names';
import type { ServiceInstance } from '../selection';
import type { Configuration, FileTexts } from './configuration';
import { cacheDiagnosis, diagnosesOf } from './diagnosis-cache';

/** The copy, in the saved state, of the last configuration that a service has accepted. */
export interface AcceptedConfig extends ConfiguredInterfaces, Pick<Configuration, 'files' | 'digest'> {
  readonly unit: string | undefined;
  /** The boot id of the node that last ran the service. A start under another one is a takeover. */
  readonly boot: string;
}

/** Undefined if there is none for this server program, as just after an upgrade of xcatha. @throws Failure `storage-*`. */
export async function readAcceptedConfig(
  { name, units }: ServiceInstance,
  savedState: SavedState,
): Promise<AcceptedConfig | undefined> {
  const accepted = ifValid<AcceptedConfig>(await savedState.read(`accepted-${name}`), {
    files: anyObject,
    digest: anyText,
    boot: anyText,
  });
  return accepted?.unit === units[0] ? accepted : undefined;
}

/** @throws Failure `storage-*`. */
export function saveAcceptedConfig(
  { name, units: [unit] }: ServiceInstance,
  { files, digest }: Configuration,
  savedState: SavedState,
): Promise<void> {
  const interfaces = name === 'dhcpd' ? configuredInterfaces(Object.values(files), localInterfaces()) : {};
  const accepted: AcceptedConfig = { unit, boot: bootId(), digest, ...interfaces, files };
  return withLockOrTimeout(locks.acceptConfig, savedState.deadline, () =>
    savedState.write(`accepted-${name}`, accepted),
  );
}

/** Returns the accepted files with this node's interfaces and addresses; none if they do not fit it. @throws Failure `storage-*`. */
export async function acceptedFilesForNode(
  { name }: ServiceInstance,
  accepted: AcceptedConfig,
  { master }: SiteTable,
  savedState: SavedState,
): Promise<FileTexts> {
  const data = await serviceDataPaths(name, savedState);
  const renaming = nicRenaming(accepted, localInterfaces());
  if (!data || !renaming) return {};
  const hosts = await peerReplacements(master, savedState);
  const adapted = Object.entries(accepted.files).map(([path, former]) => {
    const text = renameInterfaces(former, renaming);
    return [path, data.namesNode?.includes(path) ? readdressConfig(text, hosts, name) : text];
  });
  return Object.fromEntries(adapted);
}

/** Copies the files that differ from `wanted` to a new directory. Returns it, and their texts. @throws Failure `storage-*`. */
export async function backUpEdits(
  { name }: ServiceInstance,
  wanted: FileTexts,
  { directory, storage }: SavedState,
): Promise<{ readonly kept: string; readonly edits: FileTexts }> {
  const kept = newArchiveDirectory(directory, name);
  const edits: Record<string, string> = {};
  for (const [path, text] of Object.entries(wanted)) {
    const currentText = await storage.read(path);
    if (currentText === null || currentText === text) continue;
    await storage.write(join(kept, path), currentText);
    edits[path] = currentText;
  }
  return { kept, edits };
}

/** The notice about an edit that a takeover has set aside: the directory `kept` has copies of `paths`. It follows the management node. */
interface KeptEdit {
  readonly message: string;
  readonly kept: string;
  readonly paths: readonly string[];
}

/** Returns the edits that still have a copy which differs from the file in use, or, without paths, their directory. @throws Failure `storage-*`. */
export async function readEditBackups(name: ServiceName, savedState: SavedState): Promise<KeptEdit[]> {
  const { storage } = savedState;
  const stored = await savedState.read(`kept-${name}`);
  const open = new Set<KeptEdit>();
  for (const edit of Array.isArray(stored) ? (stored as KeptEdit[]) : []) {
    if (edit.paths.length === 0 && (await storage.kinds([edit.kept]))[0] !== 'absent') open.add(edit);
    for (const path of edit.paths) {
      const copy = await storage.read(join(edit.kept, path));
      if (copy !== null && copy !== (await storage.read(path))) open.add(edit);
    }
  }
  return [...open];
}

/** @throws Failure `storage-*`. */
export function saveEditBackups(name: ServiceName, edits: readonly KeptEdit[], savedState: SavedState): Promise<void> {
  return savedState.write(`kept-${name}`, edits);
}

/** Has the monitors report the edits that have not been dealt with, and forgets the others. @throws Failure `storage-*`. */
export async function reportEditBackups(name: ServiceName, savedState: SavedState, resource: string): Promise<void> {
  const { message: notice = '', kept } = diagnosesOf(resource)[name]?.replaced ?? {};
  if (kept) await saveEditBackups(name, [{ message: notice, kept, paths: [] }], savedState);
  if (!(await savedState.read(`kept-${name}`))) return cacheDiagnosis(resource, name, { replaced: undefined });
  const edits = await readEditBackups(name, savedState);
  await (edits.length > 0 ? saveEditBackups(name, edits, savedState) : savedState.remove(`kept-${name}`));
  const message = edits.map((edit) => edit.message).join('; ');
  cacheDiagnosis(resource, name, { replaced: message ? { message } : undefined });
}

/** Replaces configuration files of a service, each atomically. @throws Failure `storage-*`; system errors. */
export async function installFiles({ name }: ServiceInstance, files: FileTexts, savedState: SavedState): Promise<void> {
  const { storage } = savedState;
  const data = await serviceDataPaths(name, savedState);
  if (!data) return;
  const accounts = serviceAccounts(data);
  for (const [path, text] of Object.entries(files)) {
    const currentText = await storage.read(path);
    if (currentText === text) continue;
    if (data.files?.includes(path)) {
      await restoreFile(path, text, accounts);
      continue;
    }
    if (currentText === null) await createWithGroup('file', path, accounts, storage);
    const { stdout: target } = await storage.run(['/usr/bin/realpath', '--', path]);
    await storage.write(target.trimEnd() || path, text);
  }
  await saveServiceFiles([name], savedState);
}
