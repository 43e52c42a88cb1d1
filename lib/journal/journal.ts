import { rmdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { installFile, removeFile } from '../host/files/atomic-file';
import { readLocalFile } from '../host/files/local-file';
import { tryCall } from '../ocf/failure';
import type { SetupOptions } from '../options';

export const journalFile = '/var/lib/xcatha/journal.json';

/** The first node puts its data on the shared directory (`create`), every later one joins. */
export type SetupMode = 'create' | 'join';

export type StepId =
  | 'selinux-policy'
  | 'selinux-labels'
  | 'drbd'
  | 'disk-guard'
  | 'no-fencing'
  | 'vip-free'
  | 'pre-copy'
  | 'vip'
  | 'data'
  | `retire-${'copy' | 'references' | 'services' | 'stop' | 'last-copy' | 'cluster' | 'paths' | 'units' | 'start' | 'listeners' | 'ssh' | 'records'}`
  | 'restore-disk'
  | 'stop-group'
  | 'set-aside'
  | 'put-back'
  | 'restore-files'
  | 'restore-local'
  | 'restore-host'
  | 'restore-missing'
  | 'restore-disarm'
  | 'restore-database'
  | 'restore-tables'
  | 'start-group'
  | 'units'
  | 'shares'
  | 'links'
  | 'extra-vips'
  | 'attributes'
  | 'database'
  | 'policy'
  | 'service-data'
  | 'deactivate'
  | 'services'
  | 'ssh'
  | 'admission'
  | 'join'
  | 'interfaces'
  | 'drbd-secret'
  | 'drbd-release'
  | 'register'
  | 'finish-restart'
  | 'not-stopped'
  | 'options'
  | 'former-nodes'
  | 'new-address'
  | 'main-address'
  | 'hosts-entry'
  | 'probes'
  | 'host-references'
  | 'late-files'
  | 'linked-isos'
  | 'first-start';

/** The journal's entry for a step that was begun. */
interface JournalEntry {
  readonly step: StepId;
  readonly state: 'begun' | 'done';
  /** What undo needs. */
  readonly memo?: unknown;
}

interface JournalData {
  readonly layout: 1;
  readonly options: SetupOptions;
  readonly mode: SetupMode;
  readonly node: string;
  /** The id of the data set that this run makes or joins. */
  readonly set: string;
  readonly state: 'running' | 'complete';
  /** A management node was started on the data set while this run was interrupted. */
  readonly isDataUsed?: true;
  /** What this run did. */
  readonly entries: readonly JournalEntry[];
  /** What earlier, completed runs did. A rollback of this run does not undo it. */
  readonly past: readonly JournalEntry[];
}

/**
 * The record of a run on this node's disk: written before each change, so that after a crash a later run can continue or roll it
 * back. Every write is durable and atomic; only root can read the file.
 */
export class Journal {
  private constructor(
    private readonly path: string,
    private text: JournalData,
  ) {}

  /** Reads the journal; undefined if there is none. @throws Error if it cannot be parsed. */
  static read(path = journalFile): Journal | undefined {
    const text = readLocalFile(path);
    if (text === undefined) return undefined;
    const parsed = tryCall(() => JSON.parse(text) as JournalData);
    if (parsed?.layout === 1 && Array.isArray(parsed.entries)) return new Journal(path, parsed);
    // Writes are atomic, so xcatha did not write this file.
    throw new Error(`${path} is not a journal that this version of xcatha-setup can read; move it away`);
  }

  /** Begins a new run in memory, keeping the history of an `earlier` complete one. It is first written to disk with the first step. */
  static begin(
    run: Pick<JournalData, 'options' | 'mode' | 'node' | 'set'>,
    earlier?: Journal,
    path = journalFile,
  ): Journal {
    return new Journal(path, { layout: 1, ...run, state: 'running', entries: [], past: earlier?.text.past ?? [] });
  }

  get options(): SetupOptions {
    return this.text.options;
  }

  get mode(): SetupMode {
    return this.text.mode;
  }

  get set(): string {
    return this.text.set;
  }

  get node(): string {
    return this.text.node;
  }

  /** Whether the run is neither complete nor rolled back. */
  get unfinished(): boolean {
    return this.text.state === 'running' && this.text.entries.length > 0;
  }

  get isDataUsed(): boolean {
    return this.text.isDataUsed === true;
  }

  get entries(): readonly JournalEntry[] {
    return this.text.entries;
  }

  get past(): readonly JournalEntry[] {
    return this.text.past;
  }

  entry(step: StepId): JournalEntry | undefined {
    return this.text.entries.find((entry) => entry.step === step);
  }

  /** What a step has noted in this run. */
  memo<Memo>(step: StepId): Memo | undefined {
    return this.entry(step)?.memo as Memo | undefined;
  }

  /** The first memo that a step saved in an earlier, completed run. Earlier releases had a step "xcat". */
  pastMemo<Memo>(step: StepId | 'xcat'): Memo | undefined {
    return this.text.past.find((entry) => entry.step === step)?.memo as Memo | undefined;
  }

  /** The memos that a step saved in all earlier, completed runs. */
  pastMemos<Memo>(step: StepId): Memo[] {
    return this.text.past.flatMap((entry) => (entry.step === step && entry.memo ? [entry.memo as Memo] : []));
  }

  isDone(step: StepId): boolean {
    return this.entry(step)?.state === 'done';
  }

  /** Records that a step has begun, keeping the memo of an earlier attempt. Throws system errors. */
  async begin(step: StepId): Promise<void> {
    await this.put({ ...this.entry(step), step, state: 'begun' });
  }

  /** Notes what the undo of a begun step needs. Throws system errors. */
  async note(step: StepId, memo: unknown): Promise<void> {
    await this.put({ step, state: this.entry(step)?.state ?? 'begun', memo });
  }

  /** Throws system errors. */
  async noteDataUsed(): Promise<void> {
    await this.write({ ...this.text, isDataUsed: true });
  }

  /** Records that a step is done. Throws system errors. */
  async finish(step: StepId): Promise<void> {
    await this.put({ ...this.entry(step), step, state: 'done' });
  }

  /** Removes a step that was rolled back; with the last step of all runs the journal itself is removed. Throws system errors. */
  async drop(step: StepId): Promise<void> {
    const entries = this.text.entries.filter((entry) => entry.step !== step);
    const state = entries.length === 0 ? 'complete' : 'running';
    // A change of the address that is rolled back must not leave the new one in the options.
    const { former } = this.options;
    const options = {
      ...this.options,
      ...(entries.length === 0 && former && { ip: former.ip, hostname: former.hostname }),
    };
    if (entries.length > 0 || this.text.past.length > 0) return this.write({ ...this.text, options, entries, state });
    this.text = { ...this.text, entries };
    this.remove();
  }

  /**
   * Marks the run complete. Keeps the oldest undo data of each step, and all of `units`, since each run may add units. Throws system
   * errors.
   */
  async complete(): Promise<void> {
    const { entries, past } = this.text;
    if (entries.length === 0) return;
    const added = entries.filter((entry) => entry.step === 'units' || !past.some((older) => older.step === entry.step));
    await this.write({ ...this.text, state: 'complete', entries: [], past: [...past, ...added] });
  }

  /** Marks the run complete, and replaces what is known of the earlier ones. Throws system errors. */
  async completeWith(options: SetupOptions, past: readonly JournalEntry[]): Promise<void> {
    await this.write({ ...this.text, options, state: 'complete', entries: [], past });
  }

  private async put(entry: JournalEntry): Promise<void> {
    const rest = this.text.entries.filter((other) => other.step !== entry.step);
    await this.write({ ...this.text, entries: [...rest, entry] });
  }

  private async write(given: JournalData): Promise<void> {
    // Later runs take their options from a complete one, but not its special purpose.
    const { restore: _source, retire: _retired, former: _former, ...options } = given.options;
    const text = given.state === 'complete' ? { ...given, options } : given;
    await installFile(this.path, `${JSON.stringify(text, null, 2)}\n`, 0o600);
    this.text = text;
  }

  /** Throws system errors. */
  remove(): void {
    removeFile(this.path);
    // The directory may still hold other files of xcatha.
    tryCall(() => rmdirSync(dirname(this.path)));
  }
}
