import { existsSync, statSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { uptimeSeconds } from '../../host/clock';
import { replaceFile } from '../../host/files/atomic-file';
import { readLocalFile } from '../../host/files/local-file';
import { processStartTime, topLevelPids } from '../../host/programs/processes';
import { signalProcesses } from '../../host/programs/signals';
import type { UnitDefinition } from '../../host/programs/unit-definition';
import { unitProcesses } from '../../host/programs/unit-processes';
import { sharedStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { configurationDirectory } from '../../xcat/layout';
import type { SavedState } from '../saved-state/saved-state';
import { isGeneratedByXcat, type Service, unitFields } from './service';

/** Written by makeconservercf. */
export const conserverFile = '/etc/conserver.cf';
/** Written by makegocons, which marks it in the first line. */
const goconserverFile = '/etc/goconserver/server.conf';
/** makegocons installs it only once, on the host where it first runs. */
export const logrotateFile = '/etc/logrotate.d/goconserver';

const common: Pick<Service, 'family' | 'supervisor' | 'politeMs' | 'externalReason'> = {
  family: 'consoles',
  supervisor: 'systemd',
  // Console servers have only connections to close, and would wait seconds for unresponsive BMCs.
  politeMs: 200,
  // rcons then refuses to work while either server runs.
  externalReason: ({ usesConfluent }) => (usesConfluent ? 'site.consoleservice is confluent' : undefined),
};

export const conserver: Service = {
  ...unitFields({
    debian: ['conserver', 'conserver-server'],
    redHat: ['conserver'],
    suse: ['conserver'],
    unknown: ['conserver', 'conserver-server'],
  }),
  ...common,
  tcp: [782],
  settings: debianSettings,
  // Without a console it exits with 0, as it does on SIGTERM, and would be restarted for ever.
  hooks: () => ['Restart=on-abort'],
  data: { directories: [], files: [conserverFile], accounts: [] },
  generator: {
    writes: [conserverFile],
    mainFiles: () => [{ server: 'conserver', path: conserverFile }],
    before: [['makeconservercf']],
  },
  rivals: () => goconserver.units(),
  // conserver exits at once if its configuration defines no console. An included file may define them.
  idleReason: () =>
    /^\s*(console|#include)\s/im.test(readLocalFile(conserverFile) ?? '') ? undefined : 'no node has a console',
  prepare: trustThisNode,
};

/** Debian's package does not read the file that makeconservercf writes, and runs as a user who cannot read xCAT's key. */
function debianSettings({ name, type, startCommands }: UnitDefinition): string[] {
  if (name !== 'conserver-server') return [];
  // The site's own command already names the file. It is kept, because it may have other options too.
  if (startCommands.some((command) => command.includes(conserverFile))) return ['User=root'];
  const background = type === 'forking' ? ' -d' : '';
  return ['User=root', 'ExecStart=', `ExecStart=/usr/sbin/conserver${background} -C ${conserverFile} -p 782`];
}

/** rcons connects from the node's own address, and makeconservercf trusts only the addresses of the node on which it ran. */
async function trustThisNode(): Promise<undefined> {
  const text = readLocalFile(conserverFile) ?? '';
  const own = Object.values(networkInterfaces())
    .flatMap((nic) => nic ?? [])
    .flatMap(({ address, family }) => (family === 'IPv4' ? address : []));
  const changed = addTrustedAddresses(text, own);
  if (changed !== text) await replaceFile(conserverFile, changed);
}

/** Adds the addresses that are missing to the access block that makeconservercf writes. Any other configuration stays as it is. */
export function addTrustedAddresses(text: string, addresses: readonly string[]): string {
  return text.replace(/^access \* \{\n\s*trusted 127\.0\.0\.1;\n[^}]*/m, (block) => {
    const listed = block.split(/[\s,;]+/);
    const missing = addresses.filter((address) => !listed.includes(address));
    return missing.length === 0 ? block : `${block}  trusted ${missing.join(',')};\n`;
  });
}

export const goconserver: Service = {
  ...unitFields(['goconserver']),
  ...common,
  tcp: [12429, 12430],
  // Its exit code on SIGTERM. The journal would report every stop as a failure.
  hooks: () => ['SuccessExitStatus=1'],
  data: { directories: ['/etc/goconserver', '/var/lib/goconserver'], files: [logrotateFile], accounts: [] },
  rivals: conserver.units,
  generator: {
    writes: [goconserverFile],
    otherFiles: () => [goconserverFile],
    before: [['makegocons']],
    idleMessage: /not get any console request entry/,
  },
  // With the configuration that its package ships, any local user could run commands as root.
  idleReason: () => (isGeneratedByXcat(readLocalFile(goconserverFile)) ? undefined : 'no node has a console'),
};

/** The two console servers; xCAT refuses to configure one while the other runs (docs/xcat.md, section 5). */
const consoleServers = { goconserver, conserver };
export type ConsoleServer = keyof typeof consoleServers;
const names = ['goconserver', 'conserver'] as const;

const savedName = 'console';
/** Written by xCAT's xcatha.py at its last deactivation: the `ps` lines of the console server. */
const consoleLock = `${configurationDirectory}/console.lock`;

export function isConsoleServer(name: string): name is ConsoleServer {
  return name in consoleServers;
}

/**
 * Returns the management node's console server, or undefined if none is installed. If both are installed, prefers the running one, then the
 * one that last ran on the management node, then the one that this node has a configuration for.
 * @throws Failure `storage-*`.
 */
export async function consoleServerInUse(
  savedState: SavedState | undefined,
  deadline: Deadline,
): Promise<ConsoleServer | undefined> {
  const installed = names.filter((name) => consoleServers[name].units().length > 0);
  if (installed.length < 2) return installed[0];
  const running = runningConsoleServer();
  if (running) return running;
  const saved = savedState && (await savedConsoleServer(savedState));
  if (saved) return saved;
  const lock = await sharedStorage(configurationDirectory, deadline).read(consoleLock);
  if (lock) return /^.*goconserver/.test(lock) ? 'goconserver' : 'conserver';
  if (isGeneratedByXcat(readLocalFile(goconserverFile))) return 'goconserver';
  return existsSync(conserverFile) ? 'conserver' : 'goconserver';
}

/** The console server that runs now, if any: the administrator may have changed from one to the other meanwhile. */
function runningConsoleServer(): ConsoleServer | undefined {
  return names.find((name) => consoleServers[name].units().some((unit) => unitProcesses(unit).length > 0));
}

/** The console server that last ran on the management node, if any did. @throws Failure `storage-*`. */
export async function savedConsoleServer(savedState: SavedState): Promise<ConsoleServer | undefined> {
  const saved = await savedState.read(savedName);
  return names.find((name) => name === saved);
}

/** Saves which console server runs, for the next node. @throws Failure `storage-*`. */
export async function saveConsoleServer(
  savedState: SavedState,
  name: ConsoleServer | undefined = runningConsoleServer(),
): Promise<void> {
  if (name) await savedState.write(savedName, name);
}

/**
 * Runs makeconservercf, and restores the site's list of trusted hosts, which that command overwrites. @throws Failure `make-failed`; system
 * errors.
 */
export async function remakeConserverEntries(deadline: Deadline): Promise<void> {
  const { runMakeCommand } = await import('../../xcat/client.js');
  const accessBlock = /^access \*[^}]*\}/m;
  const [access] = accessBlock.exec(readLocalFile(conserverFile) ?? '') ?? [];
  await runMakeCommand(['makeconservercf'], deadline);
  const made = readLocalFile(conserverFile) ?? '';
  if (access !== undefined)
    await replaceFile(
      conserverFile,
      made.replace(accessBlock, () => access),
    );
  reloadConserverIfChanged();
}

/**
 * Reloads conserver if its configuration has changed since it started, because makeconservercf does not do so on Debian. Open consoles stay
 * connected.
 */
export function reloadConserverIfChanged(): void {
  const changedAt = (statSync(conserverFile, { throwIfNoEntry: false })?.mtimeMs ?? 0) / 1000;
  const bootedAt = Date.now() / 1000 - uptimeSeconds();
  const [main] = topLevelPids(conserver.units().flatMap(unitProcesses));
  if (main !== undefined && changedAt - bootedAt > (processStartTime(main) ?? 0))
    signalProcesses([main], 'SIGHUP', `${conserverFile} has changed`);
}
