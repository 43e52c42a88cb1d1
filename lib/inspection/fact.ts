import { trackWait } from '../host/waiting';
import { errorText, Failure } from '../ocf/failure';

/** Thrown when a fact or check does not apply to this node now. The message says why. */
export class NotApplicable extends Error {}

/**
 * A value that was collected, or the reason why it could not be. `applies` is false if the fact does not apply to this node now. `failure`
 * is the error, if it was a Failure.
 */
export type Fact<T> =
  { readonly known: T } | { readonly why: string; readonly applies?: false; readonly failure?: Failure };

/** Returns the value of a fact. @throws NotApplicable, which skips the check, or Error, which makes its result unknown. */
export function valueOrSkip<T>(fact: Fact<T>): T {
  if ('known' in fact) return fact.known;
  throw fact.applies === false ? new NotApplicable(fact.why) : new Error(fact.why);
}

/**
 * Returns the value of a fact that a command cannot do without. @throws the Failure that prevented collecting it, else as `valueOrSkip`.
 */
export function requiredValue<T>(fact: Fact<T>): T {
  if ('why' in fact && fact.failure) throw fact.failure;
  return valueOrSkip(fact);
}

/** Returns the value of a fact, or undefined if it is not known. */
export function valueIfKnown<T>(fact: Fact<T>): T | undefined {
  return 'known' in fact ? fact.known : undefined;
}

/** Returns a function that runs `gather` on its first call and caches the result. */
export function once<T>(gather: () => T | Promise<T>): () => Promise<T> {
  let answer: Promise<T> | undefined;
  return () => {
    answer ??= Promise.resolve().then(gather);
    return answer;
  };
}

/** Like `once`, but returns a Fact: an error becomes the reason why the value is not known. Never throws. */
export function fact<T>(gather: () => T | Promise<T>): () => Promise<Fact<T>> {
  return once(async () => {
    try {
      return { known: await gather() };
    } catch (error) {
      return {
        why: errorText(error),
        ...(error instanceof NotApplicable && { applies: false }),
        ...(error instanceof Failure && { failure: error }),
      };
    }
  });
}

/** The results of a set of questions, by name. */
export type Results<Questions> = {
  readonly [Name in keyof Questions]: Questions[Name] extends () => Promise<infer Answer> ? Answer : never;
};

/** The questions that have these results. */
export type QueryTable<Known> = { readonly [Name in keyof Known]: () => Promise<Known[Name]> };

/** Asks all questions concurrently. */
export async function runQueries<Questions extends Readonly<Record<string, () => Promise<unknown>>>>(
  questions: Questions,
): Promise<Results<Questions>> {
  const answers = Object.entries(questions).map(
    async ([name, ask]) => [name, await trackWait(`fact ${name}`, ask)] as const,
  );
  return Object.fromEntries(await Promise.all(answers)) as Results<Questions>;
}
