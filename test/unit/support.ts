import { join } from 'node:path';
import { type Finding, findingText } from '../../lib/findings/finding';
import { Failure } from '../../lib/ocf/failure';
import type { ActionLog } from '../../lib/ocf/log';

/** The top of the source tree, seen from the compiled tests in build/js. */
export const sourceTree = join(__dirname, '..', '..', '..', '..');

/** The command that starts the compiled program, for setSelfCommand, so that a unit test can have real child processes. */
export const compiledProgram: readonly string[] = [process.execPath, join(sourceTree, 'build', 'js', 'xcatha.js')];

/** Returns the Failure that an action throws. Throws if the action succeeds or throws anything else. */
export async function failureFrom(action: () => unknown): Promise<Failure> {
  try {
    await action();
  } catch (error) {
    if (error instanceof Failure) return error;
    throw error;
  }
  throw new Error('a Failure was expected, and none was thrown');
}

/** A log that keeps its lines, each with its level in front. */
export function recordingLog(): ActionLog & { readonly lines: string[] } {
  const lines: string[] = [];
  const write = (level: string) => (text: string) => {
    lines.push(`${level}: ${text}`);
  };
  return {
    lines,
    debug: write('debug'),
    info: write('info'),
    warning: write('warning'),
    error: write('error'),
    flush: async () => undefined,
  };
}

/** Wraps a rule so that it returns its findings as the lines that are printed with crm. */
export function printed<Args extends unknown[], Found extends Finding | Finding[] | undefined>(
  rule: (...args: Args) => Found,
) {
  return (...args: Args) => {
    const found: Finding | Finding[] | undefined = rule(...args);
    const text = Array.isArray(found) ? found.map((one) => findingText(one)) : found && findingText(found);
    return text as Found extends Finding[] ? string[] : string | undefined;
  };
}
