import type { Result } from './sweep';

/** One line for each agent, action and mode; the last line is the sum. */
export function summary(results: readonly Result[]): string[] {
  const groups = new Map<string, Result[]>();
  for (const result of results) {
    const name = `${result.subject} ${result.action}, ${result.mode === 'kill' ? 'killed' : 'a step failing'}`;
    groups.set(name, [...(groups.get(name) ?? []), result]);
  }
  const width = Math.max(...[...groups.keys()].map((name) => name.length), 0);
  return [...groups]
    .map(([name, group]) => `${name.padEnd(width)}  ${counts(group)}`)
    .concat(`all: ${counts(results)}`);
}

function counts(results: readonly Result[]): string {
  const hit = results.filter(({ reached }) => reached).length;
  const clean = results.filter((result) => result.reached && isClean(result)).length;
  const absent = results.filter((result) => result.absent).length;
  const skipped = absent > 0 ? `, ${absent} skipped` : '';
  return `${results.length} points, ${hit} hit, ${clean} ended clean${skipped}`;
}

/** False if a point was missed although the action makes that call, or if something was wrong afterwards. */
export function isClean({ reached, absent = false, complaints }: Result): boolean {
  return (reached || absent) && complaints.length === 0;
}

/** Formats a result: the injected fault, the action's response, and any problems. */
export function resultLine({ subject, action, injection, reached, absent, complaints, answer }: Result): string {
  if (absent) return `skipped ${subject} ${action}: ${injection} (only some runs make this call)`;
  const wrong = [...(reached ? [] : ['this point was not reached']), ...complaints];
  const said = answer === undefined || answer === '0' ? '' : ` (${answer})`;
  return `${wrong.length === 0 ? 'ok' : 'NOT OK'} ${subject} ${action}: ${injection}${said}${wrong.map((each) => `\n    ${each}`).join('')}`;
}
