import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { basename } from 'node:path';
import { writeFully } from './lib/host/files/output';
import { setSelfCommand } from './lib/host/programs/self';
import { hostLoadText } from './lib/host/stall';
import type { Agent } from './lib/ocf/agent';
import { Deadline } from './lib/ocf/deadline';
import { type AgentProcess, actionBudgetMs, problemsOf, readEnvironment, runAction } from './lib/ocf/dispatch';
import { errorText, tryCall } from './lib/ocf/failure';
import type { ParameterTable } from './lib/ocf/parameters';
import { maskKeys } from './lib/ocf/secrets';
import { codeForPacemaker } from './lib/pacemaker/reported-code';
import { release } from './lib/release';

/**
 * The single executable. The agents in resource.d/xcat and the commands in /usr/sbin are links to it, and the name that it is called by
 * selects which one runs. Each is loaded on demand, to keep monitors cheap.
 */
async function main(): Promise<number> {
  // Pacemaker's umask is 0026, which would make the files that we and our children write unreadable for other users.
  process.umask(0o022);
  const [name, args] = calledAs();
  switch (name) {
    case 'xcat-vip':
      return runAgent((await import('./agents/xcat-vip.js')).agent, args);
    case 'xcat-shareddata':
      return runAgent((await import('./agents/xcat-shareddata.js')).agent, args);
    case 'xcat-db':
      return runAgent((await import('./agents/xcat-db.js')).agent, args);
    case 'xcat-services':
      return runAgent((await import('./agents/xcat-services.js')).agent, args);
    case 'fence_xcatha':
      return runFencing(args);
    case 'xcatha-setup':
      return (await import('./lib/commands/cli/setup.js')).runSetup(args);
    case 'xcatha-failover':
      // Cron jobs ask this often, so it does not load the command line's parser.
      if (args.join() === '--is-active')
        return (await import('./lib/commands/failover/is-active.js')).runIsActive(process.getuid?.(), (line) =>
          write(2, line),
        );
      return (await import('./lib/commands/cli/failover.js')).runFailover(args);
    default:
      if (args[0] === 'internal')
        return (await import('./lib/commands/daemons/internal-commands.js')).runInternalCommand(args.slice(1), (text) =>
          write(1, text),
        );
      if (args[0] === '--version') {
        write(1, `xcatha ${release}\n`);
        return 0;
      }
      process.stderr.write(
        `xcatha ${release}: call it by one of its names: xcat-vip, xcat-shareddata, xcat-db, xcat-services, fence_xcatha, xcatha-setup, xcatha-failover\n`,
      );
      return 2;
  }
}

/** Runs an action of a resource agent, and returns the exit code. Section 6 of docs/design.md lists the steps that decide it. */
async function runAgent<T extends ParameterTable>(agent: Agent<T>, [action = '']: readonly string[]): Promise<number> {
  const { instance: resource, node, interval, timeoutMs } = readEnvironment(action, process.env);
  // The work after the action may use half of the time between the action's budget and Pacemaker's timeout, if there is one.
  const budget = actionBudgetMs(action, timeoutMs, agent.definition.actions);
  const reportDeadline = Deadline.in((budget + (timeoutMs ?? Infinity)) / 2 - performance.now());

  const outcome = await runAction(agent, action, {
    ...(await guardsOf(action)),
    elapsedMs: performance.now(),
    reportDeadline,
    load: hostLoadText,
    isRunByPacemaker,
    env: process.env,
    release,
    uid: process.getuid?.() ?? 0,
    stdout: (text) => write(1, text),
    stderr: (text) => write(2, text),
  });

  // An administrator who runs an action by hand gets its code unchanged. Pacemaker gets 190 only when that does no harm.
  const { code } = outcome;
  if (resource === undefined || node === undefined) return code;
  return codeForPacemaker({ action, resource, node, interval, code, problems: problemsOf(outcome) }, reportDeadline);
}

/** A start of any agent gives way to a shutdown, and a monitor waits out the loss of DRBD's peer. */
async function guardsOf(action: string): Promise<Pick<AgentProcess, 'awaitStart' | 'awaitMonitor'>> {
  if (action === 'start') {
    const { abortOnShutdown } = await import('./lib/host/programs/shutdown.js');
    return { awaitStart: abortOnShutdown };
  }
  if (action === 'monitor' && existsSync('/proc/drbd')) {
    const { degradeIfSuspended } = await import('./lib/resources/shared-data/suspension.js');
    return {
      awaitMonitor: (monitor, { isInitialProbe, deadline }) =>
        isInitialProbe ? monitor : degradeIfSuspended(monitor, deadline),
    };
  }
  return {};
}

function isRunByPacemaker(): boolean {
  return /^(pacemaker-|crm_resource)/.test(tryCall(() => readFileSync(`/proc/${process.ppid}/comm`, 'utf8')) ?? '');
}

async function runFencing(args: readonly string[]): Promise<number> {
  const { agent } = await import('./agents/fence_xcatha.js');
  const { runFenceAgent } = await import('./lib/ocf/fence-agent.js');
  return runFenceAgent(agent, args, {
    env: process.env,
    stdin: () => readFileSync(0, 'utf8'),
    stdout: (text) => write(1, text),
    stderr: writeError,
  });
}

/** Bun has the called name in argv0, and Node in argv[1]. In both, the arguments start at argv[2]. */
function calledAs(): [name: string, args: string[]] {
  const compiled = process.versions.bun !== undefined;
  const script = process.argv[1] ?? '';
  setSelfCommand(compiled ? [process.execPath] : [process.execPath, realpathSync(script)]);
  return [basename(compiled ? process.argv0 : script), process.argv.slice(2)];
}

function writeError(text: string): void {
  write(2, maskKeys(text));
}

function write(descriptor: number, text: string): void {
  try {
    writeFully(descriptor, text);
  } catch {
    // The reader has gone or the disk is full. That must not change the action's result.
  }
}

main().then(
  (code) => process.exit(code),
  (error: unknown) => {
    writeError(`xcatha: ${errorText(error)}\n`);
    process.exit(1);
  },
);
