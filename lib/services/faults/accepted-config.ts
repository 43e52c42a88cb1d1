import { join } from 'node:path';
import { withFields } from '../../host/files/json';
import { withLockOrTimeout } from '../../host/lock';
import { bootId } from '../../host/run-state';
import type { RoleState } from '../../role-state/role-state';
import type { SiteTable } from '../../xcat/client';
import type { ServiceName } from '../catalogue';
import { newKeptDirectory, runOnStorage } from '../data/directories';
import { afterMove, formerHostsFor } from '../data/peer-addresses';
import { accountsOf, dataOf, saveServiceFiles } from '../data/record';
import { restoreFile } from '../data/restore';
import {
  type ConfiguredInterfaces,
  configuredInterfaces,
  interfacesHere,
  renamingFor,
  withRenamedInterfaces,
} from '../dhcp/interface-names';
import type { ServiceInstance } from '../selection';
import type { Configuration, Files } from './configuration';
import { note, notesOf } from './notes';

/** The copy, in the role state, of the last configuration that a service has accepted. */
export interface AcceptedConfig extends ConfiguredInterfaces, Pick<Configuration, 'files' | 'digest'> {
  readonly unit: string | undefined;
  /** The boot id of the node that last ran the service. A start under another one is a takeover. */
  readonly boot: string;
}

/** Undefined if there is none for this server program, as just after an upgrade of xcatha. @throws Failure `storage-*`. */
export async function readAccepted(
  { name, units }: ServiceInstance,
  roleState: RoleState,
): Promise<AcceptedConfig | undefined> {
  const accepted = withFields<AcceptedConfig>(await roleState.read(`accepted-${name}`), {
    files: 'object',
    digest: 'string',
    boot: 'string',
  });
  return accepted?.unit === units[0] ? accepted : undefined;
}

/** @throws Failure `storage-*`. */
export function saveAccepted(
  { name, units: [unit] }: ServiceInstance,
  { files, digest }: Configuration,
  roleState: RoleState,
): Promise<void> {
  const interfaces = name === 'dhcpd' ? configuredInterfaces(Object.values(files), interfacesHere()) : {};
  const accepted: AcceptedConfig = { unit, boot: bootId(), digest, ...interfaces, files };
  // A monitor and the unit's hook may save at the same time.
  return withLockOrTimeout('/run/xcatha-accepting.lock', roleState.deadline, () =>
    roleState.write(`accepted-${name}`, accepted),
  );
}

/** Returns the accepted files with this node's interfaces and addresses; none if they do not fit it. @throws Failure `storage-*`. */
export async function adaptedFiles(
  { name }: ServiceInstance,
  accepted: AcceptedConfig,
  { master }: SiteTable,
  roleState: RoleState,
): Promise<Files> {
  const data = await dataOf(name, roleState);
  const renaming = renamingFor(accepted, interfacesHere());
  if (!data || !renaming) return {};
  const hosts = await formerHostsFor(master, roleState);
  const adapted = Object.entries(accepted.files).map(([path, former]) => {
    const text = withRenamedInterfaces(former, renaming);
    return [path, data.namesNode?.includes(path) ? afterMove(text, hosts, name) : text];
  });
  return Object.fromEntries(adapted);
}

/** Copies the files that differ from `wanted` to a new directory. Returns it, and their texts. @throws Failure `storage-*`. */
export async function keepEdits(
  { name }: ServiceInstance,
  wanted: Files,
  { directory, storage }: RoleState,
): Promise<{ readonly kept: string; readonly edits: Files }> {
  const kept = newKeptDirectory(directory, name);
  const edits: Record<string, string> = {};
  for (const [path, text] of Object.entries(wanted)) {
    const found = await storage.read(path);
    if (found === null || found === text) continue;
    await storage.write(join(kept, path), found);
    edits[path] = found;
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
export async function readKeptEdits(name: ServiceName, roleState: RoleState): Promise<KeptEdit[]> {
  const { storage } = roleState;
  const stored = await roleState.read(`kept-${name}`);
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
export function saveKeptEdits(name: ServiceName, edits: readonly KeptEdit[], roleState: RoleState): Promise<void> {
  return roleState.write(`kept-${name}`, edits);
}

/** Has the monitors report the edits that have not been dealt with, and forgets the others. @throws Failure `storage-*`. */
export async function noteKeptEdits(name: ServiceName, roleState: RoleState, resource: string): Promise<void> {
  const { message: notice = '', kept } = notesOf(resource)[name]?.replaced ?? {};
  if (kept) await saveKeptEdits(name, [{ message: notice, kept, paths: [] }], roleState);
  if (!(await roleState.read(`kept-${name}`))) return note(resource, name, { replaced: undefined });
  const edits = await readKeptEdits(name, roleState);
  await (edits.length > 0 ? saveKeptEdits(name, edits, roleState) : roleState.remove(`kept-${name}`));
  const message = edits.map((edit) => edit.message).join('; ');
  note(resource, name, { replaced: message ? { message } : undefined });
}

/** Replaces configuration files of a service, each atomically. @throws Failure `storage-*`; system errors. */
export async function installFiles({ name }: ServiceInstance, files: Files, roleState: RoleState): Promise<void> {
  const { storage } = roleState;
  const data = await dataOf(name, roleState);
  if (!data) return;
  const accounts = accountsOf(data);
  const [group = 0] = Object.values(accounts.groups);
  for (const [path, text] of Object.entries(files)) {
    const found = await storage.read(path);
    if (found === text) continue;
    if (data.files?.includes(path)) {
      await restoreFile(path, text, accounts);
      continue;
    }
    const create = ['/usr/bin/install', '-D', `--group=${group}`, '--mode=0640', '--', '/dev/null', path];
    if (found === null) await runOnStorage(storage, create);
    const { stdout: target } = await storage.run(['/usr/bin/realpath', '--', path]);
    await storage.write(target.trimEnd() || path, text);
  }
  await saveServiceFiles([name], roleState);
}
