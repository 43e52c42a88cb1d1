import { statSync } from 'node:fs';
import { listPaths } from '../../host/files/local-file';
import { run } from '../../host/programs/run';
import type { Deadline } from '../../ocf/deadline';
import { ellipsis, tryCall } from '../../ocf/failure';
import { type Cib, nodeElements } from '../../pacemaker/cib';
import { type OperationRecord, parseOperation, pendingCode } from './history';
import { exclusiveMounts } from './storage';

/** A logged event that caused a move, or is part of one. */
export interface LogEvent {
  /** In seconds since 1970. */
  readonly at: number;
  /** Whether `at` has sub-second precision, which libqb before 2.0 does not log. */
  readonly exact: boolean;
  readonly what: (typeof notices)[number][0];
  /** The node; for a constraint, its id; empty for `began`, `registered` and `enabled`. */
  readonly subject: string;
  /** For `lost`: its state until then. For `unclean`: the reason. For `fenced`: the action, the node that did it, and who asked for it. */
  readonly details?: readonly string[];
}

/**
 * The contents of Pacemaker's log on this node. Every node logs every CIB change, so either node's log covers the whole cluster. It has
 * millisecond times, and keeps what the CIB loses to a later operation, a cleanup or a reboot.
 */
export interface ClusterLog {
  /** The newest first. */
  readonly operations: readonly OperationRecord[];
  /** The oldest first. */
  readonly notices: readonly LogEvent[];
  /** The operations of the Filesystem resources of shared disks. */
  readonly mounts?: readonly OperationRecord[];
}

export const emptyLog: ClusterLog = { operations: [], notices: [] };

/** Returns the CIB's operations with the log's more precise times, followed by those that are only in the log, newest first. */
export function mergeHistory(
  remembered: readonly OperationRecord[],
  { operations: logged }: ClusterLog,
): OperationRecord[] {
  const isSame = (one: OperationRecord, other: OperationRecord) =>
    one.node === other.node &&
    one.resource === other.resource &&
    one.task === other.task &&
    one.interval === other.interval &&
    one.code === other.code &&
    Math.abs(one.ended - other.ended) < logDelaySeconds;
  const better = remembered.map((one) => logged.find((other) => isSame(one, other)) ?? one);
  return [...better, ...logged.filter((one) => !better.includes(one))];
}

/** The same on all distributions. */
const directory = '/var/log/pacemaker';
/** The lines that parseLog reads, for grep. */
const relevantLines = [
  'state is now (member|lost)',
  'controller successfully started',
  'was terminated',
  'will be fenced: ',
  'Setting (shutdown|standby|pingd|xcat-ping)',
  '"standby"|-standby',
  'cli-(ban|prefer)-(g-)?xcat',
  '<rsc_location id="xcatha-new-disk-node"',
  '<group id="g-xcat"',
  'g-xcat.*target-role',
  'lrm_rsc_op.*xcat-[a-z0-9.-]+_last_(failure_)?0',
].join('|');

/** Reads this node's log. Never throws. */
export async function clusterLog(cib: Cib, now: Date): Promise<ClusterLog> {
  const namesById = new Map(nodeElements(cib).map(({ attributes: { id = '', uname = '' } }) => [id, uname]));
  const disks = exclusiveMounts(cib).flatMap(({ id, isDisk }) => (isDisk ? id : []));
  const pattern = [relevantLines, ...disks.map((id) => `lrm_rsc_op.*${id}_last_(failure_)?0`)].join('|');
  const { operations, notices } = parseLog(await searchLog(pattern), namesById, now);
  const isMount = ({ resource }: OperationRecord): boolean => disks.includes(resource);
  return { operations: operations.filter((one) => !isMount(one)), notices, mounts: operations.filter(isMount) };
}

/**
 * Returns a function that completes the exit reasons that agents on this `node` have shortened for Pacemaker, from their own lines in the
 * log. The log is searched only if `results` have such a reason. Never throws.
 */
export async function reasonCompleter(results: readonly Result[], node: string, deadline: Deadline) {
  const isShortened = (one: Result) => one.node === node && one.reason.endsWith(ellipsis);
  const text = results.some(isShortened) ? await searchLog(']: (ERROR|WARNING): \\[', deadline) : '';
  const logged = [...text.matchAll(/\((\S+)\)\[\d+\]: \w+: (.*)/g)];
  return <T extends Result>(one: T): T => {
    const start = isShortened(one) && one.reason.slice(0, -ellipsis.length);
    const line = start && logged.findLast(([, resource, text]) => resource === one.resource && text?.startsWith(start));
    return line ? { ...one, reason: line[2] } : one;
  };
}

type Result = Pick<OperationRecord, 'node' | 'resource' | 'reason'>;

/** Searches the present file and the one before it, which may be compressed. */
async function searchLog(pattern: string, deadline?: Deadline): Promise<string> {
  const files = tryCall(latestFiles) ?? [];
  if (files.length === 0) return '';
  return (await run('zgrep', ['-h', '-a', '-E', '--', pattern, ...files], { timeoutMs: 10_000, deadline })).stdout;
}

function latestFiles(): string[] {
  const files = listPaths(directory, /^pacemaker\.log([-.]\d+)?(\.gz)?$/);
  const newestFirst = files.sort((one, other) => statSync(other).mtimeMs - statSync(one).mtimeMs);
  return newestFirst.slice(0, 2).reverse();
}

const daySeconds = 86_400;
/** The tolerance between an operation's end time on its own node and the time at which another node logs it. */
export const logDelaySeconds = 3;

const notices = [
  // Pacemaker started on the node that writes the log.
  ['began', /^Pacemaker controller successfully started()/],
  ['joined', /^Node (\S+) state is now member/],
  ['lost', /^Node (\S+) state is now lost(?:.* previous=(\w+))?/],
  // The scheduler decided to fence the node.
  ['unclean', /^Cluster node (\S+) will be fenced: (.*)/],
  ['fenced', /^Peer (\S+) was terminated \((\w+)\) by (.+?) on behalf of (?:\(null\)\.)?([^.@: ]+)/],
  // Pacemaker is shutting down cleanly there.
  ['leaving', /^Setting shutdown\[(\S+)\].*: .* -> [1-9]/],
  ['standby', /^Setting standby\[(\S+)\].*: .* -> (?:on|true)\b/],
  // The node cannot reach the network. pingd is the attribute that an older release or the site itself has configured.
  ['unreachable', /^Setting (?:pingd|xcat-ping)\[(\S+)\].*: .* -> 0\b/],
  // A move set a constraint.
  ['constraint', /^\+\+ .*<rsc_location id="(cli-(?:ban|prefer)-(?:g-)?xcat[^"]*)"/],
  // The set-up on the node stops the group to change the shared disk.
  ['new-disk', /^\+\+ .*<rsc_location id="xcatha-new-disk-node".* node="([^"]+)"/],
  // The group was added to the configuration.
  ['registered', /^\+\+ .*<group id="g-xcat"()/],
  // The group is no longer stopped by its target-role, or by that of its first resource.
  ['enabled', /^(?:-- (?=.*\]$)|\+ (?=.*@value=Started)).*'(?:g-xcat|xcat-vip)'\]\/meta_attributes.*target-role'\]()/],
  // The attribute standby was created. Its id has the node's id or name, in a form that depends on the tool.
  [
    'standby',
    /^\+\+ .*<nvpair id="(?:nodes-|status-|num-)?([^"]+?)(?:-instance_attributes)?-standby".* value="(?:on|true)"/,
  ],
  // It existed, and was changed.
  ['standby', /^\+ .*\/node(?:_state)?\[@id='([^']+)'\].*-standby'\]: .*@value=(?:on|true)\b/],
] as const;

/** Parses lines of the log. They have no year, so the latest possible one is assumed. */
export function parseLog(text: string, names: ReadonlyMap<string, string>, now: Date): ClusterLog {
  const found: LogEvent[] = [];
  const replay = new Replay(names);
  for (const line of text.split('\n')) {
    const [, time = '', daemon, said] = /^(\S+ +\d+ [\d:.]+) \S+ pacemaker-(\w+)[ [].*?\t?\w+: (.*)$/.exec(line) ?? [];
    if (said === undefined) continue;
    const at = parseLogTime(time, now);
    const exact = time.includes('.');
    replay.see(said, at, exact);
    // Every daemon logs membership changes. Use only those of the controller.
    if (daemon !== 'controld' && /^Node /.test(said)) continue;
    for (const [what, pattern] of notices) {
      const [, subject, ...details] = pattern.exec(said) ?? [];
      if (subject !== undefined)
        found.push({ at, exact, what, subject: names.get(subject) ?? subject, ...(details.length > 0 && { details }) });
    }
  }
  return { operations: replay.done.reverse(), notices: found };
}

/** The latest state of an lrm_rsc_op entry. `begun` is the logged start time of an operation that is still pending. */
interface Entry {
  readonly attributes: Readonly<Record<string, string>>;
  readonly begun: number | undefined;
}

/** Follows the entries of operations in the CIB from one logged change to the next. */
class Replay {
  readonly done: OperationRecord[] = [];
  private readonly entries = new Map<string, Entry>();

  constructor(private readonly names: ReadonlyMap<string, string>) {}

  see(said: string, at: number, exact: boolean): void {
    const [node, attributes] = this.entryIn(said) ?? [];
    if (node === undefined || attributes?.operation === undefined) return;
    const key = `${node} ${attributes.id}`;
    const isUnderWay = Number(attributes['rc-code']) === pendingCode;
    const before = this.entries.get(key);
    this.entries.set(key, { attributes, begun: isUnderWay ? at : undefined });
    // Known results are logged again when a node joins or the DC changes. All runs of a recurring monitor have the same call id.
    if (isUnderWay || ['call-id', 'rc-code'].every((name) => before?.attributes[name] === attributes[name])) return;
    const known = parseOperation(node, (attributes.operation_key ?? '').replace(/_[a-z-]+_\d+$/, ''), attributes);
    if (Math.abs(at - known.ended) < logDelaySeconds)
      this.done.push({ ...known, since: before?.begun ?? known.since, ended: at, exact });
  }

  /**
   * Returns the node and all attributes of the entry that a logged change creates (as a whole element) or modifies (as a list of
   * attributes).
   */
  private entryIn(said: string): [node: string, attributes: Entry['attributes']] | undefined {
    const whole = /^\+\+ .*<lrm_rsc_op (id=.*)\/>/.exec(said)?.[1];
    if (whole !== undefined) {
      const attributes = Object.fromEntries([...whole.matchAll(/([\w-]+)="([^"]*)"/g)].map(([, ...pair]) => pair));
      return [attributes.on_node ?? '', attributes];
    }
    const [, number, id, changes = ''] =
      /^\+ .*node_state\[@id='(\w+)'\].*lrm_rsc_op\[@id='([^']+)'\]: +(.*)$/.exec(said) ?? [];
    if (number === undefined) return undefined;
    const node = this.names.get(number) ?? number;
    const changed = changes.split(/, (?=@[\w-]+=)/).map((pair) => /^@([\w-]+)=(.*)$/.exec(pair)?.slice(1) ?? []);
    return [node, { ...this.entries.get(`${node} ${id}`)?.attributes, id, ...Object.fromEntries(changed) }];
  }
}

const months = 'Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec'.split(' ');

/** Converts a local time such as `Dec 17 12:36:23.198` to Unix time. */
function parseLogTime(text: string, now: Date): number {
  const [, month = '', day, hour, minute, second] = /^(\w+) +(\d+) (\d+):(\d+):([\d.]+)$/.exec(text) ?? [];
  const inYear = (year: number) =>
    new Date(year, months.indexOf(month), Number(day), Number(hour), Number(minute)).getTime() / 1000 + Number(second);
  const latest = inYear(now.getFullYear());
  return latest > now.getTime() / 1000 + daySeconds ? inYear(now.getFullYear() - 1) : latest;
}
