import { deflateSync, inflateSync } from 'node:zlib';
import { jsonValue } from '../host/files/json';
import { hasShape, type Shape } from '../host/files/shape';
import { run, runOk } from '../host/programs/run';
import type { Deadline } from '../ocf/deadline';
import { attempt } from '../ocf/failure';

// Messages between the nodes, for which a passive node needs no shared directory. Private node attributes stay out of the CIB, so a change
// causes no transition. Pacemaker logs each new value, and every member of the group haclient can read and write them, whatever the
// ACLs say. So they hold no secret, and a reader checks every field.

const limitMs = 15_000;
/** The size limit of an uncompressed record, in bytes. */
const maxOutputLength = 16 * 1024 * 1024;
/** An attribute cannot be empty. */
const none = '-';

/** The values of an attribute by node; none where Pacemaker does not run. */
export async function readAttribute(name: string, deadline: Deadline): Promise<Map<string, string>> {
  const { stdout } = await run('attrd_updater', ['--name', name, '--query', '--all'], { deadline, timeoutMs: limitMs });
  const pairs = [...stdout.matchAll(/ host="([^"]*)" value="([^"]+)"/g)];
  return new Map(pairs.flatMap(([, node = '', value = '']) => (value === none ? [] : [[node, value] as const])));
}

/** @throws Failure as runOk. */
export async function publishAttribute(name: string, value: string, deadline: Deadline): Promise<void> {
  await runOk('attrd_updater', ['--name', name, '--private', `--update=${value}`], { deadline, timeoutMs: limitMs });
}

/** Never throws. */
export function withdrawAttribute(name: string, deadline: Deadline): Promise<void> {
  return publishAttribute(name, none, deadline).catch(() => undefined);
}

/** Publishes a record as compressed JSON. @throws Failure as runOk. */
export function publishRecord(name: string, record: object, deadline: Deadline): Promise<void> {
  return publishAttribute(name, deflateSync(JSON.stringify(record)).toString('base64url'), deadline);
}

/** The records of all nodes. One that has another shape, as another release's may, is left out. */
export async function readRecords<T>(name: string, shape: Shape<T>, deadline: Deadline): Promise<Map<string, T>> {
  const records = [...(await readAttribute(name, deadline))].flatMap(([node, text]) => {
    const json = attempt(() => inflateSync(Buffer.from(text, 'base64url'), { maxOutputLength }).toString());
    const record = jsonValue(json);
    return hasShape(record, shape) ? [[node, record] as const] : [];
  });
  return new Map(records);
}
