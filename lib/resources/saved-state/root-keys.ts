import { rmSync } from 'node:fs';
import { join } from 'node:path';
import {
  type FileOverride,
  makeOverridesPermanent,
  overrideFiles,
  overridesRecordPath,
  restoreOriginals,
} from '../../host/files/file-override';
import { readLocalFile } from '../../host/files/local-file';
import { sharedStorage } from '../../host/storage/storage';
import type { Log } from '../../ocf/log';
import { attachedPaths, dataSetInUse } from '../../xcat/attached-data';
import { servedDirectories, xcatDirectories } from '../../xcat/directories';
import { readSavedSite } from './saved-site';
import type { SavedState } from './saved-state';

const directory = '/root/.ssh';
const keyNames = ['id_rsa', 'id_ecdsa', 'id_ed25519'] as const;
/** The keys that compute nodes accept for root. xcatconfig adds the key of the node that it runs on. */
const authorizedKeys = 'postscripts/_ssh/authorized_keys';
const savedName = 'root-keys';
/** Keys that compute nodes do not accept yet. */
const pendingName = 'root-keys-coming';
export const rootKeyRecordNames = [savedName, pendingName];
const overrideName = 'ssh-before';
/** Records which of this node's own keys are set aside while the management node's keys replace them. */
export const keyOverridesPath = overridesRecordPath(overrideName);

/** Has ssh offer this node's own keys too while they are set aside, because the other host and the site's servers may accept only those. */
const clientConfiguration = '/etc/ssh/ssh_config.d/xcatha.conf';
const asideOf = (file: string) => join(directory, `.${file}.xcatha-local`);

/** The key files, the places where this node's own are set aside, and the configuration that names those. */
export const rootKeyPaths = keyNames
  .flatMap((name) => [name, `${name}.pub`])
  .flatMap((file) => [join(directory, file), asideOf(file)])
  .concat(clientConfiguration);

/** ssh-keygen writes the public key last. */
export const rootPublicKeyPaths = keyNames.map((name) => join(directory, `${name}.pub`));

/** The contents of a private key file and its .pub file. */
interface KeyPair {
  readonly private: string;
  readonly public: string;
}

type KeyName = (typeof keyNames)[number];
type KeyPairs = Readonly<Partial<Record<KeyName, KeyPair>>>;
type KeyMatcher = (pair: KeyPair | undefined) => boolean;

/**
 * Compute nodes accept only the root key of the node on which xCAT was first configured (docs/xcat.md, section 6), so that key moves with
 * the management node. The node that has it saves it; on the other node it replaces root's own key while that node is active. A key that
 * compute nodes already accept is left alone.
 * @throws Failure `storage-*`; Error if a file is in the way; system errors.
 */
export async function restoreRootKeys(savedState: SavedState, log: Log): Promise<void> {
  const [obstacle] = await installAcceptedKeys(savedState, log);
  if (obstacle !== undefined) throw new Error(`${obstacle} is in the way`);
}

/** Returns the files in the way, if they leave this node without any key that compute nodes accept. */
async function installAcceptedKeys(savedState: SavedState, log: Log): Promise<string[]> {
  if (keysAreShared()) return [];
  const isListed = await authorizedKeyMatcher(savedState);
  const saved = await readSaved(savedState, savedName);
  const pending = await readSaved(savedState, pendingName);
  const savedKeys = Object.values(saved);
  // A file that has lost all of the management node's keys has been overwritten, which changes nothing on the compute nodes.
  const isOverwritten = savedKeys.length > 0 && ![...savedKeys, ...Object.values(pending)].some(isListed);
  const admits = isOverwritten ? keyMatcher(savedKeys.map((pair) => pair.public)) : isListed;
  const admitted = (name: KeyName) => [saved[name], pending[name]].find(admits);
  const standIns = keyNames.filter((name) => admitted(name) !== undefined && !admits(localKeyPair(name)));
  const files = standIns.flatMap((name) => filesOf(name, admitted(name)));
  const obstacles = files.length > 0 ? await overrideFiles(overrideName, [...files, offeringOwnKeys()]) : [];
  for (const path of obstacles) log.warning(`root's ssh key was not replaced: ${path} is in the way`);
  if (obstacles.length === 0)
    for (const name of standIns) log.info(`${join(directory, name)} is now the management node's key`);
  await saveRootKeys(savedState);
  if (keyNames.map(localKeyPair).some(admits)) return [];
  log.warning(
    `none of root's ssh keys is in ${authorizedKeys} of site.installdir: this node cannot log in to compute nodes`,
  );
  return obstacles;
}

/**
 * For the deep monitor: says so if the keys that nodes get when they are installed have lost the management node's. A site whose file has
 * never had one of root's keys lets root in by other means. @throws Failure `storage-*`.
 */
export async function unlistedKeyNotice(savedState: SavedState): Promise<string | undefined> {
  if (keysAreShared()) return undefined;
  const isListed = await authorizedKeyMatcher(savedState);
  if (keyNames.map(localKeyPair).some(isListed)) return undefined;
  const saved = await readSaved(savedState, savedName);
  const name = keyNames.find((one) => saved[one] !== undefined);
  if (name === undefined || Object.values(saved).some(isListed)) return undefined;
  return `${authorizedKeys} has lost ${join(directory, name)}.pub, so newly installed nodes may refuse root`;
}

/** Saves the keys of this node that compute nodes accept, for the other nodes. @throws Failure `storage-*`. */
export async function saveRootKeys(savedState: SavedState): Promise<void> {
  if (keysAreShared()) return;
  const admits = await authorizedKeyMatcher(savedState);
  const saved = await readSaved(savedState, savedName);
  const fresh = localKeyPairs().filter(([name, own]) => admits(own) && !admits(saved[name]));
  if (fresh.length > 0) await savedState.write(savedName, { ...saved, ...Object.fromEntries(fresh) });
}

/**
 * Saves new keys of the management node that compute nodes do not accept yet. `updatenode -k` distributes them later, without changing any
 * local file that could trigger a save. @throws Failure `storage-*`.
 */
export async function savePendingRootKeys(savedState: SavedState): Promise<void> {
  if (keysAreShared()) return;
  const admits = await authorizedKeyMatcher(savedState);
  const coming = localKeyPairs().filter(([, own]) => !admits(own));
  if (coming.length > 0) await savedState.write(pendingName, Object.fromEntries(coming));
}

/** Restores this node's own keys, byte for byte. Throws system errors. */
export async function revertRootKeys(log: Log): Promise<void> {
  for (const path of await restoreOriginals(overrideName)) {
    log.warning(
      `root's ssh key was changed while this node was the management node and is kept; the node's original key is ${path}`,
    );
  }
}

/**
 * Makes the accepted key permanent on a node that keeps running xCAT on its own disk. Returns the paths where its previous key is kept.
 * @throws Failure `storage-*`; system errors.
 */
export async function makeRootKeysPermanent(savedState: SavedState, log: Log): Promise<string[]> {
  await installAcceptedKeys(savedState, log);
  rmSync(clientConfiguration, { force: true });
  return makeOverridesPermanent(overrideName);
}

/** Returns a test for whether compute nodes accept a key. */
async function authorizedKeyMatcher(savedState: SavedState): Promise<KeyMatcher> {
  const { install } = servedDirectories(await readSavedSite(savedState));
  const texts: string[] = [];
  // xcatconfig writes below /install unless told otherwise, whatever the site table says.
  for (const top of new Set([xcatDirectories.install.path, install])) {
    const text = await sharedStorage(dataSetInUse()?.directory ?? top, savedState.deadline).read(
      join(top, authorizedKeys),
    );
    texts.push(text ?? '');
  }
  return keyMatcher(texts);
}

/** Returns a test for whether one of the texts has a public key. */
function keyMatcher(texts: readonly string[]): KeyMatcher {
  const words = new Set(texts.flatMap((text) => text.split(/\s+/)));
  // Compare only the key data: the options, type and comment around it may differ.
  const keyOf = (pair: KeyPair) => pair.public.trim().split(/\s+/)[1] ?? '';
  return (pair) => pair !== undefined && keyOf(pair) !== '' && words.has(keyOf(pair));
}

/** A site may have put /root/.ssh itself on the shared data. */
function keysAreShared(): boolean {
  return attachedPaths().some(({ path }) => `${directory}/`.startsWith(`${path}/`));
}

async function readSaved(savedState: SavedState, name: string): Promise<KeyPairs> {
  return ((await savedState.read(name)) ?? {}) as KeyPairs;
}

function localKeyPairs(): (readonly [KeyName, KeyPair])[] {
  return keyNames.flatMap((name) => {
    const own = localKeyPair(name);
    return own ? [[name, own] as const] : [];
  });
}

function localKeyPair(name: string): KeyPair | undefined {
  const privateKey = readLocalFile(join(directory, name));
  const publicKey = readLocalFile(join(directory, `${name}.pub`));
  if (privateKey === undefined || publicKey === undefined) return undefined;
  return { private: privateKey, public: publicKey };
}

/** Once it is given any key, ssh no longer tries its default ones, so they come first. It passes over those that do not exist. */
function offeringOwnKeys(): FileOverride {
  const defaults = [...keyNames, 'id_ecdsa_sk', 'id_ed25519_sk', 'id_dsa'].map((name) => join(directory, name));
  const keys = [...defaults, ...keyNames.map(asideOf)].map((path) => `  IdentityFile ${path}\n`).join('');
  return {
    path: clientConfiguration,
    text: `# Written by xcatha while this node is active.\nMatch localuser root\n${keys}`,
    mode: 0o644,
  };
}

function filesOf(name: string, pair: KeyPair | undefined) {
  if (!pair) return [];
  return [
    { path: join(directory, name), text: pair.private, mode: 0o600 },
    { path: join(directory, `${name}.pub`), text: pair.public, mode: 0o644 },
  ];
}
