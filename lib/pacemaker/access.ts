import { readLocalFile } from '../host/files/local-file';
import {
  type CommandResult,
  failureText,
  notInstalledFailure,
  type RunOptions,
  requireOutput,
  run,
} from '../host/programs/run';
import { Deadline } from '../ocf/deadline';
import { Failure } from '../ocf/failure';
import { type Cib, parseCib } from './cib';

/** How to run Pacemaker's tools: on the live cluster, or on a file (CIB_file). */
export interface ClusterAccess {
  readonly cibFile?: string;
  readonly deadline?: Deadline;
  /** HOME for the tools: crm creates .cache and .config there even for a query. */
  readonly home?: string;
}

/** Runs a Pacemaker tool, crm or pcs on the configuration that `access` selects. */
export function runTool(
  program: string,
  args: readonly string[],
  access: ClusterAccess,
  options: Pick<RunOptions, 'input' | 'timeoutMs'> = {},
): Promise<CommandResult> {
  const { cibFile, home, deadline } = access;
  const env = { ...(cibFile && { CIB_file: cibFile }), ...(home && { HOME: home }) };
  return run(program, args, { ...options, deadline, env });
}

/** Like runTool, but the tool must succeed. @throws Failure `missing-program` (5), `cluster-refused` with the tool's error. */
export async function runToolOk(...call: Parameters<typeof runTool>): Promise<CommandResult> {
  const result = await runTool(...call);
  if (result.code === 0) return result;
  throw toolFailure(call[0], result);
}

/** Converts the result of a failed tool to a Failure that quotes its error. */
export function toolFailure(program: string, result: CommandResult): Failure {
  return result.missing ? notInstalledFailure(program) : new Failure('cluster-refused', failureText(result));
}

/** The advice has a caveat because a single node has no quorum, so Pacemaker would stop the running resources. */
export const startClusterAdvice = [
  { command: 'systemctl start corosync pacemaker' },
  'if the management node still runs here, wait until another node is back',
];

/** Reads the configuration. @throws Failure `missing-program` (5), `cluster-down` when the cluster does not answer. */
export async function queryCib(access: ClusterAccess = {}): Promise<Cib> {
  const result = await runTool('cibadmin', ['--query'], access, { timeoutMs: 15_000 });
  if (result.missing) throw notInstalledFailure('cibadmin');
  if (result.code !== 0) {
    const { toFailure } = await import('../findings/finding.js');
    const evidence = `the cluster does not answer on this node (${failureText(result)})`;
    throw toFailure('cluster-down', { evidence, remedy: startClusterAdvice });
  }
  return parseCib(result.stdout);
}

/** This node's name in the cluster, which need not be its host name. @throws Failure `missing-program` (5), `cluster-refused`. */
export async function thisNode(access: ClusterAccess = {}): Promise<string> {
  return requireOutput(await runToolOk('crm_node', ['--name'], access, { timeoutMs: 15_000 })).stdout.trim();
}

/** CRM_EX_DISCONNECT: the daemon that a tool has asked does not accept connections. */
const notConnected = 102;

/** Like thisNode, but undefined while the controller is not up: when Pacemaker starts, the CIB answers earlier. */
export async function thisNodeIfUp(): Promise<string | undefined> {
  const result = await runTool('crm_node', ['--name'], {}, { timeoutMs: 15_000 });
  if (result.code === notConnected) return undefined;
  if (result.code !== 0) throw toolFailure('crm_node', result);
  return requireOutput(result).stdout.trim();
}

/** The exit code of crm_resource on a timeout. */
const timedOut = 124;
const longestWaitSeconds = 5;

/**
 * Waits for about `waitMs` at most until the cluster is idle. Returns whether it is. A monitor whose first result is "degraded" stays on
 * record as pending, and newer releases of crm_resource wait for that forever: so the controller is asked in between.
 */
export async function waitForIdleCluster(waitMs: number, stop?: AbortSignal): Promise<boolean> {
  const deadline = Deadline.in(waitMs);
  const args = ['--wait', `--timeout=${Math.min(Math.ceil(waitMs / 1000), longestWaitSeconds)}s`];
  do {
    const { code } = await run('crm_resource', args, { timeoutMs: deadline.remaining() + 5000, stop });
    if (code !== timedOut) return code === 0;
    const dc = /: (\S+)$/m.exec((await run('crmadmin', ['--dc_lookup'], { timeoutMs: 5000 })).stdout)?.[1];
    if (dc !== undefined && (await isIdleDc(dc))) return true;
  } while (deadline.remaining() > 0);
  return false;
}

/** Whether a node is the cluster's Designated Controller (DC), and has nothing to do. */
async function isIdleDc(node: string): Promise<boolean> {
  return /\bS_IDLE\b/.test((await run('crmadmin', ['--status', node], { timeoutMs: 15_000 })).stdout);
}

/** Where Pacemaker keeps the configuration while it does not run. */
const savedFile = '/var/lib/pacemaker/cib/cib.xml';

/** The configuration that the cluster had when it last ran on this node; undefined where none ever did. Throws when it cannot be read. */
export async function readOnDiskCib(): Promise<Cib | undefined> {
  const text = readLocalFile(savedFile);
  return text === undefined ? undefined : parseCib(text);
}
