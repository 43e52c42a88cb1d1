import { createECDH, createHash, createHmac } from 'node:crypto';
import { anyText, fields, line, listOf, mapOf, number, optional, word } from '../../host/files/shape';
import type { Deadline } from '../../ocf/deadline';
import { succeeds } from '../../ocf/failure';
import { encodedRecord, publishRecord, readRecords } from '../../pacemaker/attribute-records';
import { nodeAttributes, noValue, readAttribute, setAttribute } from '../../pacemaker/node-attributes';
import { type Digests, type Values, valuesOf } from './measure';
import type { Scope } from './scope';

// Nodes exchange their reports in private node attributes, which are not secret. So each digest is keyed with a secret that two nodes derive
// from each other's public keys.

const curve = 'prime256v1';
const digestLength = 8;
/**
 * The room for the scope and its digests in an encoded report. Pacemaker answers a query with the reports of both nodes in one message of at
 * most 128 KiB, which it compresses to three quarters.
 */
const scopeLength = 68_000;

/** What a node tells the others about its local files and settings. */
export interface Report {
  /** When the node made it, or last confirmed it, in seconds since 1970. */
  readonly at: number;
  /** Its public key, new with each boot. */
  readonly key: string;
  readonly scope: Scope;
  /** Counts the changes of the scope: all nodes adopt the one with the highest version. */
  readonly version: number;
  readonly forwarding: Values;
  /** Keyed digests for each other node, by its public key. */
  readonly digests: Readonly<Record<string, Digests>>;
}

const values = mapOf(line);

/** User names are validated because they become arguments of getent. */
const reportShape = fields<Report>({
  at: number,
  key: line,
  scope: fields<Scope>({
    sources: listOf(anyText),
    omitted: optional(number),
    users: listOf(word),
    following: listOf(anyText),
  }),
  version: number,
  forwarding: values,
  digests: mapOf(fields({ synclists: values, plugins: values, credentials: values })),
});

export interface NodeReport extends Report {
  readonly node: string;
}

export interface KeyPair {
  readonly private: string;
  readonly public: string;
}

export function newKeyPair(): KeyPair {
  const ecdh = createECDH(curve);
  ecdh.generateKeys();
  return { private: ecdh.getPrivateKey('base64'), public: ecdh.getPublicKey('base64') };
}

/**
 * Keys the digests with the secret shared with the owner of `peerKey`. Equal files give equal digests on both nodes, and others learn
 * nothing from them.
 */
export function keyedDigests(digests: Digests, own: KeyPair, peerKey: string): Digests {
  const ecdh = createECDH(curve);
  ecdh.setPrivateKey(own.private, 'base64');
  const secret = ecdh.computeSecret(peerKey, 'base64');
  const keyed = (values: Values) =>
    valuesOf(Object.keys(values), (name) =>
      createHmac('sha256', secret).update(`${name}\0${values[name]}`).digest('base64url').slice(0, digestLength),
    );
  return {
    synclists: keyed(digests.synclists),
    plugins: keyed(digests.plugins),
    credentials: keyed(digests.credentials),
  };
}

/** Returns the scope with as many of its sources as fit into a report. */
export function fittedScope(scope: Scope): Scope {
  const sample = (source: string) => createHash('sha256').update(source).digest('base64url').slice(0, digestLength);
  let { sources } = scope;
  for (;;) {
    const { length } = encodedRecord({ ...scope, sources, digests: valuesOf(sources, sample) });
    if (length <= scopeLength || sources.length === 0) break;
    sources = sources.slice(0, Math.floor((sources.length * scopeLength) / length));
  }
  return sources === scope.sources ? scope : { ...scope, sources, omitted: scope.sources.length - sources.length };
}

/** Whether two reports can be compared. */
export function areComparable(own: Report, other: Report): boolean {
  return own.version === other.version && other.key in own.digests && own.key in other.digests;
}

/** The reports of all nodes that have one, this node's included; none where Pacemaker does not run. */
export async function readReports(deadline: Deadline): Promise<NodeReport[]> {
  const [reports, times] = await Promise.all([
    readRecords(nodeAttributes.comparison, reportShape, deadline),
    readAttribute(nodeAttributes.comparisonTime, deadline),
  ]);
  return [...reports].map(([node, report]) => ({
    ...report,
    node,
    at: Math.max(report.at, Number(times.get(node)) || 0),
  }));
}

/** @throws Failure as runOk. */
export function publishReport(report: Report, deadline: Deadline): Promise<void> {
  return publishRecord(nodeAttributes.comparison, report, deadline);
}

/** Confirms that this node's report was still valid at time `at`, in seconds since 1970. @throws Failure as runOk. */
export function confirmReport(at: number, deadline: Deadline): Promise<void> {
  return setAttribute(nodeAttributes.comparisonTime, String(at), { deadline });
}

/** For a node that leaves the pair. Never throws. */
export async function withdrawReport(deadline: Deadline): Promise<void> {
  await succeeds(setAttribute(nodeAttributes.comparison, noValue, { deadline }));
}
