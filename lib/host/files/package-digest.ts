import { createHash } from 'node:crypto';
import { tryCall } from '../../ocf/failure';

// The digests by which package managers recognise their files. They protect nothing here, so MD5 will do.

/** Whether the content has this MD5 or SHA-256, in hex. */
export function matchesDigest(content: Buffer, digest: string): boolean {
  return digest === (digest.length === 32 ? md5Of(content) : createHash('sha256').update(content).digest('hex'));
}

/** In FIPS mode, OpenSSL refuses MD5, and dpkg knows no other digest. */
export function md5Of(content: Buffer): string {
  return tryCall(() => createHash('md5').update(content).digest('hex')) ?? computeMd5(content);
}

const blockBytes = 64;
/** Four for each of the four rounds. */
const rotations = [7, 12, 17, 22, 5, 9, 14, 20, 4, 11, 16, 23, 6, 10, 15, 21];

/** The algorithm of RFC 1321. */
function computeMd5(content: Buffer): string {
  const padded = Buffer.alloc(Math.ceil((content.length + 9) / blockBytes) * blockBytes);
  content.copy(padded);
  padded[content.length] = 0x80;
  padded.writeBigUInt64LE(BigInt(content.length) * 8n, padded.length - 8);
  const sines = Int32Array.from({ length: 64 }, (_, step) => Math.abs(Math.sin(step + 1)) * 2 ** 32);
  const state = Buffer.from('0123456789abcdeffedcba9876543210', 'hex');
  for (let start = 0; start < padded.length; start += blockBytes)
    addBlock(state, padded.subarray(start, start + blockBytes), sines);
  return state.toString('hex');
}

function addBlock(state: Buffer, block: Buffer, sines: Int32Array): void {
  let a = state.readInt32LE(0);
  let b = state.readInt32LE(4);
  let c = state.readInt32LE(8);
  let d = state.readInt32LE(12);
  for (let step = 0; step < 64; step++) {
    const round = step >> 4;
    const word = block.readInt32LE(wordIndex(round, step) * 4);
    const sum = (a + mix(round, b, c, d) + (sines[step] ?? 0) + word) | 0;
    const bits = rotations[round * 4 + (step % 4)] ?? 0;
    a = d;
    d = c;
    c = b;
    b = (b + ((sum << bits) | (sum >>> (32 - bits)))) | 0;
  }
  for (const [index, value] of [a, b, c, d].entries())
    state.writeInt32LE((state.readInt32LE(index * 4) + value) | 0, index * 4);
}

function mix(round: number, b: number, c: number, d: number): number {
  if (round === 0) return (b & c) | (~b & d);
  if (round === 1) return (b & d) | (c & ~d);
  return round === 2 ? b ^ c ^ d : c ^ (b | ~d);
}

function wordIndex(round: number, step: number): number {
  if (round === 0) return step;
  if (round === 1) return (5 * step + 1) % 16;
  return (round === 2 ? 3 * step + 5 : 7 * step) % 16;
}
