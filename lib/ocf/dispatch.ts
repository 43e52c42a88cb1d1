import type { ActionContext, AdvertisedAction, Agent, Outcome } from './agent';
import { Deadline, raceTimeout } from './deadline';
import { exitReasons } from './exit-reasons';
import { errorText, Failure, type Problem, truncateText } from './failure';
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
import { maskKeys } from './secrets';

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
  /** Waits for a monitor, and may replace its outcome or its error. */
  readonly awaitMonitor?: (monitor: Promise<Outcome>, context: ActionContext) => Promise<Outcome>;
  /** Whether Pacemaker reads the exit reason. */
  readonly isRunByPacemaker?: () => boolean;
}

const stopPauseMs = 500;

/** Pacemaker cuts an exit reason after this many bytes, even within a character. Other callers, and the log, get all of it. */
const exitReasonBytes = 128;

/**
 * Runs one action of `agent`, prints its exit reason, and returns its outcome. Never throws: whatever goes wrong becomes a code and a
 * reason.
 */
export async function runAction<T extends ParameterTable>(
  agent: Agent<T>,
  action: string,
  around: AgentProcess,
): Promise<Outcome> {
  const { name, actions } = agent.definition;
  if (!actions.some((offered) => offered.name === action) && action !== 'status') {
    around.stderr(`usage: ${name} ${[...new Set(actions.map((offered) => offered.name))].join('|')}\n`);
    return { code: ReturnCode.unimplemented };
  }
  switch (action) {
    case 'meta-data':
      around.stdout((await import('./metadata.js')).metadataDocument(agent.definition, around.release));
      return { code: ReturnCode.success };
    // Only reloadable parameters have changed. The agents cache none, so the next action reads the new values. The monitor reports an
    // invalid one, because a failed reload would stop a running resource.
    case 'reload-agent':
      return { code: ReturnCode.success };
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
function validateAll<T extends ParameterTable>(agent: Agent<T>, around: AgentProcess): Outcome {
  const table = agent.definition.parameters;
  const texts = parameterTexts(table, around.env);
  const problem = parameterProblems(table, texts).join('; ') || agent.actions.validate?.(parseParameters(table, texts));
  if (!problem) return { code: ReturnCode.success };
  around.stdout(`ERROR: ${problem}\n`);
  const outcome: Outcome = { code: ReturnCode.configured, id: 'bad-parameter', reason: problem };
  printExitReason(outcome, 'validate-all', around);
  return outcome;
}

async function runClusterAction<T extends ParameterTable>(
  agent: Agent<T>,
  action: 'start' | 'stop' | 'monitor',
  around: AgentProcess,
): Promise<Outcome> {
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

  const result = await performInTime(agent, action, context, usable, around).catch((error: unknown) =>
    outcomeOf(error, action, context),
  );
  const outcome = withIgnored(result, problems, action, log);

  printExitReason(outcome, action, around);
  logReason(outcome, log);
  await log.flush();
  return outcome;
}

/** @throws Failure `not-root`, `timeout`, or what the action throws. */
async function performInTime<T extends ParameterTable>(
  agent: Agent<T>,
  action: 'start' | 'stop' | 'monitor',
  context: ActionContext,
  texts: ParameterTexts,
  around: AgentProcess,
): Promise<Outcome> {
  if (around.uid !== 0) throw new Failure('not-root', `${action} needs root`);
  const work = perform(agent, action, context, texts, around);
  const outcome = await raceTimeout(work, context.deadline.remaining(), undefined);
  if (outcome) return outcome;
  // A step has overrun its timeout. As a last resort, return before Pacemaker kills the agent.
  const advice = action === 'monitor' ? '' : "; raise the operation's timeout if it only needs longer";
  throw new Failure('timeout', `${action} did not finish in time${around.load ? ` (${around.load()})` : ''}${advice}`);
}

async function perform<T extends ParameterTable>(
  agent: Agent<T>,
  action: 'start' | 'stop' | 'monitor',
  context: ActionContext,
  texts: ParameterTexts,
  { awaitStart = (start) => start, awaitMonitor = (monitor) => monitor }: AgentProcess,
): Promise<Outcome> {
  const table = agent.definition.parameters;
  if (action === 'stop') {
    await stopWithRetry(() => agent.actions.stop(parseValidParameters(table, texts), context), context);
    return { code: ReturnCode.success };
  }
  const values = parseParameters(table, texts);
  const across = agent.actions.validate?.(values);
  if (across) throw new Failure('bad-parameter', across);
  if (action === 'monitor') return awaitMonitor(agent.actions.monitor(values, context), context);
  await awaitStart(agent.actions.start(values, context));
  return { code: ReturnCode.success };
}

/** Tries a stop twice with the same context, because the error may be transient and a failed stop gets the node fenced. */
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

/** The outcome of an action that has thrown. The row of a Failure in exit-reasons.ts says whether it only degrades a monitor. */
function outcomeOf(error: unknown, action: string, { isInitialProbe }: ActionContext): Outcome {
  if (error instanceof Failure) {
    // "Degraded" also says that the resource runs here, which a probe that ran out of time may not know.
    const isUnknown = isInitialProbe && ['timeout', 'command-timeout'].includes(error.id);
    const isDegraded = action === 'monitor' && exitReasons[error.id].onlyDegrades && !isUnknown;
    return { code: isDegraded ? ReturnCode.degraded : error.code, id: error.id, reason: error.message };
  }
  return { code: ReturnCode.generic, id: 'unexpected', reason: errorText(error) };
}

/**
 * Adds the problems of ignored parameters to an outcome. Pacemaker accepts a typo in a reloadable parameter without restarting anything,
 * so it may only matter days later, at a recovery; code 6 would then stop the resource on every node. Instead a monitor that finds
 * nothing else returns "degraded", and any other result keeps its own code and reason.
 */
function withIgnored(outcome: Outcome, problems: readonly string[], action: string, log: Log): Outcome {
  if (problems.length === 0) return outcome;
  const reason = `${problems.join('; ')}; ignored until it is corrected`;
  if (outcome.reason) {
    const all: Problem[] = [...problemsOf(outcome), { id: 'parameter-ignored', message: reason }];
    return { ...outcome, isLogged: false, reason: `${outcome.reason}; ${reason}`, problems: all };
  }
  if (outcome.code !== ReturnCode.success) return outcome;
  if (action === 'monitor') return { code: ReturnCode.degraded, id: 'parameter-ignored', reason };
  log.warning(reason);
  return outcome;
}

/** Prints the line `ocf-exit-reason:`, which Pacemaker records, if the outcome has a reason. */
function printExitReason(outcome: Outcome, action: string, around: AgentProcess): void {
  if (!outcome.reason) return;
  const { exitReasonPrefix } = readEnvironment(action, around.env);
  const text = exitReasonText(outcome);
  around.stderr(`${exitReasonPrefix}${around.isRunByPacemaker?.() ? truncateText(text, exitReasonBytes) : text}\n`);
}

function logReason(outcome: Outcome, log: Log): void {
  if (!outcome.reason) return;
  if (outcome.code !== ReturnCode.degraded) log.error(reasonLine(outcome));
  else if (!outcome.isLogged) log.warning(reasonLine(outcome));
}

/** The whole exit reason of an outcome, with keys masked. Empty if it has none. */
export function exitReasonText(outcome: Outcome): string {
  return outcome.reason ? maskKeys(reasonLine(outcome)).trim() : '';
}

export function problemsOf({ id = 'unexpected', reason, problems }: Outcome): readonly Problem[] {
  return problems ?? (reason ? [{ id, message: reason }] : []);
}

/** The id comes first, so that it survives when the reason is shortened. */
function reasonLine({ id, reason }: Outcome): string {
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
