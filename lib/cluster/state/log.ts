import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../../host/programs/run';
import { type Cib, listedNodes } from '../../pacemaker/cib';
import { type OperationRecord, parseOperation, pendingCode } from './history';

/** Something that led to a move, or is a part of it. */
export interface Notice {
  /** In seconds since 1970. */
  readonly at: number;
  /** Whether it has parts of a second: libqb before 2.0 writes none. */
  readonly exact: boolean;
  /**
   * `joined`, `lost`: the node has joined the cluster, or was lost. `fenced`: it is known to be off. `leaving`: its cluster software ends in order.
   * `standby`: it was put in standby. `unreachable`: it does not reach the network. `constraint`: a move has set one.
   * `began`: the cluster software has started on the node that writes the log. `registered`: the group was added to the configuration.
   */
  readonly what:
    | 'began'
    | 'joined'
    | 'lost'
    | 'fenced'
    | 'leaving'
    | 'standby'
    | 'unreachable'
    | 'constraint'
    | 'registered';
  /** The node; for a constraint, its id; empty for `began` and `registered`. */
  readonly subject: string;
  /** For `fenced`: the action, the node that did it, and who asked for it. */
  readonly details?: readonly string[];
}

/**
 * What Pacemaker has written into its log on this node. Each node logs each change of the CIB, so that both tell of the whole cluster:
 * to the millisecond, and also what the CIB has forgotten by a later operation, a cleanup or a reboot.
 */
export interface ClusterLog {
  /** The newest first. */
  readonly operations: readonly OperationRecord[];
  /** In their order. */
  readonly notices: readonly Notice[];
}

export const emptyLog: ClusterLog = { operations: [], notices: [] };

/** What the CIB remembers, with the log's better times, and behind that what the log alone has, the newest first. */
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

/** Where all distributions have it. */
const directory = '/var/log/pacemaker';
/** The lines that parseLog reads, for grep. */
const relevantLines = [
  'state is now (member|lost)',
  'controller successfully started',
  'was terminated',
  'Setting (shutdown|standby|pingd|xcat-ping)',
  '"standby"|-standby',
  'cli-(ban|prefer)-(g-)?xcat',
  '<group id="g-xcat"',
  'lrm_rsc_op.*xcat-[a-z0-9.-]+_last_(failure_)?0',
].join('|');

/** Reads the log: the present file and the one before it, which may be compressed. Empty where there is none. Never throws. */
export async function clusterLog(cib: Cib, now: Date): Promise<ClusterLog> {
  const files = latestFiles();
  if (files.length === 0) return emptyLog;
  const { stdout } = await run('zgrep', ['-h', '-a', '-E', relevantLines, ...files], { timeoutMs: 10_000 });
  return parseLog(stdout, nodeNames(cib), now);
}

function latestFiles(): string[] {
  try {
    const files = readdirSync(directory).filter((name) => /^pacemaker\.log([-.]\d+)?(\.gz)?$/.test(name));
    const aged = files.map((name) => join(directory, name)).map((path) => ({ path, at: statSync(path).mtimeMs }));
    const newestFirst = aged.sort((one, other) => other.at - one.at).map(({ path }) => path);
    return newestFirst.slice(0, 2).reverse();
  } catch {
    return [];
  }
}

/** The nodes' names by the numbers that the CIB has for them. */
function nodeNames(cib: Cib): ReadonlyMap<string, string> {
  return new Map(listedNodes(cib).map(({ attributes: { id = '', uname = '' } }) => [id, uname]));
}

const daySeconds = 86_400;
/** Between the end of an operation by its node's clock and the entry in the log of another one, s. */
const logDelaySeconds = 3;

const notices: readonly (readonly [Notice['what'], RegExp])[] = [
  ['began', /^Pacemaker controller successfully started()/],
  ['joined', /^Node (\S+) state is now member/],
  ['lost', /^Node (\S+) state is now lost/],
  ['fenced', /^Peer (\S+) was terminated \((\w+)\) by (.+?) on behalf of ([^.@: ]+)/],
  ['leaving', /^Setting shutdown\[(\S+)\].*: .* -> [1-9]/],
  ['standby', /^Setting standby\[(\S+)\].*: .* -> (?:on|true)\b/],
  // pingd: in sets that an older version has registered, or a site itself.
  ['unreachable', /^Setting (?:pingd|xcat-ping)\[(\S+)\].*: .* -> 0\b/],
  ['constraint', /^\+\+ .*<rsc_location id="(cli-(?:ban|prefer)-(?:g-)?xcat[^"]*)"/],
  ['registered', /^\+\+ .*<group id="g-xcat"()/],
  ['standby', /^\+\+ .*<nvpair id="nodes-(\d+)-standby".* value="(?:on|true)"/],
  ['standby', /^\+ .*\[@id='nodes-(\d+)-standby'\]: .*@value=(?:on|true)\b/],
];

/** Reads lines of the log. They have no year: the latest possible one is taken. */
export function parseLog(text: string, names: ReadonlyMap<string, string>, now: Date): ClusterLog {
  const found: Notice[] = [];
  const replay = new Replay(names);
  for (const line of text.split('\n')) {
    const [, time = '', daemon, said] = /^(\S+ +\d+ [\d:.]+) \S+ pacemaker-(\w+) .*?\t?\w+: (.*)$/.exec(line) ?? [];
    if (said === undefined) continue;
    const at = parseLogTime(time, now);
    const exact = time.includes('.');
    replay.see(said, at, exact);
    // Each daemon logs who has joined.
    if (daemon !== 'controld' && /^Node /.test(said)) continue;
    for (const [what, pattern] of notices) {
      const [, subject, ...details] = pattern.exec(said) ?? [];
      if (subject !== undefined)
        found.push({ at, exact, what, subject: names.get(subject) ?? subject, ...(details.length > 0 && { details }) });
    }
  }
  return { operations: replay.done.reverse(), notices: found };
}

/** An entry of an operation (lrm_rsc_op) as it was last, and when the operation began, where that is logged and it has not ended. */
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
    // When a node joins, or another one leads the cluster, what is known already is logged once more.
    if (isUnderWay || before?.attributes['call-id'] === attributes['call-id']) return;
    const known = parseOperation(node, (attributes.operation_key ?? '').replace(/_[a-z-]+_\d+$/, ''), attributes);
    if (Math.abs(at - known.ended) < logDelaySeconds)
      this.done.push({ ...known, since: before?.begun ?? known.since, ended: at, exact });
  }

  /** The node and all attributes of the entry that a change makes (as an element) or changes (some attributes). */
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

/** `Dec 17 12:36:23.198`, in this node's own time, in seconds since 1970. */
function parseLogTime(text: string, now: Date): number {
  const [, month = '', day, hour, minute, second] = /^(\w+) +(\d+) (\d+):(\d+):([\d.]+)$/.exec(text) ?? [];
  const inYear = (year: number) =>
    new Date(year, months.indexOf(month), Number(day), Number(hour), Number(minute)).getTime() / 1000 + Number(second);
  const latest = inYear(now.getFullYear());
  return latest > now.getTime() / 1000 + daySeconds ? inYear(now.getFullYear() - 1) : latest;
}
