import { readFileSync } from 'node:fs';
import { maskKeys } from '../../ocf/secrets';

interface RoleIo {
  readonly args: readonly string[];
  /** Writes to standard output. */
  readonly write: (text: string) => void;
  /** Writes a line to standard output, which is the journal for a unit. */
  readonly say: (line: string) => void;
}

/** An internal command. It returns its exit code, or nothing for 0. Each one imports its code when it runs, so that it loads no other's. */
type Role = (io: RoleIo) => Promise<number> | Promise<void>;

/** The roles of `xcatha internal NAME`. Units and hooks on installed nodes call them by name, so a name never changes. */
const roles: Readonly<Record<string, Role>> = {
  // Started by an agent.
  /** Answers one request about the shared directory, in a process that may hang. */
  async storage({ write }) {
    const { serveStorageRequest } = await import('../../host/storage/storage-child.js');
    write(serveStorageRequest(readFileSync(0, 'utf8')));
  },
  /** Reads a service's configuration, in a process that may hang. */
  async 'read-config'({ args: [request = ''], write }) {
    write((await import('../../resources/services/faults/configuration.js')).configReaderMain(request));
  },
  /** Installs or saves the files that move with the management node, in a process that may hang. */
  async 'host-files'({ args: [occasion], say }) {
    return (await import('../../readiness/comparison/moving-files.js')).settleMain(occasion, say);
  },
  /** Logs in to PostgreSQL, and says how that has ended. */
  async 'pg-login'({ write }) {
    const { loginMain } = await import('../../resources/database/postgresql/login.js');
    write(JSON.stringify(await loginMain(JSON.parse(readFileSync(0, 'utf8')))));
  },
  /** Announces a virtual address after the start of xcat-vip has returned. */
  async announce({ args }) {
    await (await import('../../host/network/neighbours.js')).announcerMain(args);
  },
  /** Reports when this node has flushed its writes, after a stop that could not release the owner record. */
  async written({ args: [directory = '', node = ''] }) {
    await (await import('../../resources/shared-data/flush-report.js')).flushPendingWrites(directory, node);
  },
  /** Brings the shared files up to date with xCAT's packages. The unit xcatha-packages runs it too. */
  async packages({ args, say }) {
    const { updateMain } = await import('../../resources/services/packaged-files/schedule.js');
    await updateMain(args[0] !== 'without-images', say);
  },
  /** Powers a fenced node on, after the arbiter has returned. */
  async 'power-on'({ args: [target = ''] }) {
    const log = (await import('../../ocf/log.js')).openLog(`fence_xcatha[${process.pid}]`, process.env);
    await (await import('../../pacemaker/fencing/power-on.js')).powerOn(target, log);
    await log.flush();
  },

  // Started by the unit xcatha-NAME.
  async carry({ say }) {
    return (await import('../../resources/services/data/save-state.js')).saveChanges(say);
  },
  async clients({ say }) {
    const stop = new AbortController();
    process.on('SIGTERM', () => stop.abort());
    const { trackClients } = await import('../../resources/services/clients/client-tracker.js');
    const { watchSources } = await import('../../readiness/comparison/source-watch.js');
    await Promise.all([trackClients(stop.signal, say), watchSources(stop.signal)]);
  },
  async answer({ say }) {
    const { answerQuestions } = await import('../../readiness/questions.js');
    await answerQuestions((await import('./answers.js')).questionHandlers(say));
  },
  /** With `--now`, xcatha-clients has just saved the files that move. */
  async compare({ args, say }) {
    if (args[0] === '--now') {
      const { Deadline } = await import('../../ocf/deadline.js');
      await (await import('./readiness-duties.js')).reportSavedFiles(Deadline.in(60_000));
      return;
    }
    const { compareRun, runDuties } = await import('./duties.js');
    await runDuties(compareRun, say);
  },
  async disk() {
    const { Deadline } = await import('../../ocf/deadline.js');
    await (await import('../../resources/shared-data/disk-guard.js')).guardDisk(Deadline.in(10_000));
  },
  /** With `--once COMMAND`, an xCAT command saves its result before it returns. */
  async flush({ args, say }) {
    if (args[0] === '--once')
      return (await import('../../resources/services/data/save-state.js')).flushAfterCommand(say, args[1]);
    await (await import('../../resources/shared-data/flush.js')).runFlushLoop(say);
    return 0;
  },
  async 'nightly-backup'({ say }) {
    const stop = new AbortController();
    process.on('SIGTERM', () => stop.abort());
    await (await import('../backup/nightly.js')).backUpIfDue(stop.signal, say);
  },
  async retry({ say }) {
    const { retryRun, runDuties } = await import('./duties.js');
    await runDuties(retryRun, say);
  },
  async ssh() {
    await (await import('../../resources/services/ssh.js')).loadSshNftRules();
  },
  async tidy({ say }) {
    return (await import('./boot-cleanup.js')).runBootCleanup(say);
  },

  // Started by hooks in the units of xcatd, and of the DHCP, DNS and console servers.
  async dhcp({ args, say }) {
    const { correctDhcpConfiguration } = await import('../../resources/services/dhcp/configuration.js');
    for (const line of await correctDhcpConfiguration(args[0])) say(line);
  },
  async 'dhcp-condition'({ args, say }) {
    return (await import('./dhcp-condition.js')).runDhcpCondition(say, args[0]);
  },
  async dns({ say }) {
    for (const line of await (await import('../../resources/services/dns/addresses.js')).correctRunningDns()) say(line);
  },
  async 'unit-environment'({ args: [unit = ''], say }) {
    return (await import('../../resources/services/unit-environment.js')).copyUnitEnvironment(unit, say);
  },
  async 'unit-started'({ args: [unit = ''] }) {
    await (await import('../../resources/services/actions/review-config.js')).execStartPostHook(unit);
  },

  // Started by NetworkManager, after it has set the host name.
  async hostname({ say }) {
    const { Deadline } = await import('../../ocf/deadline.js');
    const { renewVirtualHostname } = await import('../../resources/vip/network-managers.js');
    await renewVirtualHostname(Deadline.in(20_000), say);
  },

  // Started by xCAT's programs, before a command.
  async guard({ args: [command = '', where], say }) {
    return (await import('./admit-command.js')).admitCommand(command, where === 'in-xcatd', say);
  },
  /** Prints what it has corrected in the file that makedhcp is about to install, or why it has failed. */
  async 'new-kea-file'({ args: [path = ''], say }) {
    return (await import('./new-kea-file.js')).runNewKeaFile(path, say);
  },
  async 'update-hosts'({ args: [command = '', ...words], say }) {
    return (await import('./admit-command.js')).admitCommand(command, true, say, words);
  },

  // Started through ssh, by xcatha-setup sync on the other host.
  async sync({ write }) {
    write(`\n${await (await import('../sync/remote.js')).answerSync(0)}\n`);
  },

  // Started by a drill, to clean up if the drill is killed.
  async 'drill-guard'({ say }) {
    await (await import('../failover/drill/cleanup-unit.js')).cleanUpAfterDrill(say);
  },
};

/** Runs the role that the first word names. Returns its exit code, or 2 for an unknown role. */
export async function runInternalCommand(
  [name = '', ...args]: readonly string[],
  write: RoleIo['write'],
): Promise<number> {
  const role = Object.hasOwn(roles, name) ? roles[name] : undefined;
  if (!role) return 2;
  return (await role({ args, write, say: (line) => write(`${maskKeys(line)}\n`) })) ?? 0;
}
