import { copyFileSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { comment, type Test, teardown } from 'tap';
import {
  builtTrees,
  type ExecResult,
  Lab,
  type LabNode,
  type LabOptions,
  moveToDatabaseServer,
  type ProfileName,
  type ServerEngine,
  sharedDisks,
} from '../lab';
import { withoutInitScripts } from '../lab/cluster';
import { projectRoot } from '../lab/paths';
import { waitUntil } from '../lab/processes';

/** The builds that are installed: both have to pass the same tests. */
export const runtimes = ['bun', 'node'] as const;
export type Runtime = (typeof runtimes)[number];

/** The cases for a build: all for Bun, and only the first and last for Node. The others are slow and do not depend on the runtime. */
export function casesOf<Case>(runtime: Runtime, cases: Readonly<Record<string, Case>>): [name: string, run: Case][] {
  const all = Object.entries(cases);
  return runtime === 'bun' ? all : all.filter((_each, index) => index === 0 || index === all.length - 1);
}

export type AgentName = 'xcat-vip' | 'xcat-shareddata' | 'xcat-db' | 'xcat-services';
export type Action = 'start' | 'stop' | 'monitor' | 'validate-all' | 'meta-data' | (string & {});
export type Parameters = Readonly<Record<string, string>>;

/** Where agents are on a node. */
export const agentDirectory = '/usr/lib/ocf/resource.d/xcat';
/** The directory that is given to xcatha-setup. */
export const sharedDirectory = '/shared/xcat';

const program = '/usr/lib/xcatha/xcatha';

/** The options of an agent call. A monitor without `interval` is a probe. Times are in ms. */
export interface CallOptions {
  readonly interval?: number;
  readonly depth?: number;
  /** The operation timeout, 20000 by default. The call is killed a minute after it. */
  readonly timeoutMs?: number;
  readonly env?: Readonly<Record<string, string>>;
  /** The calling user, root by default. */
  readonly user?: string;
  /** A command prefix, such as a tracer. */
  readonly through?: readonly string[];
}

/** How a call ended, with the exit reason that the cluster would keep. */
export interface CallResult {
  readonly code: number;
  /** The last `ocf-exit-reason:` line, without that prefix. */
  readonly reason: string | undefined;
  readonly stdout: string;
  readonly stderr: string;
}

/** A node on which no cluster runs; its agents are called just as pacemaker-execd calls them. */
export class AgentNode {
  constructor(
    readonly lab: Lab,
    readonly node: LabNode,
  ) {}

  /** Runs one action of an agent. */
  async call(
    agent: AgentName,
    action: Action,
    parameters: Parameters = {},
    options: CallOptions = {},
  ): Promise<CallResult> {
    const limit = options.timeoutMs ?? 20_000;
    const result = await this.node.exec(callWords(agent, action, parameters, options), { timeoutMs: limit + 60_000 });
    return outcomeOf(result);
  }

  /**
   * Runs a recurring monitor. A short timeout keeps the tests of hangs short. The deep monitor of xcat-services gets the timeout that the
   * set-up registers: it runs the checker of every service, and leaves out the checks for which too little time is left.
   */
  monitor(agent: AgentName, parameters: Parameters = {}, depth = 0): Promise<CallResult> {
    const timeoutMs = agent === 'xcat-services' && depth >= 10 ? 60_000 : 25_000;
    return this.call(agent, 'monitor', parameters, { interval: 10_000, depth, timeoutMs });
  }

  /** Starts an action and kills it and its children, as the cluster does, `afterMs` after it began. Returns when it is gone. */
  async kill(agent: AgentName, action: Action, parameters: Parameters, afterMs: number): Promise<void> {
    const words = callWords(agent, action, parameters, { timeoutMs: 600_000 });
    await this.node.exec(['timeout', '--signal=KILL', `${afterMs / 1000}s`, ...words]);
  }

  /** Installs one of the two builds as the program that all agents and commands link to. */
  async install(runtime: Runtime): Promise<void> {
    const tree = join(projectRoot(), 'build', runtime === 'bun' ? 'root' : 'root-node');
    copyFileSync(join(tree, program), join(this.node.root, `${program}.new`));
    await this.node.run(['mv', `${program}.new`, program]);
  }

  /** Whether a path exists on the node. */
  async has(path: string): Promise<boolean> {
    return (await this.node.exec(['test', '-e', path])).code === 0;
  }

  /** Cuts the node's power and boots it again. */
  async losePower(): Promise<void> {
    await this.node.powerCut();
    await this.node.boot();
  }
}

/** The command that runs an agent with the environment, umask and working directory of pacemaker-execd. */
function callWords(agent: AgentName, action: Action, parameters: Parameters, options: CallOptions): string[] {
  const { interval, depth, timeoutMs = 20_000, env = {} } = options;
  const cluster: Record<string, string> = {
    PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
    LC_ALL: 'C',
    OCF_ROOT: '/usr/lib/ocf',
    OCF_RA_VERSION_MAJOR: '1',
    OCF_RA_VERSION_MINOR: '1',
    OCF_RESOURCE_PROVIDER: 'xcat',
    OCF_RESOURCE_TYPE: agent,
    OCF_RESOURCE_INSTANCE: agent,
    OCF_EXIT_REASON_PREFIX: 'ocf-exit-reason:',
    OCF_OUTPUT_FORMAT: 'text',
    HA_logfacility: 'daemon',
    HA_logfile: '/var/log/pacemaker/pacemaker.log',
    HA_debug: '0',
    HA_cluster_type: 'corosync',
    OCF_RESKEY_CRM_meta_on_node: 'mn1',
    OCF_RESKEY_CRM_meta_name: action,
    OCF_RESKEY_CRM_meta_timeout: String(timeoutMs),
    ...(interval === undefined ? {} : { OCF_RESKEY_CRM_meta_interval: String(interval) }),
    ...(depth === undefined ? {} : { OCF_CHECK_LEVEL: String(depth) }),
    ...env,
  };
  for (const [name, value] of Object.entries(parameters)) cluster[`OCF_RESKEY_${name}`] = value;
  const assignments = Object.entries(cluster).map(([name, value]) => `${name}=${value}`);
  const script = 'umask 0026; cd /var/lib/pacemaker/cores && exec "$0" "$@" </dev/null';
  const words = ['env', '-i', ...assignments, 'sh', '-c', script];
  const as = options.user ? ['setpriv', `--reuid=${options.user}`, '--clear-groups'] : [];
  return [...words, ...as, ...(options.through ?? []), `${agentDirectory}/${agent}`, action];
}

function outcomeOf({ code, stdout, stderr, timedOut }: ExecResult): CallResult {
  if (timedOut) throw new Error('the agent did not answer before the cluster would have killed it');
  const reasons = stderr.split('\n').filter((line) => line.startsWith('ocf-exit-reason:'));
  return { code, stdout, stderr, reason: reasons.at(-1)?.replace('ocf-exit-reason:', '') };
}

/** Asserts the return code and, if `id` is given, a single-line exit reason with that id. */
export function ends(t: Test, outcome: CallResult, code: number, id?: string, message = ''): void {
  const { reason = '', stderr, stdout } = outcome;
  t.equal(outcome.code, code, `${message} code ${code}${reason ? ` (${reason})` : ''}`);
  t.notMatch(stdout + stderr, /^\s+at .*:\d+/m, `${message} no stack trace`);
  if (id === undefined) return;
  t.match(reason, new RegExp(`^\\[${id}\\] `), `${message} says why`);
  t.equal(stderr.trimEnd().split('\n').length, 1, `${message} on one line`);
}

/** Asserts that a call succeeded without output. */
export function succeeds(t: Test, { code, stdout, stderr }: CallResult, message = ''): void {
  t.strictSame({ code, stdout, stderr }, { code: 0, stdout: '', stderr: '' }, message);
}

interface NodeOptions {
  /** With xCAT, set up by xcatha-setup. */
  readonly setUp: boolean;
  /** The database server that xCAT has been moved to before. */
  readonly engine?: ServerEngine;
  /** Receives the lab's log. By default it goes to TAP comments. */
  readonly log?: (line: string) => void;
  /** The distribution, debian12 by default. */
  readonly profile?: ProfileName;
  /** Changes to the profile's image (`LabOptions.layers`). */
  readonly layers?: readonly string[];
  /** Keeps the empty cluster running, for tests that repeat the set-up. */
  readonly clusterStays?: boolean;
}

/**
 * A node for a file of tests, in a lab of its own that is taken down with the tests. CONFORMANCE_LAB names a lab that is up
 * already and stays, for work on the tests themselves.
 */
export async function agentNode(name: string, options: NodeOptions): Promise<AgentNode> {
  const kept = process.env.CONFORMANCE_LAB;
  if (kept) return setUpOnce(Lab.attach(kept), options);
  const { setUp, engine, profile, layers, clusterStays } = options;
  // Most files begin with the same node.
  const isUsual = setUp && !engine && !profile && !layers && !clusterStays;
  const usual = labOptions(name, options);
  const disks = isUsual ? await sharedDisks('set-up', usual, (lab) => setUpOnce(lab, options)) : undefined;
  const lab = await Lab.up(disks ? { ...usual, disks, cluster: false } : usual);
  teardown(() => lab.down());
  if (disks) await lab.node('mn2').powerCut();
  return setUpOnce(lab, options);
}

async function setUpOnce(lab: Lab, options: NodeOptions): Promise<AgentNode> {
  const agents = new AgentNode(lab, lab.node('mn1'));
  if (options.setUp && !(await agents.has('/var/lib/xcatha/set.json'))) await setUpNode(agents, options);
  return agents;
}

function labOptions(
  name: string,
  { setUp, profile = 'debian12', layers = [], log = comment }: NodeOptions,
): LabOptions {
  const { xcatTree, xcathaTree } = builtTrees();
  if (!xcathaTree || !existsSync(join(projectRoot(), 'build/root-node'))) {
    throw new Error('xcatha is not built: make trees build/node.stamp');
  }
  const software = setUp && xcatTree ? { xcathaTree, xcatTree } : { xcathaTree };
  const nodes = setUp ? {} : { nodes: ['mn1'] };
  return { name, log, cluster: setUp, profile, layers, xcatAddress: 'virtual', ...software, ...nodes };
}

/** Sets the node up as a passive node, then stops the cluster so that only the tests call the agents. */
async function setUpNode({ lab, node }: AgentNode, { engine, clusterStays = false }: NodeOptions): Promise<void> {
  const xcat = ['bash', '-c', '. /etc/profile.d/xcat.sh; exec "$@"', 'bash'];
  const compute = ['ip=10.88.0.11', 'mac=52:54:00:00:00:11', 'netboot=xnba', 'arch=x86_64', 'mgt=ipmi', 'cons=ipmi'];
  await node.run([...xcat, 'mkdef', '-t', 'node', 'cn1', 'groups=all,compute', ...compute, 'bmc=10.88.0.61']);
  await setUpBy(lab, node, sharedDirectory, engine);
  if (clusterStays) return;
  const cluster = ['pacemaker', 'corosync'];
  const disable = ['systemctl', '--quiet', 'disable', '--now', ...cluster];
  await Promise.all(lab.nodes.map((each) => each.run(disable, withoutInitScripts)));
  const ended = async () => (await node.exec(['systemctl', 'is-active', '--quiet', ...cluster])).code !== 0;
  await waitUntil(ended, 60_000, 'the cluster has ended');
  await lab.node('mn2').poweroff();
}

/** Moves xCAT to a database server, if told, and sets the node up for a shared directory. The cluster neither starts nor keeps the group. */
async function setUpBy(lab: Lab, node: LabNode, directory: string, engine?: ServerEngine): Promise<void> {
  await node.run(['mkdir', '-p', directory]);
  if (engine) {
    await moveToDatabaseServer(node, engine, { vip: lab.vip, addresses: lab.nodes.map((each) => each.address) });
    // xcatd would hang without its database's address, and the set-up would wait 30 s for each table.
    await node.run(['systemctl', 'stop', 'xcatd']);
    await node.run(['ip', 'address', 'flush', 'dev', 'eth0', 'label', 'eth0:0']);
  }
  const configuration = ['--scope', 'configuration'];
  const input = await node.run(['cibadmin', '--query', ...configuration]);
  await node.run(['crm_attribute', '--node', node.name, '--name', 'standby', '--update', 'on']);
  await node.run(setupWords(lab, directory, engine), { timeoutMs: 300_000 });
  await node.run(['cibadmin', '--replace', ...configuration, '--xml-pipe'], { input });
  const isSaved = async () => !(await node.readFile('/var/lib/pacemaker/cib/cib.xml')).includes('<group id="g-xcat"');
  await waitUntil(isSaved, 60_000, 'the group is gone from the disk');
}

/** The set-up command. */
export function setupWords(lab: Lab, directory: string, engine?: string): string[] {
  const words = ['xcatha-setup', '-p', directory, '-i', 'eth0', '-v', lab.vip, '-n', lab.vipHostname];
  return [...words, ...(engine ? ['-t', engine] : [])];
}

/** Discards a node's set-up and repeats it with a database server and a new shared directory. The agents must be stopped. */
export async function setUpAnew({ lab, node }: AgentNode, directory: string, engine: ServerEngine): Promise<void> {
  await node.run(['rm', '-rf', '/var/lib/xcatha', '/etc/xcat/cfgloc']);
  await setUpBy(lab, node, directory, engine);
}
