import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { outputJsonSync, readJsonSync } from 'fs-extra';

/** The variables that change what a test runs against. */
const settings = [
  'LAB_XCAT',
  'LAB_GUEST_TREE',
  'LAB_SELINUX',
  'LAB_QEMU',
  'RUNTIME',
  'UNIT_USER',
  'WEEK_DATABASE',
  'ROWS',
  'CONFORMANCE_CASE',
];

/** The parts of a long run that have passed at one commit, so that the next run can continue with the others. */
export class Progress<Result> {
  private constructor(readonly directory: string) {}

  /** Returns undefined unless `tree` is a git checkout without changes, since only then does the commit identify what was tested. */
  static open<Result>(tree: string, log: (line: string) => void, env = process.env): Progress<Result> | undefined {
    const git = (...args: string[]) => spawnSync('git', args, { cwd: tree, encoding: 'utf8' });
    const [head, changes] = [git('rev-parse', 'HEAD'), git('status', '--porcelain')];
    if (head.status !== 0 || changes.status !== 0 || changes.stdout !== '') {
      log('== this run cannot be resumed, because the source tree is not a clean git checkout');
      return undefined;
    }
    const variant = digest(JSON.stringify(settings.map((name) => env[name] ?? '')));
    log('== what has already passed at this commit is not repeated; delete build/progress to start over');
    return new Progress(join(tree, 'build/progress', head.stdout.trim(), variant));
  }

  /** The result of a part that has passed. A record that a killed run left incomplete counts as missing. */
  passed(part: string): Result | undefined {
    return readJsonSync(this.#fileOf(part), { throws: false }) ?? undefined;
  }

  savePassed(part: string, result: Result): void {
    outputJsonSync(this.#fileOf(part), result);
  }

  #fileOf(part: string): string {
    return join(this.directory, `${digest(part)}.json`);
  }
}

function digest(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 16);
}
