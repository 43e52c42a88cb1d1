import { dirname, join } from 'node:path';
import { findProcesses } from '../../host/programs/processes';
import { failureText, run } from '../../host/programs/run';
import { programFile } from '../../host/programs/self';
import { Deadline, waitUntil } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { ReturnCode } from '../../ocf/return-codes';
import type { ResourceDefinition } from '../configuration/resources';

/** What is added to an action's own limit: the agent answers before it, with a reason. */
const graceMs = 5000;

/** What an agent is run with where it is not the cluster that runs it. */
export interface AgentEnvironment {
  /** This node's name in the cluster, where it is known. */
  readonly node: string | undefined;
  /** Set by the set-up, whose agents alone may start the data set before it is finished. */
  readonly isTrial?: true;
  /** By resource and name. */
  readonly parameters: Record<string, Record<string, string>>;
}

/** An agent beside this very program: PREFIX/lib/ocf/resource.d/xcat of PREFIX/lib/xcatha/xcatha. */
function agentFile({ type }: ResourceDefinition): string {
  return join(dirname(programFile()), '..', 'ocf', 'resource.d', 'xcat', type);
}

/** The command that runs an action of a resource's agent, as a person would type it, without the parameters. */
export function agentCommand(definition: ResourceDefinition, action: string): string {
  const { name, type } = definition;
  return `${name === type ? '' : `OCF_RESOURCE_INSTANCE=${name} `}${agentFile(definition)} ${action}`;
}

/**
 * Runs an agent's own action as the cluster would, with these parameters and the time that the agent advertises. A
 * monitor is a probe: is it active here? Returns the return code. @throws Failure `agent-failed` for any but 0 and, of a monitor, 7 and 190.
 */
export async function runAgent(
  definition: ResourceDefinition,
  action: 'start' | 'stop' | 'monitor',
  { node, isTrial, parameters }: AgentEnvironment,
): Promise<ReturnCode> {
  const advertised = definition.actions.find(({ name }) => name === action);
  const limitMs = (advertised?.timeout ?? 20) * 1000;
  const given = Object.entries(parameters[definition.name] ?? {});
  const env = {
    OCF_ROOT: '/usr/lib/ocf',
    OCF_RESOURCE_INSTANCE: definition.name,
    OCF_RESKEY_CRM_meta_timeout: String(limitMs),
    HA_LOGFACILITY: 'daemon',
    ...(node === undefined ? {} : { OCF_RESKEY_CRM_meta_on_node: node }),
    ...(isTrial && { XCATHA_TRIAL: '1' }),
    ...Object.fromEntries(given.map(([name, value]) => [`OCF_RESKEY_${name}`, value])),
  };
  // As in the cluster, one at a time: whoever has started another one may have been killed.
  const others = () => findProcesses((words) => words.includes(`${agentFile(definition)} st`));
  await waitUntil(() => others().length === 0, Deadline.in(limitMs));
  const result = await run(agentFile(definition), [action], { env, timeoutMs: limitMs + graceMs });
  if (result.missing) {
    throw new Failure('agent-failed', `${agentFile(definition)} is missing: reinstall xcatha`, ReturnCode.installed);
  }
  const code = result.code as ReturnCode | undefined;
  const fine: readonly (ReturnCode | undefined)[] =
    action === 'monitor' ? [ReturnCode.success, ReturnCode.notRunning, ReturnCode.degraded] : [ReturnCode.success];
  if (code !== undefined && fine.includes(code)) return code;
  throw new Failure('agent-failed', reasonIn(result.stderr) ?? failureText(result));
}

/** The line that an agent leaves for the cluster, without its mark. */
export function reasonIn(stderr: string): string | undefined {
  const mark = 'ocf-exit-reason:';
  const line = stderr.split('\n').findLast((candidate) => candidate.startsWith(mark));
  return line?.slice(mark.length);
}
