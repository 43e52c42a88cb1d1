import { join } from 'node:path';
import {
  makeOverridesPermanent,
  overrideFiles,
  overridesRecordPath,
  restoreOwnFiles,
} from '../host/files/file-override';
import { readLocalFile } from '../host/files/local-file';
import type { Log } from '../ocf/log';
import { attachedSet, currentAttachments } from '../xcat/attached';
import { readShared } from '../xcat/manifest';
import type { RoleState } from './role-state';
import { readSavedSite } from './saved-site';

const directory = '/root/.ssh';
const keyNames = ['id_rsa', 'id_ecdsa', 'id_ed25519'] as const;
/** The keys that compute nodes let in as root; xcatconfig puts there the one of the node that it runs on. */
const authorizedKeys = 'postscripts/_ssh/authorized_keys';
const savedName = 'root-keys';
/** Keys that compute nodes do not let in yet. */
const pendingName = 'root-keys-coming';
const overrideName = 'ssh-before';
/** Where it is kept which keys of this node's own wait, while the management node's stand in their place. */
export const keysRecord = overridesRecordPath(overrideName);

/** A key of root's in its two halves, as the files hold them. */
interface KeyPair {
  readonly private: string;
  readonly public: string;
}

type KeyName = (typeof keyNames)[number];
type KeyPairs = Readonly<Partial<Record<KeyName, KeyPair>>>;

/**
 * Compute nodes accept the root key of the node on which xCAT was first configured, so that the other node cannot log in to them
 * (docs/xcat.md, section 6). So that key moves with the management node: the node that has it saves it, and on the other node it
 * stands in for root's own key meanwhile. A key that compute nodes already accept is left alone.
 * @throws Failure `storage-*`; system errors.
 */
export async function restoreRootKeys(roleState: RoleState, log: Log): Promise<void> {
  if (keysAreShared()) return;
  const admits = await authorizedKeyMatcher(roleState);
  const saved = await Promise.all([savedName, pendingName].map((name) => readSaved(roleState, name)));
  const admitted = (name: KeyName) => saved.map((pairs) => pairs[name]).find((pair) => pair && admits(pair));
  const standIns = keyNames.filter((name) => {
    const own = localKeyPair(name);
    return admitted(name) !== undefined && !(own && admits(own));
  });
  const files = standIns.flatMap((name) => filesOf(name, admitted(name)));
  const obstacles = files.length > 0 ? await overrideFiles(overrideName, files) : [];
  for (const path of obstacles) log.warning(`root's ssh key was not replaced: ${path} is in the way`);
  if (obstacles.length === 0)
    for (const name of standIns) log.info(`${join(directory, name)} is the management node's now`);
  await saveRootKeys(roleState);
  if (!keyNames.map(localKeyPair).some((pair) => pair && admits(pair))) {
    log.warning(
      `none of root's ssh keys is in ${authorizedKeys} of site.installdir: this node cannot log in to compute nodes`,
    );
  }
}

/** Saves the keys of this node that compute nodes accept, for the other nodes. @throws Failure `storage-*`. */
export async function saveRootKeys(roleState: RoleState): Promise<void> {
  if (keysAreShared()) return;
  const admits = await authorizedKeyMatcher(roleState);
  const saved = await readSaved(roleState, savedName);
  const fresh = keyNames.flatMap((name) => {
    const [own, other] = [localKeyPair(name), saved[name]];
    return own && admits(own) && !(other && admits(other)) ? [[name, own] as const] : [];
  });
  if (fresh.length > 0) await roleState.write(savedName, { ...saved, ...Object.fromEntries(fresh) });
}

/**
 * Saves new keys of the management node that compute nodes do not accept yet: `updatenode -k` makes them do so later, and changes no
 * file here that would tell. @throws Failure `storage-*`.
 */
export async function savePendingRootKeys(roleState: RoleState): Promise<void> {
  if (keysAreShared()) return;
  const admits = await authorizedKeyMatcher(roleState);
  const coming = keyNames.flatMap((name) => {
    const own = localKeyPair(name);
    return own && !admits(own) ? [[name, own] as const] : [];
  });
  if (coming.length > 0) await roleState.write(pendingName, Object.fromEntries(coming));
}

/** Removes the saved keys. @throws Failure `storage-*`. */
export async function dropRootKeys(roleState: RoleState): Promise<void> {
  for (const name of [savedName, pendingName]) await roleState.remove(name);
}

/** Restores this node's own keys, byte for byte. Throws system errors. */
export async function restoreOwnRootKeys(log: Log): Promise<void> {
  for (const path of await restoreOwnFiles(overrideName)) {
    log.warning(
      `root's ssh key was changed while this node was the management node and is kept; the node's original key is ${path}`,
    );
  }
}

/**
 * Makes the accepted key permanent on a node that goes on with xCAT on its own disk. Returns the paths where its former key is kept. @throws Failure `storage-*`; system errors.
 */
export async function makeRootKeysPermanent(roleState: RoleState, log: Log): Promise<string[]> {
  await restoreRootKeys(roleState, log);
  return makeOverridesPermanent(overrideName);
}

/** Whether a key is among those that compute nodes let in. */
async function authorizedKeyMatcher(roleState: RoleState): Promise<(pair: KeyPair) => boolean> {
  const { installDirectory = '/install' } = await readSavedSite(roleState);
  const words = new Set<string>();
  // xcatconfig writes below /install unless told otherwise, whatever the site table says.
  for (const top of new Set(['/install', installDirectory])) {
    const text = await readShared(attachedSet()?.directory ?? top, join(top, authorizedKeys), roleState.deadline);
    for (const word of text?.split(/\s+/) ?? []) words.add(word);
  }
  // The key proper: what stands before and behind it (options, type, a comment) may differ.
  const keyOf = (pair: KeyPair) => pair.public.trim().split(/\s+/)[1] ?? '';
  return (pair) => keyOf(pair) !== '' && words.has(keyOf(pair));
}

/** A site may have root's directory itself on the shared data. */
function keysAreShared(): boolean {
  return currentAttachments().some(({ path }) => `${directory}/`.startsWith(`${path}/`));
}

async function readSaved(roleState: RoleState, name: string): Promise<KeyPairs> {
  return ((await roleState.read(name)) ?? {}) as KeyPairs;
}

function localKeyPair(name: string): KeyPair | undefined {
  const [own, other] = [name, `${name}.pub`].map((file) => readLocalFile(join(directory, file)));
  return own === undefined || other === undefined ? undefined : { private: own, public: other };
}

function filesOf(name: string, pair: KeyPair | undefined) {
  if (!pair) return [];
  return [
    { path: join(directory, name), text: pair.private, mode: 0o600 },
    { path: join(directory, `${name}.pub`), text: pair.public, mode: 0o644 },
  ];
}
