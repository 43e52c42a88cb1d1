import { createHmac } from 'node:crypto';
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
import { isIPv4 } from '../host/network/ip-address';
import type { Port } from '../host/network/sockets';
import type { Deadline } from '../ocf/deadline';
import { succeeds } from '../ocf/failure';
import { publishRecord, readRecords } from '../pacemaker/attribute-records';
import { deleteAttribute, nodeAttributes, noValue, readAttribute, setAttribute } from '../pacemaker/node-attributes';
import { keyFromCorosync } from './comparison/key';

// What the nodes send each other for the readiness test. Every run of the timer reads some of it, so this file loads little.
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
  /** The ids of the test demands that this verdict answers. */
  demands: listOf(textLine),
  reasons: listOf(reasonShape),
  /** Of the reasons. A cluster without a key leaves it out. */
  signature: optional(safeName),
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
  const reasons = verdict.reasons.map(toSend);
  return publishRecord(nodeAttributes.testVerdict, { ...verdict, reasons, signature: signatureOf(reasons) }, deadline);
}

/** Any member of haclient can write a verdict, and root pastes its commands. Only root can read the key. */
function signatureOf(reasons: readonly Finding[]): string | undefined {
  const key = reasons.length > 0 ? keyFromCorosync() : undefined;
  return key ? createHmac('sha256', key).update(JSON.stringify(reasons)).digest('hex') : undefined;
}

/** The remedy is one line, which a reader without the key can show; the steps are in the parts. Long lists are cut to fit. */
function toSend(reason: Finding): Finding {
  const short = (one: Finding) => ({ ...one, ...(one.items && { items: shortList(one.items, maxShownItems - 1) }) });
  const { items, summary, count, ...rest } = reason;
  return { ...rest, remedy: adviceText(reason), parts: mergeFindings(reason).parts?.map(short) ?? [] };
}

function received({ signature, ...verdict }: Verdict): Verdict {
  const isSigned = signature !== undefined && signature === signatureOf(verdict.reasons);
  const whole = (reason: Finding) => ({ ...reason, remedy: mergeFindings(reason).remedy ?? '' });
  return {
    ...verdict,
    reasons: verdict.reasons.map(isSigned ? whole : unverified),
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

/** The last demand for a test from each node. */
export async function readTestDemands(deadline: Deadline): Promise<string[]> {
  return [...(await readAttribute(nodeAttributes.testDemand, deadline)).values()].sort();
}

export interface TestRequest {
  readonly id: string;
  /** Where to send the probes; undefined if the node cannot receive any. */
  readonly address: string | undefined;
}

export async function readRequests(deadline: Deadline): Promise<Map<string, TestRequest>> {
  const requests = [...(await readAttribute(nodeAttributes.testRequest, deadline))].map(([node, text]) => {
    const [id = '', address = ''] = text.split(',');
    return [node, { id, address: isIPv4(address) ? address : undefined }] as const;
  });
  return new Map(requests);
}

/** @throws Failure as runOk. */
export function publishRequest({ id, address = '' }: TestRequest, deadline: Deadline): Promise<void> {
  return setAttribute(nodeAttributes.testRequest, `${id},${address}`, { deadline });
}

/** When `node` answered a request, by its own clock; undefined if it has not. */
export async function readAnswer(node: string, request: string, deadline: Deadline): Promise<number | undefined> {
  const [at, ...ids] = (await readAttribute(nodeAttributes.testAnswer, deadline)).get(node)?.split(',') ?? [];
  return ids.includes(request) ? Number(at) : undefined;
}

/** @throws Failure as runOk. */
export function publishAnswer(requests: readonly string[], deadline: Deadline): Promise<void> {
  return setAttribute(nodeAttributes.testAnswer, [Math.round(Date.now() / 1000), ...requests].join(), { deadline });
}

/** For a node that is no longer passive. Never throws. */
export async function withdrawReadiness(deadline: Deadline): Promise<void> {
  await succeeds(setAttribute(nodeAttributes.testRequest, noValue, { deadline }));
  await succeeds(setAttribute(nodeAttributes.testVerdict, noValue, { deadline }));
  await succeeds(deleteAttribute(nodeAttributes.ready));
  await stopRecordingProbes(deadline);
}
