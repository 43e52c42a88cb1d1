import { deflateSync, inflateSync } from 'node:zlib';
import { passesValidation, tryParseJson, type Validator } from '../host/files/json';
import type { Deadline } from '../ocf/deadline';
import { tryCall } from '../ocf/failure';
import { type Attribute, readAttribute, setAttribute } from './node-attributes';

// Records in node attributes, as compressed JSON. They have their own file so that the agents do not load zlib.

/** The size limit of an uncompressed record, in bytes. */
const maxOutputLength = 16 * 1024 * 1024;

/** @throws Failure as runOk. */
export function publishRecord(attribute: Attribute, record: object, deadline: Deadline): Promise<void> {
  return setAttribute(attribute, encodedRecord(record), { deadline });
}

export function encodedRecord(record: object): string {
  return deflateSync(JSON.stringify(record)).toString('base64url');
}

/** The records of all nodes. One that has another shape, as another release's may, is left out. */
export async function readRecords<T>(
  attribute: Attribute,
  shape: Validator<T>,
  deadline: Deadline,
): Promise<Map<string, T>> {
  const records = [...(await readAttribute(attribute, deadline))].flatMap(([node, text]) => {
    const json = tryCall(() => inflateSync(Buffer.from(text, 'base64url'), { maxOutputLength }).toString());
    const record = tryParseJson(json);
    return passesValidation(record, shape) ? [[node, record] as const] : [];
  });
  return new Map(records);
}
