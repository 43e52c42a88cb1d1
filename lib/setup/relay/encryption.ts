import { createCipheriv, createDecipheriv, createECDH, createHash, type ECDH, randomBytes } from 'node:crypto';
import { deflateSync, inflateSync } from 'node:zlib';

// The form of the relay's messages. Whoever may read the CIB or Pacemaker's log sees them, and an answer may hold ssh host keys: it is
// encrypted for a key that exists only in the asking process.

const curve = 'prime256v1';
const cipher = 'aes-256-gcm';
/** The size limit of an uncompressed message, in bytes. */
const maxOutputLength = 4 * 1024 * 1024;

export type MessageKind = 'request' | 'answer';

export function messageText(kind: MessageKind, parts: readonly Buffer[]): string {
  return [kind, ...parts.map((part) => part.toString('base64url'))].join('.');
}

/** Undefined unless the message is of this kind. */
export function partsOf(text: string, kind: MessageKind): Buffer[] | undefined {
  const [found, ...parts] = text.split('.');
  return found === kind ? parts.map((part) => Buffer.from(part, 'base64url')) : undefined;
}

export function newKeys(): ECDH {
  const keys = createECDH(curve);
  keys.generateKeys();
  return keys;
}

export function pack(value: object): Buffer {
  return deflateSync(JSON.stringify(value));
}

/** Throws for what is damaged or too large. */
export function unpack(bytes: Buffer): unknown {
  return JSON.parse(inflateSync(bytes, { maxOutputLength }).toString());
}

function sharedKey(own: ECDH, other: Buffer): Buffer {
  return createHash('sha256').update(own.computeSecret(other)).digest();
}

/** Returns what encrypts for the owner of a public key. Throws for an invalid key. */
export function encrypterFor(receiver: Buffer): (value: object) => Buffer[] {
  const keys = newKeys();
  const secret = sharedKey(keys, receiver);
  return (value) => {
    const nonce = randomBytes(12);
    const stream = createCipheriv(cipher, secret, nonce);
    const text = Buffer.concat([stream.update(pack(value)), stream.final()]);
    return [keys.getPublicKey(), nonce, text, stream.getAuthTag()];
  };
}

/** Throws for what was not encrypted for these keys. */
export function decrypt(keys: ECDH, parts: readonly Buffer[]): unknown {
  const [sender, nonce, text, tag] = parts as [Buffer, Buffer, Buffer, Buffer];
  const stream = createDecipheriv(cipher, sharedKey(keys, sender), nonce).setAuthTag(tag);
  return unpack(Buffer.concat([stream.update(text), stream.final()]));
}
