import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { basename } from 'node:path';
import { writeOut } from './lib/host/files/output';
import { setSelfCommand } from './lib/host/programs/self';
import type { Agent } from './lib/ocf/agent';
import { Deadline } from './lib/ocf/deadline';
import { actionBudget, readEnvironment, runAction } from './lib/ocf/dispatch';
import { messageOf } from './lib/ocf/failure';
import type { ParameterTable } from './lib/ocf/parameters';
import { ReturnCode } from './lib/ocf/return-codes';
import { deferDegraded, withdrawDegraded } from './lib/pacemaker/deferred-degraded';
import { release } from './lib/release';

/**
 * The one executable behind all names: the agents in resource.d/xcat and the commands in /usr/sbin are links to it, and the
 * name it is called by says what it is. Each is loaded only when it is the one: a monitor must not pay for the rest.
 */
async function main(): Promise<number> {
  // Pacemaker's is 0026: what we and our children write for everybody could not be read by users.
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
      return (await import('./lib/cli/setup.js')).runSetup(args);
    case 'xcatha-failover':
      // Cron jobs ask this often, so it does not load the command line's parser.
      if (args.join() === '--is-active')
        return (await import('./lib/failover/is-active.js')).activeExitCode(process.getuid?.(), (line) =>
          write(2, line),
        );
      return (await import('./lib/cli/failover.js')).runFailover(args);
    default:
      if (args[0] === 'internal') return runInternal(args.slice(1));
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

async function runAgent<T extends ParameterTable>(agent: Agent<T>, [action = '']: readonly string[]): Promise<number> {
  const { instance: resource, node, interval, timeoutMs, exitReasonPrefix } = readEnvironment(action, process.env);
  // What follows the action may use half of the time that it leaves before the cluster's limit.
  const budget = actionBudget(action, timeoutMs, agent.definition.actions);
  const deadline = Deadline.in((budget + (timeoutMs ?? budget)) / 2);
  let reason = '';
  const shutdown = action === 'start' ? await import('./lib/host/programs/shutdown.js') : undefined;
  const code = await runAction(interval > 0 && existsSync('/proc/drbd') ? await onDrbd(agent) : agent, action, {
    ...(shutdown && { awaitStart: shutdown.unlessShuttingDown }),
    env: process.env,
    release,
    uid: process.getuid?.() ?? 0,
    stdout: (text) => write(1, text),
    stderr: (text) => {
      if (text.startsWith(exitReasonPrefix)) reason = text.slice(exitReasonPrefix.length).trim();
      write(2, text);
    },
  });
  const isAnswer = (action === 'monitor' && interval > 0) || (action === 'stop' && code === ReturnCode.success);
  if (!isAnswer || resource === undefined || node === undefined) return code;
  const answered = { resource, node, interval };
  if (code === ReturnCode.degraded)
    return (await deferDegraded(answered, reason, deadline)) ? ReturnCode.success : code;
  await withdrawDegraded(answered, deadline);
  return code;
}

/** The agent with a monitor that waits out the loss of DRBD's peer. */
async function onDrbd<T extends ParameterTable>({ definition, actions }: Agent<T>): Promise<Agent<T>> {
  const { unlessSuspended } = await import('./lib/shared-data/suspension.js');
  return {
    definition,
    actions: { ...actions, monitor: (values, context) => unlessSuspended(actions.monitor(values, context), context) },
  };
}

async function runFencing(args: readonly string[]): Promise<number> {
  const { agent } = await import('./agents/fence_xcatha.js');
  const { runFenceAgent } = await import('./lib/ocf/fence-agent.js');
  return runFenceAgent(agent, args, {
    env: process.env,
    stdin: () => readFileSync(0, 'utf8'),
    stdout: (text) => write(1, text),
    stderr: (text) => write(2, text),
  });
}

/** The roles in which the program starts itself: what touches shared storage, and what runs on after an action; or systemd starts it. */
async function runInternal([role, ...args]: readonly string[]): Promise<number> {
  if (role === 'storage') {
    const { serveStorageRequest } = await import('./lib/host/storage/storage-child.js');
    write(1, serveStorageRequest(readFileSync(0, 'utf8')));
    return 0;
  }
  if (role === 'announce') {
    const { announce } = await import('./lib/host/network/neighbours.js');
    await announce(args);
    return 0;
  }
  if (role === 'written') {
    const { awaitOwnWrites } = await import('./lib/shared-data/flush-report.js');
    const [directory = '', node = ''] = args;
    await awaitOwnWrites(directory, node);
    return 0;
  }
  if (role === 'carry') return (await import('./lib/services/save-state.js')).saveChanges();
  if (role === 'flush') {
    const say = (line: string) => write(1, `${line}\n`);
    if (args[0] === '--once') return (await import('./lib/services/save-state.js')).saveCommandResult(say);
    await (await import('./lib/shared-data/flush.js')).keepFlushing(say);
    return 0;
  }
  if (role === 'compare' && args[0] === '--now') {
    const { refreshReport } = await import('./lib/readiness/comparison/refresh.js');
    write(1, JSON.stringify((await refreshReport(JSON.parse(readFileSync(0, 'utf8')))) ?? null));
    return 0;
  }
  if (role === 'compare') {
    const { runCompareTimer } = await import('./lib/daemons/compare.js');
    const { answerRequests } = await import('./lib/setup/relay/answer.js');
    const say = (line: string) => write(1, `${line}\n`);
    const answering = answerRequests().catch((error: unknown) => say(messageOf(error)));
    await runCompareTimer(say).finally(() => answering);
    return 0;
  }
  if (role === 'ssh') {
    await (await import('./lib/services/ssh.js')).loadSshRules();
    return 0;
  }
  if (role === 'clients') {
    const stop = new AbortController();
    process.on('SIGTERM', () => stop.abort());
    const { trackClients } = await import('./lib/services/client-tracker.js');
    await trackClients(stop.signal, (line) => write(1, `${line}\n`));
    return 0;
  }
  if (role === 'dhcp') {
    const { correctDhcpConfiguration } = await import('./lib/services/dhcp/configuration.js');
    for (const line of await correctDhcpConfiguration(args[0])) write(1, `${line}\n`);
    return 0;
  }
  if (role === 'dns') {
    const { correctRunningDns } = await import('./lib/services/dns/addresses.js');
    for (const line of await correctRunningDns()) write(1, `${line}\n`);
    return 0;
  }
  if (role === 'dhcp-condition') {
    const { dhcpConditionCode } = await import('./lib/daemons/dhcp-condition.js');
    return dhcpConditionCode((line) => write(1, `${line}\n`));
  }
  if (role === 'tidy') return (await import('./lib/daemons/boot-cleanup.js')).runTidy();
  if (role === 'drill-guard') {
    await (await import('./lib/failover/drill/guard.js')).guardDrill((line) => write(1, `${line}\n`));
    return 0;
  }
  if (role === 'retry') {
    const { retryFailedResources } = await import('./lib/daemons/retry.js');
    await retryFailedResources((line) => write(1, `${line}\n`));
    return 0;
  }
  return 2;
}

/** Bun says the called name in argv0 and Node in argv[1]; both leave the arguments from argv[2] on. */
function calledAs(): [name: string, args: string[]] {
  const compiled = process.versions.bun !== undefined;
  const script = process.argv[1] ?? '';
  setSelfCommand(compiled ? [process.execPath] : [process.execPath, realpathSync(script)]);
  return [basename(compiled ? process.argv0 : script), process.argv.slice(2)];
}

function write(descriptor: number, text: string): void {
  try {
    writeOut(descriptor, text);
  } catch {
    // Nobody reads any more, or there is no room: what an action has done counts all the same.
  }
}

main().then(
  (code) => process.exit(code),
  (error: unknown) => {
    write(2, `xcatha: ${messageOf(error)}\n`);
    process.exit(1);
  },
);
