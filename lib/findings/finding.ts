import { errorText, Failure } from '../ocf/failure';
import { type ClusterShell, type Remedy, remedyText } from './remedy';

/**
 * From best to worst. `skipped`: the rule does not apply to this node now. `unknown`: its facts are not available. `warning`: the
 * management node runs, but may fail later or on the other node. `problem`: it is down, cannot fail over, or data is at risk.
 */
export const severities = ['ok', 'skipped', 'unknown', 'warning', 'problem'] as const;

export type Severity = (typeof severities)[number];

/** What was seen. */
export interface Observation {
  /** The values that were seen, in one line: for JSON, logs and exit reasons. */
  readonly evidence: string;
  /** What is printed in its place, above the items or the parts. */
  readonly summary?: string;
  readonly items?: readonly string[];
  /** The number of statements, of which a verdict carries only the first. */
  readonly count?: number;
  /** What follows from it. It is printed below the items, so that a remedy begins with an action. */
  readonly effect?: string;
  /** What makes two findings the same, however they are worded: see `identity`. By default it is the evidence, before any rewording. */
  readonly identity?: string;
}

/** The result of a rule. The set-up and failover refuse because of it; `check` and `status` print it. */
export interface Finding extends Observation {
  /** The id of the check that reports it, or of the failover's refusal. */
  readonly id?: string;
  /** The id of a check that looks at the same thing. If that reports it, `check` only refers to it. */
  readonly sameAs?: string;
  readonly severity: Severity;
  readonly remedy?: Remedy;
  /** The findings that were merged into this one. They are printed in its place, each with its own remedy. */
  readonly parts?: readonly Finding[];
}

/** What is said to an administrator, such as a warning or a reason for a refusal. A plain sentence contains no command. */
export type Message = (Observation & Partial<Finding>) | string;

/** `remedy` is a recommendation. */
export function ok(seen: Observation | string, remedy?: Remedy): Finding {
  return { severity: 'ok', ...toObservation(seen), ...(remedy && { remedy }) };
}

export function warning(seen: Observation | string, remedy: Remedy): Finding {
  return { severity: 'warning', ...toObservation(seen), remedy };
}

export function problem(seen: Observation | string, remedy: Remedy): Finding {
  return { severity: 'problem', ...toObservation(seen), remedy };
}

export function unknown(evidence: string, remedy?: Remedy): Finding {
  return { severity: 'unknown', evidence, ...(remedy && { remedy }) };
}

export function toObservation(seen: Message): Exclude<Message, string> {
  return typeof seen === 'string' ? { evidence: seen } : seen;
}

/** A list that may be long. It is printed with a line for each item, unless there is only one. */
export function itemList(summary: string, items: readonly string[], joint = ': '): Observation {
  return { evidence: `${summary}${joint}${shortListText(items)}`, ...(items.length > 1 && { summary, items }) };
}

/** A list of statements. Their number and `what`, such as "files differ", are printed above them. */
export function countedList(what: string, items: readonly string[]): Observation {
  return { ...itemList(`${items.length} ${what}`, items), evidence: shortListText(items), count: items.length };
}

export function isProblem(finding: Finding | undefined): finding is Finding {
  return finding?.severity === 'problem';
}

/**
 * Merges findings into one with the worst severity, and the evidence and remedies of those that are not ok. If all are ok, it has all their
 * evidence. Undefined and false are left out, so that a finding can follow its condition.
 */
export function mergeFindings(...findings: readonly (Finding | undefined | false)[]): Finding {
  const all = findings.flatMap((one) => one || []);
  const wrong = all.filter(({ severity }) => severity !== 'ok');
  const shown = wrong.length > 0 ? wrong : all;
  // Parts that leave their heading behind each begin with it.
  const own = (one: Finding) => one.parts?.map((part) => (one.summary ? addHeading(one.summary, part) : part)) ?? one;
  const parts = distinct(shown.flatMap(own), findingText);
  return {
    severity: severities.findLast((severity) => shown.some((one) => one.severity === severity)) ?? 'ok',
    evidence: [...new Set(shown.map(({ evidence }) => evidence).filter(Boolean))].join('; '),
    remedy: distinct(parts.flatMap(({ remedy }) => (remedy ? [remedy] : []))),
    parts,
  };
}

export function distinct<T>(values: readonly T[], keyOf: (value: T) => string = JSON.stringify): T[] {
  return [...new Map(values.map((value) => [keyOf(value), value])).values()];
}

/** The findings that were merged into one, or else that one. */
export function partsOf<T extends Partial<Finding>>(finding: T): readonly (T | Finding)[] {
  return finding.parts ?? [finding];
}

/** The identity of a finding that has more than one wording: the id of its check, and what it is about, such as a node or a constraint. */
export function identity(id: string, subject: string): string {
  return `${id} ${subject}`;
}

/** Leaves out each finding that says nothing beyond those that are `reported` and those before it. Merged ones count by their parts. */
export function withoutRepeats<T extends Observation>(
  findings: readonly T[],
  reported: readonly Observation[] = [],
): T[] {
  const seen = new Set(reported.flatMap(identitiesOf));
  return findings.filter((finding) => {
    const fresh = identitiesOf(finding).filter((one) => !seen.has(one));
    for (const one of fresh) seen.add(one);
    return fresh.length > 0;
  });
}

function identitiesOf(finding: Observation & Pick<Finding, 'parts'>): string[] {
  return finding.parts?.length ? finding.parts.flatMap(identitiesOf) : [finding.identity ?? finding.evidence];
}

/** Puts a finding under a heading, such as its consequence. */
export function addHeading(heading: string, finding: Finding): Finding {
  const whole = reworded(finding, (text) => `${heading}: ${text}`);
  if (finding.summary || !finding.parts || finding.parts.length < 2) return whole;
  return { ...finding, evidence: whole.evidence, summary: heading };
}

/** Changes the evidence, and what is printed first in its place, but not the identity. */
export function reworded<T extends Message>(message: T, change: (text: string) => string): T {
  if (typeof message === 'string') return change(message) as T;
  const finding = toObservation(message);
  const { evidence, summary, parts: [first, ...rest] = [] } = finding;
  const printed = summary ? { summary: change(summary) } : first && { parts: [reworded(first, change), ...rest] };
  return { identity: evidence, ...finding, evidence: change(evidence), ...printed } as T;
}

/** Adds steps to the remedy of a message. */
export function appendRemedy(message: Message, next: Remedy): Message {
  if (typeof message === 'string' && typeof next === 'string') return [message, next].filter(Boolean).join('; ');
  const extended = <One extends Partial<Finding>>(one: One) => ({ ...one, remedy: [one.remedy ?? '', next] });
  const finding = toObservation(message);
  return { ...extended(finding), ...(finding.parts && { parts: finding.parts.map(extended) }) };
}

/** A Failure that a command prints as a finding, by way of toMessage. */
export function toFailure(id: Failure['id'], finding: Message): Failure {
  return Object.assign(new Failure(id, findingText(finding)), { finding });
}

export function toError(finding: Message): Error {
  return Object.assign(new Error(findingText(finding)), { finding });
}

export function toMessage(error: unknown): Message {
  return (error as { finding?: Message } | undefined)?.finding ?? errorText(error);
}

/** What a message is about, without its items and its remedy. */
export function summaryOf(message: Message): string {
  const { summary, parts, evidence } = toObservation(message);
  return summary ?? parts?.map(summaryOf).join('; ') ?? evidence;
}

/** A message in one line, for JSON and logs: what was seen, then what to do. */
export function findingText(message: Message): string {
  return [toObservation(message).evidence, adviceText(toObservation(message))].filter(Boolean).join(': ');
}

/** The effects and the remedy in one line. */
export function adviceText(finding: Partial<Finding>, shell?: ClusterShell): string {
  return remedyText([distinct(partsOf(finding).map(({ effect = '' }) => effect)), finding.remedy ?? ''], shell);
}

/** Formats a list as "a, b and c". */
export function listText(words: readonly string[]): string {
  return words.length < 2 ? (words[0] ?? 'none') : `${words.slice(0, -1).join(', ')} and ${words.at(-1)}`;
}

export const maxShownItems = 10;

/** The first few of a list that may be long, and the number of the others. */
export function shortList(words: readonly string[], most = maxShownItems): readonly string[] {
  return words.length > most ? [...words.slice(0, most), `${words.length - most} more`] : words;
}

export function shortListText(words: readonly string[], most?: number): string {
  return listText(shortList(words, most));
}

export function ageText(seconds: number): string {
  if (seconds < 120) return `${Math.round(seconds)} s`;
  if (seconds >= 2 * 86_400) return `${Math.round(seconds / 86_400)} days`;
  return seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3600)} h`;
}
