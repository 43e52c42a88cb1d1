import { dirname, join } from 'node:path';
import { findProcesses } from '../../host/programs/process-search';
import { failureText, run } from '../../host/programs/run';
import { selfPath } from '../../host/programs/self';
import { Deadline, waitUntil } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { ReturnCode } from '../../ocf/return-codes';
import type { ResourceDefinition } from '../configuration/resources';

/** Added to an action's timeout, so that the agent can report its own reason before it is killed. */
const graceMs = 5000;

/** The environment for running an agent outside Pacemaker. */
export interface AgentEnvironment {
  /** This node's name in the cluster, if known. */
  readonly node: string | undefined;
  /** Set by the set-up, which alone may start the agents on an unfinished data set. */
  readonly isTrial?: boolean;
  /** Parameter values, by resource and parameter name. */
  readonly parameters: Record<string, Record<string, string>>;
}

/** Returns the agent's path in this installation: under PREFIX/lib/ocf/resource.d/xcat if the program is PREFIX/lib/xcatha/xcatha. */
function agentFile({ type }: ResourceDefinition): string {
  return join(dirname(selfPath()), '..', 'ocf', 'resource.d', 'xcat', type);
}

/** The command that runs an action of a resource's agent, as a person would type it, without the parameters. */
export function agentCommand(definition: ResourceDefinition, action: string): string {
  const { name, type } = definition;
  return `${name === type ? '' : `OCF_RESOURCE_INSTANCE=${name} `}${agentFile(definition)} ${action}`;
}

/**
 * Runs an agent's action as Pacemaker would, with these parameters and the timeout that the agent advertises. A monitor runs as a probe.
 * Returns the return code. @throws Failure `agent-failed` for any code but 0, or 7 and 190 from a monitor.
 */
export async function runAgent(
  definition: ResourceDefinition,
  action: 'start' | 'stop' | 'monitor',
  { node, isTrial, parameters }: AgentEnvironment,
): Promise<ReturnCode> {
  const advertised = definition.actions.find(({ name }) => name === action);
  const actionMs = (advertised?.timeout ?? 20) * 1000;
  const given = Object.entries(parameters[definition.name] ?? {});
  const env = {
    OCF_ROOT: '/usr/lib/ocf',
    OCF_RESOURCE_INSTANCE: definition.name,
    OCF_RESKEY_CRM_meta_timeout: String(actionMs),
    HA_LOGFACILITY: 'daemon',
    ...(node === undefined ? {} : { OCF_RESKEY_CRM_meta_on_node: node }),
    ...(isTrial && { XCATHA_TRIAL: '1' }),
    ...Object.fromEntries(given.map(([name, value]) => [`OCF_RESKEY_${name}`, value])),
  };
  // Run one action at a time, as Pacemaker does. An earlier start or stop may still be running if its caller was killed.
  const others = () => findProcesses((words) => words.includes(`${agentFile(definition)} st`));
  await waitUntil(() => others().length === 0, Deadline.in(actionMs));
  const result = await run(agentFile(definition), [action], { env, timeoutMs: actionMs + graceMs });
  if (result.missing) {
    throw new Failure('agent-failed', `${agentFile(definition)} is missing: reinstall xcatha`, ReturnCode.installed);
  }
  const code = result.code as ReturnCode | undefined;
  const fine: readonly (ReturnCode | undefined)[] =
    action === 'monitor' ? [ReturnCode.success, ReturnCode.notRunning, ReturnCode.degraded] : [ReturnCode.success];
  if (code !== undefined && fine.includes(code)) return code;
  throw new Failure('agent-failed', parseExitReason(result.stderr) ?? failureText(result));
}

/** Returns the agent's exit reason, without the `ocf-exit-reason:` prefix. */
export function parseExitReason(stderr: string): string | undefined {
  const mark = 'ocf-exit-reason:';
  const line = stderr.split('\n').findLast((candidate) => candidate.startsWith(mark));
  return line?.slice(mark.length);
}
