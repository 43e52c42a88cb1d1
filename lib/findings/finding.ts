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
}

/** The result of a rule. The set-up and failover refuse because of it; `check` and `status` print it. */
export interface Finding extends Observation {
  /** The id of the check that reports it, or of the failover's refusal. */
  readonly id?: string;
  readonly severity: Severity;
  readonly remedy?: Remedy;
  /** The findings that were merged into this one. They are printed in its place, each with its own remedy. */
  readonly parts?: readonly Finding[];
}

/** What is said to an administrator, such as a warning or a reason for a refusal. A plain sentence contains no command. */
export type Message = (Observation & Partial<Finding>) | string;

/** `remedy` is a recommendation. */
export function ok(seen: Observation | string, remedy?: Remedy): Finding {
  return { severity: 'ok', ...observed(seen), ...(remedy && { remedy }) };
}

export function warning(seen: Observation | string, remedy: Remedy): Finding {
  return { severity: 'warning', ...observed(seen), remedy };
}

export function problem(seen: Observation | string, remedy: Remedy): Finding {
  return { severity: 'problem', ...observed(seen), remedy };
}

function observed(seen: Observation | string): Observation {
  return typeof seen === 'string' ? { evidence: seen } : seen;
}

/** A list that may be long. It is printed with a line for each item, unless there is only one. */
export function listed(summary: string, items: readonly string[]): Observation {
  return { evidence: `${summary}: ${sampleText(items)}`, ...(items.length > 1 && { summary, items }) };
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
  const parts = distinct(shown.flatMap(partsInContext));
  return {
    severity: severities.findLast((severity) => shown.some((one) => one.severity === severity)) ?? 'ok',
    evidence: [...new Set(shown.map(({ evidence }) => evidence).filter(Boolean))].join('; '),
    remedy: distinct(parts.flatMap(({ remedy }) => (remedy ? [remedy] : []))),
    parts,
  };
}

function distinct<T>(values: readonly T[]): T[] {
  return [...new Map(values.map((value) => [JSON.stringify(value), value])).values()];
}

/** The findings that were merged into one, or else that one. */
export function partsOf<T extends Partial<Finding>>(finding: T): readonly (T | Finding)[] {
  return finding.parts ?? [finding];
}

/** Parts that leave their heading behind each begin with it. */
function partsInContext(finding: Finding): readonly Finding[] {
  const { parts, summary } = finding;
  return parts && summary ? parts.map((part) => headed(summary, part)) : partsOf(finding);
}

/** Puts a finding under a heading, such as its consequence. */
export function headed(heading: string, finding: Finding): Finding {
  const { evidence, summary, parts } = finding;
  const whole = { ...finding, evidence: `${heading}: ${evidence}` };
  if (summary) return { ...whole, summary: `${heading}: ${summary}` };
  if (parts?.length === 1) return { ...whole, parts: parts.map((part) => headed(heading, part)) };
  return parts ? { ...whole, summary: heading } : whole;
}

/** A message in one line, for JSON and logs: what was seen, then what to do. */
export function findingText(message: Message, shell?: ClusterShell): string {
  if (typeof message === 'string') return message;
  return [message.evidence, remedyText(message.remedy ?? '', shell)].filter(Boolean).join(': ');
}

/** Formats a list as "a, b and c". */
export function listText(words: readonly string[]): string {
  return words.length < 2 ? (words[0] ?? 'none') : `${words.slice(0, -1).join(', ')} and ${words.at(-1)}`;
}

export const shownItems = 10;

/** The first few of a list that may be long, and the number of the others. */
export function sampleOf(words: readonly string[], most = shownItems): readonly string[] {
  return words.length > most ? [...words.slice(0, most), `${words.length - most} more`] : words;
}

export function sampleText(words: readonly string[], most?: number): string {
  return listText(sampleOf(words, most));
}

export function ageText(seconds: number): string {
  if (seconds < 120) return `${Math.round(seconds)} s`;
  return seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3600)} h`;
}
