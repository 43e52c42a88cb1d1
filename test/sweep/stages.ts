import { projectRoot } from '../lab/paths';
import { Progress } from '../runner/progress';
import { isClean, resultLine } from './report';
import type { Result } from './sweep';

/** Collects the results of a sweep. A stage in which every point has passed is not repeated at the same commit. */
export class Stages {
  readonly results: Result[] = [];
  readonly #progress: Progress<Result[]> | undefined;

  /** `selection` identifies the settings that choose the points within a stage. */
  constructor(
    private readonly selection: string,
    private readonly log: (line: string) => void,
  ) {
    this.#progress = Progress.open(projectRoot(), log);
  }

  async run(name: string, engine: string, sweep: (report: (result: Result) => void) => Promise<void>): Promise<void> {
    const key = `${name} ${engine} ${this.selection}`;
    const earlier = this.#progress?.passed(key);
    this.log(`== ${engine}: ${name}${earlier ? ': passed earlier' : ''}`);
    const results = earlier ?? [];
    if (!earlier) {
      await sweep((result) => {
        const named = { ...result, subject: `${result.subject} on ${engine}` };
        results.push(named);
        this.log(resultLine(named));
      });
      if (results.every(isClean)) this.#progress?.savePassed(key, results);
    }
    this.results.push(...results);
  }
}
