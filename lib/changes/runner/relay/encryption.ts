import { createCipheriv, createDecipheriv, createECDH, createHash, type ECDH, randomBytes } from 'node:crypto';
import { deflateSync, inflateSync } from 'node:zlib';

// The encoding of relay messages. Anyone who can read the CIB or Pacemaker's log sees them, and an answer may contain ssh host keys, so
// answers are encrypted to a key that exists only in the requesting process.

const curve = 'prime256v1';
const cipher = 'aes-256-gcm';
/** The size limit of an uncompressed message, in bytes. */
const maxOutputLength = 4 * 1024 * 1024;

export type MessageKind = 'request' | 'answer';

export function messageText(kind: MessageKind, parts: readonly Buffer[]): string {
  return [kind, ...parts.map((part) => part.toString('base64url'))].join('.');
}

/** Returns the parts of a message, or undefined if it is of another kind. */
export function splitMessage(text: string, kind: MessageKind): Buffer[] | undefined {
  const [found, ...parts] = text.split('.');
  return found === kind ? parts.map((part) => Buffer.from(part, 'base64url')) : undefined;
}

export function newKeys(): ECDH {
  const keys = createECDH(curve);
  keys.generateKeys();
  return keys;
}

export function deflateJson(value: object): Buffer {
  return deflateSync(JSON.stringify(value));
}

/** Decompresses and parses a value. Throws if it is corrupt or too large. */
export function inflateJson(bytes: Buffer): unknown {
  return JSON.parse(inflateSync(bytes, { maxOutputLength }).toString());
}

function sharedKey(own: ECDH, other: Buffer): Buffer {
  return createHash('sha256').update(own.computeSecret(other)).digest();
}

/** Returns a function that encrypts values to a public key. Throws if the key is invalid. */
export function encrypterFor(receiver: Buffer): (value: object) => Buffer[] {
  const keys = newKeys();
  const secret = sharedKey(keys, receiver);
  return (value) => {
    const nonce = randomBytes(12);
    const stream = createCipheriv(cipher, secret, nonce);
    const text = Buffer.concat([stream.update(deflateJson(value)), stream.final()]);
    return [keys.getPublicKey(), nonce, text, stream.getAuthTag()];
  };
}

/** Decrypts an answer. Throws if it was not encrypted to these keys. */
export function decrypt(keys: ECDH, parts: readonly Buffer[]): unknown {
  const [sender, nonce, text, tag] = parts as [Buffer, Buffer, Buffer, Buffer];
  const stream = createDecipheriv(cipher, sharedKey(keys, sender), nonce).setAuthTag(tag);
  return inflateJson(Buffer.concat([stream.update(text), stream.final()]));
}
