import { createCipheriv, createDecipheriv, createHmac } from 'node:crypto';
import { deflateSync, inflateSync } from 'node:zlib';
import { passesValidation, type Validator } from '../host/files/json';
import { readLocalBytes } from '../host/files/local-file';
import type { Deadline } from '../ocf/deadline';
import { tryCall } from '../ocf/failure';
import { corosyncConf, corosyncValues } from './corosync';
import { type Attribute, attributeOf, readAttribute, setAttribute } from './node-attributes';

// Records that a node publishes in its private attributes. Every member of haclient can read and write those, so each record is encrypted
// and authenticated. The hosts have no ssh trust, and such a member could answer a key exchange in a node's name, so the key is derived from
// a secret that root already has on both.

/** Nodes read only records of their own format. Keep the key and the cipher, so that each can tell that the releases differ. */
const format = 2;
const cipher = 'aes-256-gcm';
const [nonceBytes, tagBytes] = [12, 16];
/** A program's argument, and Pacemaker's answer with the values of all nodes, hold 128 KiB. */
const pageLength = 40_000;
const pageLimit = 48;
const inflatedBytesLimit = 64 * 1024 * 1024;

/** A longer record is in further attributes, and its envelope has their number instead. */
interface Envelope {
  readonly format: number;
  readonly name: string;
  readonly record?: unknown;
  readonly pages?: number;
}

/** Why a record cannot be read. It is also `damaged` while the node replaces its pages. */
export type ReadError = 'other-key' | 'other-release' | 'damaged';

export class RecordTooLong extends Error {
  constructor() {
    super(`the limit of ${(pageLimit * pageLength) / 1000} kB`);
  }
}

export function keyFrom(secret: Buffer | string): Buffer {
  return createHmac('sha256', secret).update('xcatha: comparison of the hosts').digest();
}

/** Undefined in a cluster without a key. */
export function keyFromCorosync(): Buffer | undefined {
  const conf = tryCall(() => readLocalBytes(corosyncConf))?.toString() ?? '';
  const [file = '/etc/corosync/authkey'] = corosyncValues(conf, 'totem.keyfile');
  const secret = tryCall(() => readLocalBytes(file));
  return secret?.length ? keyFrom(secret) : undefined;
}

/** Without corosync's key, anyone can forge a record. So a reader checks every field, and a record with secrets needs a key of its own. */
function clusterKey(): Buffer {
  return keyFromCorosync() ?? keyFrom('');
}

/** @throws RecordTooLong; Failure as runOk. */
export async function publishRecord(
  attribute: Attribute,
  record: object,
  deadline: Deadline,
  key = clusterKey(),
): Promise<void> {
  const { name } = attribute;
  const text = sealedRecord(name, record, key);
  const pages = Math.ceil(text.length / pageLength);
  if (pages === 1) return setAttribute(attribute, text, { deadline });
  if (pages > pageLimit) throw new RecordTooLong();
  for (let page = 0; page < pages; page++)
    await setAttribute(pageOf(attribute, page), text.slice(page * pageLength, (page + 1) * pageLength), { deadline });
  await setAttribute(attribute, seal({ format, name, pages }, key), { deadline });
}

export function sealedRecord(name: string, record: object, key = clusterKey()): string {
  return seal({ format, name, record }, key);
}

/** The records of all nodes, without those that cannot be read. @throws Failure as runToEnd. */
export async function readRecords<T extends object>(
  attribute: Attribute,
  shape: Validator<T>,
  deadline: Deadline,
): Promise<Map<string, T>> {
  return onlyReadable(await readRecordsOrErrors(attribute, shape, deadline));
}

export function onlyReadable<T extends object>(records: ReadonlyMap<string, T | ReadError>): Map<string, T> {
  return new Map([...records].flatMap(([node, one]) => (typeof one === 'string' ? [] : [[node, one]])));
}

/** What the nodes that pass `isWanted` have published; none where Pacemaker does not run. @throws Failure as runToEnd. */
export async function readRecordsOrErrors<T extends object>(
  attribute: Attribute,
  shape: Validator<T>,
  deadline: Deadline,
  key = clusterKey(),
  isWanted: (node: string) => boolean = () => true,
): Promise<Map<string, T | ReadError>> {
  const open = async (node: string, text: string): Promise<T | ReadError> => {
    const first = unseal(text, key);
    if (!first) return 'other-key';
    if (first.format !== format) return 'other-release';
    let pages = '';
    for (let page = 0; page < Math.min(first.pages ?? 0, pageLimit); page++)
      pages += await attributeOf(node, pageOf(attribute, page), deadline);
    const { name, record } = (first.pages ? unseal(pages, key) : first) ?? {};
    return name === attribute.name && passesValidation(record, shape) ? record : 'damaged';
  };
  const records = new Map<string, T | ReadError>();
  for (const [node, text] of await readAttribute(attribute, deadline))
    if (isWanted(node)) records.set(node, await open(node, text));
  return records;
}

function pageOf(attribute: Attribute, page: number): Attribute {
  return { ...attribute, name: `${attribute.name}-${page}` };
}

/** The nonce is a keyed digest of the content. So an unchanged record has the same text, and Pacemaker does not log it again. */
function seal(envelope: Envelope, key: Buffer): string {
  const packed = deflateSync(JSON.stringify(envelope));
  const nonce = createHmac('sha512', key).update(packed).digest().subarray(0, nonceBytes);
  const stream = createCipheriv(cipher, key, nonce);
  const text = Buffer.concat([stream.update(packed), stream.final()]);
  return Buffer.concat([nonce, stream.getAuthTag(), text]).toString('base64url');
}

/** Undefined unless the text was sealed with this key, and is whole. */
function unseal(text: string, key: Buffer): Envelope | undefined {
  return tryCall(() => {
    const bytes = Buffer.from(text, 'base64url');
    const stream = createDecipheriv(cipher, key, bytes.subarray(0, nonceBytes), { authTagLength: tagBytes });
    stream.setAuthTag(bytes.subarray(nonceBytes, nonceBytes + tagBytes));
    const packed = Buffer.concat([stream.update(bytes.subarray(nonceBytes + tagBytes)), stream.final()]);
    return JSON.parse(inflateSync(packed, { maxOutputLength: inflatedBytesLimit }).toString()) as Envelope;
  });
}
