import type { Look } from './site';

/** One requirement. `judge` looks at facts alone; it may throw: NotApplicable, or anything else for "cannot be known". */
export interface Check {
  /** Stable: scripts and docs/checks.md refer to it. */
  readonly id: string;
  /** What is true when the check passes. */
  readonly title: string;
  readonly judge: (look: Look) => Verdict;
}

export function check(id: string, title: string, judge: Check['judge']): Check {
  return { id, title, judge };
}

/**
 * How a requirement stands, the worst last. `skipped`: it does not apply to this node now. `unknown`: it could not be found out.
 * `warning`: the management node runs, but may fail later, or on the other node. `problem`: it does not run, or will not fail over, or
 * data is at risk.
 */
export const states = ['ok', 'skipped', 'unknown', 'warning', 'problem'] as const;

export type State = (typeof states)[number];

/** How one requirement stands, what was found, and what to do about it (empty when there is nothing to do). */
export interface Verdict {
  readonly state: State;
  readonly evidence: string;
  readonly advice: string;
}

export function ok(evidence: string): Verdict {
  return { state: 'ok', evidence, advice: '' };
}

export function warning(evidence: string, advice: string): Verdict {
  return { state: 'warning', evidence, advice };
}

export function problem(evidence: string, advice: string): Verdict {
  return { state: 'problem', evidence, advice };
}

/** The set-up's own judgement: sentences that say what is wrong and, behind the first colon, what to do. */
export function problems(sentences: readonly string[]): Verdict[] {
  return sentences.map((sentence) => {
    const colon = sentence.indexOf(': ');
    return problem(sentence.slice(0, colon), sentence.slice(colon + 2));
  });
}

/** One verdict of several: the worst state, with all that is not well; where all is, with all that was seen. */
export function together(...verdicts: readonly Verdict[]): Verdict {
  const wrong = verdicts.filter(({ state }) => state !== 'ok');
  const told = wrong.length > 0 ? wrong : verdicts;
  const all = (texts: readonly string[]) => [...new Set(texts.filter((text) => text !== ''))].join('; ');
  return {
    state: states.findLast((state) => told.some((one) => one.state === state)) ?? 'ok',
    evidence: all(told.map(({ evidence }) => evidence)),
    advice: all(told.map(({ advice }) => advice)),
  };
}

/** Words of a list for people: a, b and c. */
export function listText(words: readonly string[]): string {
  return words.length < 2 ? (words[0] ?? 'none') : `${words.slice(0, -1).join(', ')} and ${words.at(-1)}`;
}
