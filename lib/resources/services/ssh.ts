import { mkdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { replaceFile } from '../../host/files/atomic-file';
import { anyList, ifValid } from '../../host/files/json';
import { listDir, readLocalFile } from '../../host/files/local-file';
import { ipFamily } from '../../host/network/ip-address';
import { isInstalled, run, runOk, runToEnd } from '../../host/programs/run';
import { runFiles } from '../../host/run-state';
import { type SshdSettings, sshdRuns, sshdSettings, sshPortsAt } from '../../host/sshd';
import { Deadline } from '../../ocf/deadline';
import type { SavedState } from '../saved-state/saved-state';

// sshd cannot choose its host key by address, and a second sshd cannot bind a port that the host's own holds for all addresses. So an
// nftables rule hands connections to a virtual address to xcatha-ssh.socket, without changing a packet: firewalls and `Match` see the
// usual port. The rule stays in place on the passive node, where it matches nothing, so a takeover has nothing to do.

export const sshSocket = 'xcatha-ssh.socket';
export const sshDirectory = '/etc/ssh/xcatha';
/** Where that socket listens. */
export const sshSocketPort = 10922;
const table = 'xcatha_ssh';
/** The environment of xcatha-ssh@.service, in `sshDirectory`. */
const settingsName = 'settings';
export const hostKeysRecordName = 'ssh-host-keys';
const ruleLoadingLimitMs = 30_000;

/** The texts of the management node's private host keys, and of their certificates. */
export interface HostKeys {
  readonly keys: readonly string[];
  readonly certificates: readonly string[];
}

/** Texts by file name. */
type Files = Readonly<Record<string, string>>;

/** The keys that this host's sshd presents. @throws Failure as sshdSettings. */
export async function localHostKeys(deadline: Deadline): Promise<HostKeys> {
  const { hostKeys, certificates } = await sshdSettings([], deadline);
  const texts = (paths: readonly string[]) => paths.flatMap((path) => readLocalFile(path) ?? []);
  return { keys: texts(hostKeys), certificates: texts(certificates) };
}

/** @throws Failure `storage-*`. */
export async function savedHostKeys(savedState: SavedState): Promise<HostKeys | undefined> {
  return ifValid<HostKeys>(await savedState.read(hostKeysRecordName), { keys: anyList, certificates: anyList });
}

/** Saves the keys for the other nodes; undefined removes them. @throws Failure `storage-*`. */
export function saveHostKeys(keys: HostKeys | undefined, savedState: SavedState): Promise<void> {
  return keys ? savedState.write(hostKeysRecordName, keys) : savedState.remove(hostKeysRecordName);
}

/** Returns the files that `sshDirectory` must hold. The settings come last, because the socket starts only if they exist. */
export function sshFiles({ keys, certificates }: HostKeys, addresses: readonly string[]): Files {
  const files = [
    ...keys.map((text, index) => ({ option: '-h', name: `ssh_host_${index + 1}_key`, text })),
    ...certificates.map((text, index) => ({ option: '-c', name: `ssh_host_${index + 1}-cert.pub`, text })),
  ];
  const options = files.flatMap(({ option, name }) => [option, join(sshDirectory, name)]);
  return {
    ...Object.fromEntries(files.map(({ name, text }) => [name, text])),
    [settingsName]: `# Written by xcatha-setup.\nHOST_KEYS="${options.join(' ')}"\nADDRESSES="${addresses.join(' ')}"\n`,
  };
}

/** Returns the files that `sshDirectory` holds now. */
export function installedSshFiles(): Files {
  return Object.fromEntries(listDir(sshDirectory).map((name) => [name, readLocalFile(join(sshDirectory, name)) ?? '']));
}

/** Installs the files and starts the socket, now and with sshd. @throws Failure as runOk; system errors. */
export async function installSsh(files: Files, deadline: Deadline): Promise<void> {
  mkdirSync(sshDirectory, { recursive: true, mode: 0o700 });
  for (const [name, text] of Object.entries(files)) await replaceFile(join(sshDirectory, name), text, 0o600);
  for (const name of listDir(sshDirectory)) if (!(name in files)) rmSync(join(sshDirectory, name));
  await sshdSettings(setting('HOST_KEYS'), deadline);
  for (const verb of ['enable', 'restart']) await runOk('systemctl', [verb, sshSocket], { deadline });
}

/** The addresses in the installed files. */
export function sshAddresses(): string[] {
  return setting('ADDRESSES');
}

/** Changes the addresses in the installed files, and in the rule if the socket runs. @throws Failure as runOk; system errors. */
export async function setSshAddresses(addresses: readonly string[], deadline: Deadline): Promise<void> {
  const file = join(sshDirectory, settingsName);
  await replaceFile(file, (readLocalFile(file) ?? '').replace(/^ADDRESSES=.*/m, `ADDRESSES="${addresses.join(' ')}"`));
  await runOk('systemctl', ['try-restart', sshSocket], { deadline });
}

/** Open connections stay. Throws system errors. */
export async function uninstallSsh(deadline: Deadline): Promise<void> {
  await run('systemctl', ['disable', '--now', sshSocket], { deadline });
  await run('systemctl', ['reset-failed', sshSocket], { deadline });
  for (const path of [sshDirectory, runFiles.sshKeyOptions]) rmSync(path, { recursive: true, force: true });
}

/** Run by the socket once it listens. Where this fails, the socket is closed again. @throws Failure as runOk. */
export async function loadSshNftRules(): Promise<void> {
  const deadline = Deadline.in(ruleLoadingLimitMs);
  const sshd = await sshdSettings(setting('HOST_KEYS'), deadline);
  rmSync(runFiles.sshKeyOptions, { force: true });
  // Without the file, as when /run is full, clients only get a message.
  await replaceFile(runFiles.sshKeyOptions, `HOST_KEYS="${keyOptions(sshd).join(' ')}"\n`).catch(() => undefined);
  await runOk('nft', ['--file', '-'], { input: sshNftRules(setting('ADDRESSES'), sshd), deadline });
}

/**
 * sshd adds the keys that its configuration names to those in its options, and ssh complains about a key that it is sent twice. So the
 * first node leaves such keys out of the options. Of each type sshd uses the first key: one that follows a different key has to stay.
 */
function keyOptions({ hostKeys, certificates }: SshdSettings): string[] {
  const isOurs = (path: string) => dirname(path) === sshDirectory;
  const ours = hostKeys.filter(isOurs);
  const named = hostKeys.flatMap((path) => (isOurs(path) ? [] : (readLocalFile(path) ?? [])));
  const ourTexts = ours.map((path) => readLocalFile(path));
  const different = named.findIndex((text) => !ourTexts.includes(text));
  const repeated = different < 0 ? named : named.slice(0, different);
  return [
    ...ours.filter((path) => !repeated.includes(readLocalFile(path) ?? '')).flatMap((path) => ['-h', path]),
    ...certificates.filter(isOurs).flatMap((path) => ['-c', path]),
  ];
}

/** The table for nftables, which replaces an earlier one. It opens no address or port that the host's sshd does not listen on. */
export function sshNftRules(addresses: readonly string[], sshd: SshdSettings): string {
  const rules = addresses.flatMap((address) => {
    const [family, loopback] = ipFamily(address) === 6 ? ['ip6', '[::1]'] : ['ip', '127.0.0.1'];
    // A passive node may be routing the packet to the active one.
    const action = `fib daddr type local tproxy ${family} to ${loopback}:${sshSocketPort}`;
    return sshPortsAt(address, sshd).map((port) => `${family} daddr ${address} tcp dport ${port} ${action}`);
  });
  return [
    `add table inet ${table}`,
    `flush table inet ${table}`,
    `add chain inet ${table} prerouting { type filter hook prerouting priority 0; }`,
    ...rules.map((rule) => `add rule inet ${table} prerouting ${rule}`),
    '',
  ].join('\n');
}

/** The state of the ssh service for the virtual addresses on this node. */
export type SshState =
  | { readonly state: 'no-sshd' | 'masked' | 'no-nft' | 'absent' }
  | { readonly state: 'stopped' | 'serving'; readonly addresses: readonly string[]; readonly hasNoRule?: boolean };

export async function sshState(deadline: Deadline): Promise<SshState> {
  if (!(await sshdRuns(deadline))) return { state: 'no-sshd' };
  const systemctl = (verb: string) => runToEnd('systemctl', [verb, sshSocket], { deadline });
  const enabled = (await systemctl('is-enabled')).stdout;
  if (enabled.startsWith('masked')) return { state: 'masked' };
  if (!isInstalled('nft')) return { state: 'no-nft' };
  const addresses = setting('ADDRESSES');
  if (addresses.length === 0 || enabled !== 'enabled') return { state: 'absent' };
  const answers = await Promise.all([
    systemctl('is-active'),
    runToEnd('nft', ['list', 'table', 'inet', table], { deadline }),
  ]);
  const hasNoRule = !answers[1].stdout.includes('tproxy');
  return { state: answers.every(({ code }) => code === 0) ? 'serving' : 'stopped', addresses, hasNoRule };
}

function setting(name: 'HOST_KEYS' | 'ADDRESSES'): string[] {
  const text = readLocalFile(join(sshDirectory, settingsName)) ?? '';
  return new RegExp(`^${name}="(.+)"$`, 'm').exec(text)?.[1]?.split(' ') ?? [];
}
