import type { ActionContext, AdvertisedAction, Agent, Outcome } from './agent';
import { Deadline, raceTimeout } from './deadline';
import { exitReasons, type ReasonId } from './exit-reasons';
import { errorText, Failure } from './failure';
import { type Log, openLog } from './log';
import {
  dropInvalidReloadable,
  type ParameterTable,
  type ParameterTexts,
  parameterProblems,
  parameterTexts,
  parseParameters,
  parseValidParameters,
} from './parameters';
import { ReturnCode } from './return-codes';

/** The parts of the process that the dispatcher uses. Tests supply their own. */
export interface AgentProcess {
  readonly env: NodeJS.ProcessEnv;
  readonly release: string;
  readonly uid: number;
  readonly stdout: (text: string) => void;
  readonly stderr: (text: string) => void;
  /** How long the process has taken to get here, ms. Pacemaker's timeout includes that. */
  readonly elapsedMs?: number;
  /** When reporting the result must end, so that the process exits before Pacemaker's timeout. */
  readonly reportDeadline?: Deadline;
  /** Describes the load of the host, for the reason of a timeout. */
  readonly load?: () => string;
  /** Waits for a start, and may abort it by throwing. */
  readonly awaitStart?: (start: Promise<void>) => Promise<void>;
}

const stopPauseMs = 500;

/** Runs one action of `agent` and returns its return code. Never throws: whatever goes wrong becomes a code and an exit reason. */
export async function runAction<T extends ParameterTable>(
  agent: Agent<T>,
  action: string,
  around: AgentProcess,
): Promise<ReturnCode> {
  const { name, actions } = agent.definition;
  if (!actions.some((offered) => offered.name === action) && action !== 'status') {
    around.stderr(`usage: ${name} ${[...new Set(actions.map((offered) => offered.name))].join('|')}\n`);
    return ReturnCode.unimplemented;
  }
  switch (action) {
    case 'meta-data':
      around.stdout((await import('./metadata.js')).metadataDocument(agent.definition, around.release));
      return ReturnCode.success;
    // Only reloadable parameters have changed. The agents cache none, so the next action reads the new values. The monitor reports an
    // invalid one, because a failed reload would stop a running resource.
    case 'reload-agent':
      return ReturnCode.success;
    case 'validate-all':
      return validateAll(agent, around);
    case 'start':
    case 'stop':
      return runClusterAction(agent, action, around);
    default: // also status, the old name of monitor
      return runClusterAction(agent, 'monitor', around);
  }
}

/**
 * Validates the parameters without examining the system. Prints nothing on success: pcs shows every line as a warning, and crmsh reads
 * `ERROR:` lines.
 */
function validateAll<T extends ParameterTable>(agent: Agent<T>, around: AgentProcess): ReturnCode {
  const table = agent.definition.parameters;
  const texts = parameterTexts(table, around.env);
  const problem = parameterProblems(table, texts).join('; ') || agent.actions.validate?.(parseParameters(table, texts));
  if (!problem) return ReturnCode.success;
  around.stdout(`ERROR: ${problem}\n`);
  const { exitReasonPrefix } = readEnvironment('validate-all', around.env);
  around.stderr(`${exitReasonPrefix}${reasonLine('bad-parameter', problem)}\n`);
  return ReturnCode.configured;
}

async function runClusterAction<T extends ParameterTable>(
  agent: Agent<T>,
  action: 'start' | 'stop' | 'monitor',
  around: AgentProcess,
): Promise<ReturnCode> {
  const environment = readEnvironment(action, around.env);
  const instance = environment.instance ?? agent.definition.name;
  const log = openLog(`${agent.definition.name}(${instance})[${process.pid}]`, around.env, around.reportDeadline);
  const table = agent.definition.parameters;
  const { usable, ignored, problems } = dropInvalidReloadable(table, parameterTexts(table, around.env));
  const context: ActionContext = {
    ...environment,
    instance,
    isInitialProbe: environment.isProbe && !agent.actions.isStarted?.(instance),
    ignoredParameters: ignored,
    deadline: Deadline.in(actionBudgetMs(action, environment.timeoutMs, agent.definition.actions)).reserving(
      around.elapsedMs ?? 0,
    ),
    log,
  };
  const finish = (outcome: Outcome) =>
    report(withIgnored(outcome, problems, action, log), environment.exitReasonPrefix, log, around);
  try {
    if (around.uid !== 0) throw new Failure('not-root', `${action} needs root`);
    const outcome = await raceTimeout(
      perform(agent, action, context, usable, around),
      context.deadline.remaining(),
      undefined,
    );
    if (outcome) return finish(outcome);
    // A step has overrun its timeout. As a last resort, return before Pacemaker kills the agent.
    const advice = action === 'monitor' ? '' : "; raise the operation's timeout if it only needs longer";
    throw new Failure(
      'timeout',
      `${action} did not finish in time${around.load ? ` (${around.load()})` : ''}${advice}`,
    );
  } catch (error) {
    return finish(outcomeOf(error, action, context));
  } finally {
    await log.flush();
  }
}

async function perform<T extends ParameterTable>(
  agent: Agent<T>,
  action: 'start' | 'stop' | 'monitor',
  context: ActionContext,
  texts: ParameterTexts,
  { awaitStart = (start) => start }: AgentProcess,
): Promise<Outcome> {
  const table = agent.definition.parameters;
  if (action === 'stop') {
    await stopWithRetry(() => agent.actions.stop(parseValidParameters(table, texts), context), context);
    return { code: ReturnCode.success };
  }
  const values = parseParameters(table, texts);
  const across = agent.actions.validate?.(values);
  if (across) throw new Failure('bad-parameter', across);
  if (action === 'monitor') return agent.actions.monitor(values, context);
  await awaitStart(agent.actions.start(values, context));
  return { code: ReturnCode.success };
}

/**
 * Adds the problems of ignored parameters to an outcome. Pacemaker accepts a typo in a reloadable parameter without restarting anything,
 * so it may only matter days later, at a recovery; code 6 would then stop the resource on every node. Instead a monitor that finds
 * nothing else returns "degraded", and any other result keeps its own code and reason.
 */
function withIgnored(outcome: Outcome, problems: readonly string[], action: string, log: Log): Outcome {
  if (problems.length === 0) return outcome;
  const reason = `${problems.join('; ')}; ignored until it is corrected`;
  if (outcome.reason) return { ...outcome, isLogged: false, reason: `${outcome.reason}; ${reason}` };
  if (outcome.code !== ReturnCode.success) return outcome;
  if (action === 'monitor') return { code: ReturnCode.degraded, id: 'parameter-ignored', reason };
  log.warning(reason);
  return outcome;
}

/** Tries a stop twice, because the error may be transient and a failed stop gets the node fenced. */
async function stopWithRetry(stop: () => Promise<void>, { deadline, log }: ActionContext): Promise<void> {
  try {
    await stop();
  } catch (error) {
    const isHopeless = error instanceof Failure && error.code === ReturnCode.configured;
    if (isHopeless || deadline.remaining() <= stopPauseMs) throw error;
    log.warning(`retrying the stop: ${errorText(error)}`);
    await deadline.sleep(stopPauseMs);
    await stop();
  }
}

function outcomeOf(error: unknown, action: string, { isInitialProbe }: ActionContext): Outcome {
  if (error instanceof Failure) {
    // "Degraded" also says that the resource runs here, which a probe that ran out of time may not know.
    const isUnknown = isInitialProbe && ['timeout', 'command-timeout'].includes(error.id);
    const isDegraded = action === 'monitor' && exitReasons[error.id].onlyDegrades && !isUnknown;
    return { code: isDegraded ? ReturnCode.degraded : error.code, id: error.id, reason: error.message };
  }
  return { code: ReturnCode.generic, id: 'unexpected', reason: errorText(error) };
}

/** Writes the reason, if any, to the log and as the exit reason that Pacemaker records (`ocf-exit-reason:`). Returns the code. */
function report({ code, id, reason, isLogged }: Outcome, prefix: string, log: Log, around: AgentProcess): ReturnCode {
  if (reason) {
    const line = reasonLine(id, reason);
    around.stderr(`${prefix}${line}\n`);
    if (code !== ReturnCode.degraded) log.error(line);
    else if (!isLogged) log.warning(line);
  }
  return code;
}

/** The id comes first: Pacemaker keeps 128 characters of an exit reason; the log has all of it. */
function reasonLine(id: ReasonId | undefined, reason: string): string {
  return `${id ? `[${id}] ` : ''}${reason}`.replace(/[\r\n]+/g, ' | ');
}

/** What the cluster passes to an action besides the resource's own parameters (OCF RA API 1.1, "Environment variables"). */
export function readEnvironment(action: string, env: NodeJS.ProcessEnv) {
  const interval = wholeNumber(env.OCF_RESKEY_CRM_meta_interval) ?? 0;
  const level = wholeNumber(env.OCF_CHECK_LEVEL ?? env.OCF_RESKEY_OCF_CHECK_LEVEL) ?? 0;
  return {
    instance: env.OCF_RESOURCE_INSTANCE || undefined,
    node: env.OCF_RESKEY_CRM_meta_on_node || undefined,
    /** No parameter or meta attribute can set this variable. */
    isTrial: env.XCATHA_TRIAL === '1',
    isProbe: action === 'monitor' && interval === 0,
    /** The interval of the operation in ms; 0 if it does not recur. */
    interval,
    /** An unsupported level is rounded down, and a non-numeric one counts as 0. */
    depth: level >= 10 ? 10 : 0,
    /** Pacemaker's timeout for this action in ms; undefined if the action is run by hand. */
    timeoutMs: wholeNumber(env.OCF_RESKEY_CRM_meta_timeout) || undefined,
    exitReasonPrefix: env.OCF_EXIT_REASON_PREFIX || 'ocf-exit-reason:',
  };
}

/** Returns how long the action may take, in ms. This is less than Pacemaker's timeout, so that the agent returns before it is killed. */
export function actionBudgetMs(
  action: string,
  timeoutMs: number | undefined,
  advertised: readonly AdvertisedAction[],
): number {
  const ours = advertised.find((entry) => entry.name === action)?.timeout ?? 20;
  const limit = timeoutMs ?? ours * 1000;
  // On a host that is slow enough to use up a monitor's budget, reporting the result is slow too.
  return Math.max(limit / 2, limit - Math.max(500, limit / (action === 'monitor' ? 5 : 20)));
}

function wholeNumber(text: string | undefined): number | undefined {
  return text !== undefined && /^\d+$/.test(text) ? Number(text) : undefined;
}
