import { type ClusterShell, isSentence, joinRemedies, type Remedy, remedyLines, remedyText } from './remedy';

/**
 * From best to worst. `skipped`: the rule does not apply to this node now. `unknown`: its facts are not available. `warning`: the
 * management node runs, but may fail later or on the other node. `problem`: it is down, cannot fail over, or data is at risk.
 */
export const severities = ['ok', 'skipped', 'unknown', 'warning', 'problem'] as const;

export type Severity = (typeof severities)[number];

/** The result of a rule. The set-up and failover refuse because of it; `check` and `status` print it. */
export interface Finding {
  /** The id of the check that reports it, or of the failover's refusal. */
  readonly id?: string;
  readonly severity: Severity;
  /** The values that were seen. */
  readonly evidence: string;
  readonly remedy?: Remedy;
}

/** `remedy` is a recommendation. */
export function ok(evidence: string, remedy?: Remedy): Finding {
  return { severity: 'ok', evidence, ...(remedy && { remedy }) };
}

export function warning(evidence: string, remedy: Remedy): Finding {
  return { severity: 'warning', evidence, remedy };
}

export function problem(evidence: string, remedy: Remedy): Finding {
  return { severity: 'problem', evidence, remedy };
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
  const remedies = new Map(shown.flatMap(({ remedy }) => (remedy ? [[JSON.stringify(remedy), remedy] as const] : [])));
  return {
    severity: severities.findLast((severity) => shown.some((one) => one.severity === severity)) ?? 'ok',
    evidence: [...new Set(shown.map(({ evidence }) => evidence).filter(Boolean))].join('; '),
    remedy: joinRemedies([...remedies.values()], '; '),
  };
}

/** A finding in one line: what was seen, then what to do. */
export function findingText({ evidence, remedy }: Pick<Finding, 'evidence' | 'remedy'>, shell?: ClusterShell): string {
  return remedy ? `${evidence}: ${remedyText(remedy, shell)}` : evidence;
}

/** Like findingText, but for the terminal: see remedyLines. */
export function findingLines({ evidence, remedy = '' }: Pick<Finding, 'evidence' | 'remedy'>): string[] {
  if (isSentence(remedy)) return [findingText({ evidence, remedy })];
  return [`${evidence}:`, ...remedyLines(remedy).map((line) => `  ${line}`)];
}

/** The lines of a finding as one warning or refusal. Nothing may be appended to it, since it may end with a command. */
export function findingMessage(finding: Pick<Finding, 'evidence' | 'remedy'>): string {
  return findingLines(finding).join('\n');
}

/** Formats a list as "a, b and c". */
export function listText(words: readonly string[]): string {
  return words.length < 2 ? (words[0] ?? 'none') : `${words.slice(0, -1).join(', ')} and ${words.at(-1)}`;
}

/** The first few of a list that may be long, and the number of the others. */
export function sampleText(words: readonly string[], most = 10): string {
  return listText(words.length > most ? [...words.slice(0, most), `${words.length - most} more`] : words);
}

export function ageText(seconds: number): string {
  if (seconds < 120) return `${Math.round(seconds)} s`;
  return seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3600)} h`;
}
