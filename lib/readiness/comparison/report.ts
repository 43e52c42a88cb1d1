import { createCipheriv, createDecipheriv, createHmac, randomBytes } from 'node:crypto';
import { deflateSync, inflateSync } from 'node:zlib';
import { bootId } from '../../host/run-state';
import type { Deadline } from '../../ocf/deadline';
import { succeeds, tryCall } from '../../ocf/failure';
import { attributeOf, nodeAttributes, noValue, readAttribute, setAttribute } from '../../pacemaker/node-attributes';
import type { Listing } from './listing';

// A host's report is its listing, in as many private node attributes as that takes, and a short head. Every member of haclient can read and
// write these attributes, so both parts are encrypted and authenticated.

const format = 1;
const cipher = 'aes-256-gcm';
const [nonceBytes, tagBytes] = [12, 16];
/** A program's argument, and Pacemaker's answer with the values of two nodes, hold 128 KiB. */
const pageLength = 60_000;
const pageLimit = 32;

export interface Header {
  readonly format: number;
  /** The host's boot id, by which it knows its own head. */
  readonly boot: string;
  /** When it last found its listing to be current, in seconds since 1970. */
  readonly at: number;
  /** The demands for a new listing that it has met. */
  readonly demands: readonly string[];
  /** A digest of the listing, and one of its scope. */
  readonly id: string;
  readonly scopeId: string;
  readonly isActive: boolean;
  readonly pages: number;
  /** Whether its own /install or /tftpboot has files that were written while it was passive. */
  readonly hasOwnWrites?: boolean | undefined;
  /** Whether it is active, and lacks some of the management node's files or cannot save them. */
  readonly hasUnsettledSources?: boolean | undefined;
  /** The patterns of its own ignore file, so that the other hosts need not list those files either. */
  readonly ignored?: readonly string[];
}

export type ReadError = 'other-key' | 'other-release';

export function keyedDigest(value: object, key: Buffer): string {
  return createHmac('sha256', key).update(JSON.stringify(value)).digest('base64url').slice(0, 16);
}

export function seal(value: object, key: Buffer): string {
  const nonce = randomBytes(nonceBytes);
  const stream = createCipheriv(cipher, key, nonce);
  const text = Buffer.concat([stream.update(deflateSync(JSON.stringify(value))), stream.final()]);
  return Buffer.concat([nonce, stream.getAuthTag(), text]).toString('base64url');
}

/** Undefined unless the text was sealed with this key, and is whole. */
export function unseal<T>(text: string, key: Buffer): T | undefined {
  return tryCall(() => {
    const bytes = Buffer.from(text, 'base64url');
    const stream = createDecipheriv(cipher, key, bytes.subarray(0, nonceBytes), { authTagLength: tagBytes });
    stream.setAuthTag(bytes.subarray(nonceBytes, nonceBytes + tagBytes));
    const packed = Buffer.concat([stream.update(bytes.subarray(nonceBytes + tagBytes)), stream.final()]);
    return JSON.parse(inflateSync(packed).toString()) as T;
  });
}

/** The heads of all nodes that have one, this node's included; none where Pacemaker does not run. */
export async function readHeaders(
  key: Buffer | undefined,
  deadline: Deadline,
): Promise<Map<string, Header | ReadError>> {
  const texts = await readAttribute(nodeAttributes.listingHead, deadline);
  return new Map([...texts].map(([node, text]) => [node, openHeader(text, key)]));
}

function openHeader(text: string, key: Buffer | undefined): Header | ReadError {
  const head = key && unseal<Header>(text, key);
  if (head === undefined) return 'other-key';
  return head.format === format ? head : 'other-release';
}

/** Undefined if the pages do not fit the head, as while the node replaces them. */
export async function readListing(
  node: string,
  head: Header,
  key: Buffer,
  deadline: Deadline,
): Promise<Listing | undefined> {
  let text = '';
  for (let page = 0; page < head.pages; page++)
    text += await attributeOf(node, nodeAttributes.listingPage(page), deadline);
  const sealed = unseal<{ readonly id: string; readonly listing: Listing }>(text, key);
  return sealed?.id === head.id ? sealed.listing : undefined;
}

/** Replaces this node's pages, and returns their number. @throws Failure as runOk. */
export async function publishListing(listing: Listing, id: string, key: Buffer, deadline: Deadline): Promise<number> {
  const text = seal({ id, listing }, key);
  const pages = Math.ceil(text.length / pageLength);
  if (pages > pageLimit) return publishListing(withoutLargestSection(listing), id, key, deadline);
  for (let page = 0; page < pages; page++) {
    const value = text.slice(page * pageLength, (page + 1) * pageLength);
    await setAttribute(nodeAttributes.listingPage(page), value, { deadline });
  }
  return pages;
}

/** What is only compared for a note goes first. */
function withoutLargestSection(listing: Listing): Listing {
  const sizes = Object.entries(listing.sections).map(([name, { files }]) => [name, Object.keys(files).length] as const);
  sizes.sort((one, other) => other[1] - one[1]);
  const [name = '', size = 0] =
    sizes.find(([one, count]) => count > 0 && ['other', 'local'].includes(one)) ?? sizes[0] ?? [];
  const limit = `the limit of ${(pageLimit * pageLength) / 1000} kB`;
  if (size === 0) throw new Error(`this host's listing exceeds ${limit}`);
  const gap = `the names of ${size} files exceed ${limit}`;
  return { ...listing, sections: { ...listing.sections, [name]: { files: {}, gap } } };
}

/** @throws Failure as runOk. */
export function publishHeader(head: Omit<Header, 'format'>, key: Buffer, deadline: Deadline): Promise<void> {
  return setAttribute(nodeAttributes.listingHead, seal({ ...head, format }, key), { deadline });
}

/** Tells the other nodes that this one has no key. @throws Failure as runOk. */
export function publishNoKeyHeader(deadline: Deadline): Promise<void> {
  return setAttribute(nodeAttributes.listingHead, 'no-key', { deadline });
}

/** Frees the pages from `first` up to `end`. Never throws. */
export async function deleteReportPages(first: number, end: number, deadline: Deadline): Promise<void> {
  for (let page = first; page < end; page++)
    await succeeds(setAttribute(nodeAttributes.listingPage(page), noValue, { deadline }));
}

/** For a node that leaves the pair. Never throws. */
export async function withdrawReport(key: Buffer | undefined, deadline: Deadline): Promise<void> {
  const heads = await readHeaders(key, deadline);
  await succeeds(setAttribute(nodeAttributes.listingHead, noValue, { deadline }));
  for (const head of heads.values())
    if (typeof head === 'object' && head.boot === bootId()) await deleteReportPages(0, head.pages, deadline);
}
