import type { Site } from '../cluster/support/site';
import type { CallResult } from '../conformance/agent-node';
import { limit, type SweepTarget } from './ground';
import type { Point } from './points';
import { injectWithRetries } from './retry';
import { type Extent, type Injection, injectionName, injectionsAt, type Mode } from './strikes';
import { absentCall, type InjectionResult, type Result } from './sweep';
import { inject, prepareTracer, recordPoints, type Swept } from './tracer';

/** How an administrator recovers from an interrupted set-up. */
export const recoveries = ['run again', 'removed'] as const;
/** A restore has a group that can also be started first. */
export const restoreRecoveries = [...recoveries, 'started'] as const;
export type Recovery = (typeof restoreRecoveries)[number];

/** Limits the output when a whole tree differs. */
const mostComplaints = 8;

/**
 * Injects a fault at each point of a set-up or restore. A repeated run must then give the same result as an uninterrupted one, and a
 * removal must restore the node's initial state.
 */
export class SetupSweep {
  #words: readonly string[] = [];
  /** Snapshots before the set-up, and after an uninterrupted one. */
  #before = '';
  #after = '';
  #points: readonly Point[] = [];

  constructor(
    private readonly site: Site,
    private readonly target: SweepTarget,
  ) {}

  /** Injects faults at the points that `extent` selects, and reports each result. Without `after`, the recoveries alternate. */
  async run(modes: readonly Mode[], extent: Extent, after: Recovery | undefined, report: (result: Result) => void) {
    if (this.#points.length === 0) await this.#prepare();
    const subject = `xcatha-setup${this.#words[1] === 'restore' ? ' restore' : ''} on ${this.target.node.name}`;
    let turn = 0;
    for (const mode of modes) {
      for (const injection of injectionsAt(this.#points, mode, extent, new Set())) {
        const then = after ?? recoveries[turn++ % recoveries.length] ?? 'run again';
        const result = await this.#inject(injection, then);
        const complaints = result.complaints.slice(0, mostComplaints);
        report({ subject, action: then, mode, injection: injectionName(injection), ...result, complaints });
      }
    }
    await this.#restore();
  }

  /** Records the points and the result of a run without faults. */
  async #prepare(): Promise<void> {
    const { target } = this;
    await prepareTracer(target.node);
    this.#words = await target.command();
    await target.save();
    this.#before = await target.snapshot();
    this.#points = await recordPoints(target.node, (through) => this.#setUp(through));
    await target.settle();
    this.#after = await target.snapshot();
  }

  async #inject(injection: Injection, then: Recovery): Promise<InjectionResult> {
    const { node } = this.target;
    const setUp: Swept = (through) => this.#setUp(through);
    const repeatable = {
      record: () => this.#restore().then(() => recordPoints(node, setUp)),
      inject: (aimed: Injection) => this.#restore().then(() => inject(node, setUp, aimed)),
    };
    const injected = await injectWithRetries(repeatable, this.#points, injection);
    if (!injected) return absentCall;
    const { reached, outcome } = injected;
    const answer = outcome && `${outcome.code} ${outcome.stderr}`.trim();
    // A failed run rolls itself back, unless only the final journal write failed or the group is already registered.
    const stays = /all steps finished, but the journal cannot be written|not rolled back: the cluster may already run/;
    const isDone = outcome?.code === 0 || stays.test(answer ?? '');
    if (outcome && !isDone) return { reached, answer, complaints: await this.#differences(this.#before) };
    if (then === 'started') {
      const complaints = (await this.target.tryToStart?.()) ?? [];
      return { reached, answer, complaints: [...complaints, ...(await this.#setUpAgain())] };
    }
    if (then === 'run again') return { reached, answer, complaints: await this.#setUpAgain() };
    const hasRegistered = await this.target.hasRegistered();
    const left = await this.#remove();
    const { kind, name } = injection.point;
    const ended =
      hasRegistered || outcome !== undefined || kind === 'end' || /^unlink .*\/xcatha-setup\.lock$/.test(name);
    return { reached, answer, complaints: ended ? left.filter((line) => !this.#isByDesign(line)) : left };
  }

  /**
   * The expected differences after removing a completed set-up: the data is copied back, the shared copy remains, and host names, DNS and
   * DHCP are regenerated for the node's own address.
   */
  #isByDesign(line: string): boolean {
    const made = /\/etc\/(hosts|bind\/named\.conf|dhcp\/dhcpd\.conf|xcat\/ddns\.key)\b/;
    return (
      /^(lacks|has): "|\.xcatha-before/.test(line) || made.test(line) || line.startsWith(`has: ${this.site.directory}/`)
    );
  }

  async #setUpAgain(): Promise<string[]> {
    const again = await this.#setUp([]);
    if (again.code !== 0 && !(await this.target.isComplete?.())) return [`run again: ${again.code} ${again.stderr}`];
    await this.target.settle();
    const complaints = await this.#differences(this.#after);
    const once = await this.target.node.exec(
      this.target.laterSetup ?? [...this.site.setupCommand, ...(await this.site.passwordWords(this.target.node))],
      limit,
    );
    return /^nothing to do: /m.test(once.stdout) ? complaints : [...complaints, `a third time: ${once.stdout}`];
  }

  async #remove(): Promise<string[]> {
    const { code, stderr } = await this.target.node.exec(this.target.undoCommand, limit);
    if (code === 0 && (await this.target.isComplete?.())) return [];
    if (code === 2 && (await this.target.mayRefuse(stderr))) return [];
    return code === 0 ? this.#differences(this.#before) : [`${this.target.undoCommand[1]}: ${code} ${stderr}`];
  }

  async #setUp(through: readonly string[]): Promise<CallResult> {
    const { code, stdout, stderr } = await this.target.node.exec([...through, ...this.#words], limit);
    return { code, stdout, stderr, reason: stderr.trim() || undefined };
  }

  /** The lines that differ between the current snapshot and `wanted`. */
  async #differences(wanted: string): Promise<string[]> {
    const [is, should] = [(await this.target.snapshot()).split('\n'), wanted.split('\n')];
    const lacking = should.filter((line) => !is.includes(line)).map((line) => `lacks: ${line}`);
    return [...lacking, ...is.filter((line) => !should.includes(line)).map((line) => `has: ${line}`)];
  }

  /** Throws if the node differs from its initial state. */
  async #restore(): Promise<void> {
    await this.target.restore();
    const left = await this.#differences(this.#before);
    if (left.length > 0) throw new Error(`the node could not be put back: ${left.join('; ')}`);
  }
}
