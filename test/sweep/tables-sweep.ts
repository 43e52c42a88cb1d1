import { isDeepStrictEqual } from 'node:util';
import { backups } from '../cluster/support/backup-steps';
import { check } from '../cluster/support/check-results';
import type { Site } from '../cluster/support/site';
import { backUp, printedCommands, restoreTables, tableContents } from '../cluster/support/table-steps';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { limit } from './ground';
import type { Point } from './points';
import { injectWithRetries } from './retry';
import { type Extent, type Injection, injectionName, injectionsAt, type Mode } from './strikes';
import { absentCall, type InjectionResult, type Result } from './sweep';
import { inject, prepareTracer, recordPoints, type Swept } from './tracer';

type Contents = Record<string, string>;

/**
 * Injects a fault at each point of `restore --tables`. The tables must then be all old or all new, unless they are SQLite's and `check`
 * says so. A repeated run must complete the restore, and the copy that it names must have the old tables.
 */
export class TablesSweep {
  #points: readonly Point[] = [];
  #saved: Contents = {};
  #mistaken: Contents = {};

  constructor(
    private readonly site: Site,
    private readonly node: LabNode,
  ) {}

  async run(mode: Mode, extent: Extent, report: (result: Result) => void): Promise<void> {
    if (this.#points.length === 0) await this.#prepare();
    const subject = 'xcatha-setup restore --tables';
    for (const injection of injectionsAt(this.#points, mode, extent, new Set())) {
      const result = await this.#inject(injection);
      report({ subject, action: 'run again', mode, injection: injectionName(injection), ...result });
    }
  }

  readonly #restore: Swept = async (through) => {
    const words = [...through, 'xcatha-setup', 'restore', backups, '--tables', '--yes'];
    const { code, stdout, stderr } = await this.node.exec(words, limit);
    return { code, stdout, stderr, reason: stderr.trim() || undefined };
  };

  async #prepare(): Promise<void> {
    const { site, node } = this;
    await prepareTracer(node);
    await site.defineComputeNode(node, 'lost1', 31);
    this.#saved = await tableContents(site, node);
    await backUp(node, backups);
    await this.#repeatMistake();
    this.#mistaken = await tableContents(site, node);
    this.#points = await recordPoints(node, this.#restore);
  }

  /** A run that has missed its point has restored the node. One that has not been repeated may have left it deleted. */
  async #repeatMistake(): Promise<void> {
    if (isDeepStrictEqual(await tableContents(this.site, this.node), this.#mistaken)) return;
    await this.site.xcat(this.node, 'rmdef', 'lost1');
  }

  async #inject(injection: Injection): Promise<InjectionResult> {
    const { site, node } = this;
    const repeatable = {
      record: () => this.#repeatMistake().then(() => recordPoints(node, this.#restore)),
      inject: (aimed: Injection) => this.#repeatMistake().then(() => inject(node, this.#restore, aimed)),
    };
    const injected = await injectWithRetries(repeatable, this.#points, injection);
    if (!injected) return absentCall;
    const { reached, outcome } = injected;
    const haveClientsEnded = async () => (await node.exec(['pgrep', '-x', 'sqlite3|psql|mariadb'])).code === 1;
    await waitUntil(haveClientsEnded, limit.timeoutMs, "the killed run's clients have ended");

    const complaints = await this.#judge(await tableContents(site, node), outcome?.code);
    const again = await this.#restore([]);
    if (again.code !== 0) complaints.push(`run again: ${again.code} ${again.stderr}`);
    if (!isDeepStrictEqual(await tableContents(site, node), this.#saved))
      complaints.push('the tables are not restored');
    const [copy] =
      printedCommands(again.stdout, /^xcatha-setup restore/)
        .join()
        .match(/\/\S+/) ?? [];
    if (copy !== undefined) {
      await restoreTables(node, copy);
      if (!isDeepStrictEqual(await tableContents(site, node), this.#mistaken)) complaints.push(`${copy} is no undo`);
    }
    return { reached, answer: outcome && `${outcome.code} ${outcome.stderr}`.trim(), complaints };
  }

  async #judge(contents: Contents, code: number | undefined): Promise<string[]> {
    const isOld = isDeepStrictEqual(contents, this.#mistaken);
    const isNew = isDeepStrictEqual(contents, this.#saved);
    if (code === 0 && !isNew) return ['it has succeeded without restoring the tables'];
    if (code === 2 && !isOld) return ['it was refused, and has changed tables'];
    if (isOld || isNew) return [];
    if (this.site.engine.name !== 'sqlite') return ['the server has both old and new tables'];
    const found = (await check(this.node)).find(({ id }) => id === 'database-restore');
    return found?.state === 'problem' ? [] : ['check does not report the unfinished run'];
  }
}
