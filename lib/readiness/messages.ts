import { adviceText, type Finding, maxShownItems, mergeFindings, severities, shortList } from '../findings/finding';
import {
  anyText,
  fields,
  flag,
  listOf,
  number,
  oneOf,
  optional,
  type TypeOf,
  type Validator,
} from '../host/files/json';
import { safeName, textLine } from '../host/files/text-validators';
import { stopRecordingProbes } from '../host/network/firewall-probe';
import type { Port } from '../host/network/sockets';
import type { Deadline } from '../ocf/deadline';
import { succeeds } from '../ocf/failure';
import { keyFromCorosync, publishRecord, readRecords } from '../pacemaker/attribute-records';
import { deleteAttribute, nodeAttributes, noValue, setAttribute } from '../pacemaker/node-attributes';

// The verdict of the readiness test. Every run of the timer reads it, so this file loads little.
//
// The one public attribute changes only with the list of failed rules, and never during a move, because each change aborts the transition.

/** A test has been missed, or has not finished, when a verdict is this old, in seconds. */
export const staleSeconds = 450;

export interface ServicePort extends Port {
  readonly service: string;
}

export const portFields = { protocol: oneOf(['tcp', 'udp']), port: number };

/** What is read of a reason whose author is unknown. */
const reasonShape: Validator<Finding> = fields<Pick<Finding, 'id' | 'severity' | 'evidence'>>({
  id: optional(safeName),
  severity: oneOf(severities),
  evidence: anyText,
});

const verdictShape = fields({
  /** The node's boot id and its uptime in seconds, by which it recognises its own verdict and knows when the next is due. */
  boot: textLine,
  uptime: number,
  /** When it was made, in seconds since 1970: by the node's own clock, and by the active node's if that has answered. */
  at: number,
  activeAt: optional(number),
  /** The uptime at the first of the consecutive tests that the active node has left unanswered. */
  unansweredSince: optional(number),
  /** False while the comparison of the hosts waits for a report. */
  isCompared: flag,
  /** The uptime at the first of the consecutive tests in which it was false. */
  uncomparedSince: optional(number),
  /** Those of the two hosts' headers, before the test. */
  stateIds: listOf(textLine),
  reasons: listOf(reasonShape),
  remarks: listOf(anyText),
  /** The ports that the firewall blocked when it could last be tested. */
  blocked: listOf(fields({ ...portFields, service: safeName })),
  /** The web server's ports that this node blocks and could not reach on the active node, which is no fault. */
  closedPorts: optional(listOf(number)),
});

/** The result of a passive node's test. */
export interface Verdict extends TypeOf<typeof verdictShape> {}

/** Whether a test has found no fault, but has to be repeated before the node counts as ready. */
export function needsRetest({ reasons, isCompared }: Pick<Verdict, 'reasons' | 'isCompared'>): boolean {
  return reasons.length === 0 && !isCompared;
}

export async function readVerdicts(deadline: Deadline): Promise<Map<string, Verdict>> {
  const verdicts = await readRecords(nodeAttributes.testVerdict, verdictShape, deadline);
  return new Map([...verdicts].map(([node, one]) => [node, received(one)]));
}

/** @throws Failure as runOk. */
export function publishVerdict(verdict: Verdict, deadline: Deadline): Promise<void> {
  return publishRecord(nodeAttributes.testVerdict, { ...verdict, reasons: verdict.reasons.map(toSend) }, deadline);
}

/** The remedy is one line, which a reader without the key can show; the steps are in the parts. Long lists are cut to fit. */
function toSend(reason: Finding): Finding {
  const short = (one: Finding) => ({ ...one, ...(one.items && { items: shortList(one.items, maxShownItems - 1) }) });
  const { items, summary, count, ...rest } = reason;
  return { ...rest, remedy: adviceText(reason), parts: mergeFindings(reason).parts?.map(short) ?? [] };
}

/** Without corosync's key, any member of haclient can write a verdict, and root would paste its commands. */
function received(verdict: Verdict): Verdict {
  const isAuthentic = keyFromCorosync() !== undefined;
  const whole = (reason: Finding) => ({ ...reason, remedy: mergeFindings(reason).remedy ?? '' });
  return {
    ...verdict,
    reasons: verdict.reasons.map(isAuthentic ? whole : unverified),
    remarks: verdict.remarks.map(oneLine),
  };
}

/** Keeps only prose, of which no part gets a line of its own. */
function unverified({ id, severity, evidence, remedy = '' }: Finding): Finding {
  const advice = typeof remedy === 'string' ? oneLine(remedy) : '';
  return { ...(id && { id }), severity, evidence: oneLine(evidence), remedy: advice && `unverified advice: ${advice}` };
}

function oneLine(text: string): string {
  return text.replace(/[\s\p{Cc}]+/gu, ' ').trim();
}

/** For a node that is no longer passive. Never throws. */
export async function withdrawReadiness(deadline: Deadline): Promise<void> {
  await succeeds(setAttribute(nodeAttributes.testVerdict, noValue, { deadline }));
  await succeeds(deleteAttribute(nodeAttributes.ready));
  await stopRecordingProbes(deadline);
}
