import { Failure, messageOf } from '../ocf/failure';

/** Thrown where there is nothing to look for, or to judge, on this node now; the message says why. */
export class NotApplicable extends Error {}

/**
 * Something that was looked for, or why it could not be seen. `applies` is false where there is nothing to look for on this node now;
 * `failure` is the error, if it was a Failure.
 */
export type Fact<T> =
  | { readonly known: T }
  | { readonly why: string; readonly applies?: false; readonly failure?: Failure };

/** The fact, where it is one. @throws NotApplicable or Error saying why it is not known: the check is skipped, or unknown. */
export function valueOrSkip<T>(fact: Fact<T>): T {
  if ('known' in fact) return fact.known;
  throw fact.applies === false ? new NotApplicable(fact.why) : new Error(fact.why);
}

/** The same for a command that cannot go on without it. @throws the Failure that kept it from being known; else as `known`. */
export function requiredValue<T>(fact: Fact<T>): T {
  if ('why' in fact && fact.failure) throw fact.failure;
  return valueOrSkip(fact);
}

/** The fact, where it is known and there is one. */
export function valueIfKnown<T>(fact: Fact<T>): T | undefined {
  return 'known' in fact ? fact.known : undefined;
}

/** A question that is looked into when it is first asked, and once. */
export function once<T>(look: () => T | Promise<T>): () => Promise<T> {
  let answer: Promise<T> | undefined;
  return () => {
    answer ??= Promise.resolve().then(look);
    return answer;
  };
}

/** The same for what may be impossible to find out, or not apply: the answer is a fact, or why it is not known. Never throws. */
export function fact<T>(look: () => T | Promise<T>): () => Promise<Fact<T>> {
  return once(async () => {
    try {
      return { known: await look() };
    } catch (error) {
      return {
        why: messageOf(error),
        ...(error instanceof NotApplicable && { applies: false }),
        ...(error instanceof Failure && { failure: error }),
      };
    }
  });
}

/** What came of questions, by their names. */
export type Answers<Questions> = {
  readonly [Name in keyof Questions]: Questions[Name] extends () => Promise<infer Answer> ? Answer : never;
};

/** Asks questions side by side. */
export async function answersTo<Questions extends Readonly<Record<string, () => Promise<unknown>>>>(
  questions: Questions,
): Promise<Answers<Questions>> {
  const answers = Object.entries(questions).map(async ([name, ask]) => [name, await ask()] as const);
  return Object.fromEntries(await Promise.all(answers)) as Answers<Questions>;
}
