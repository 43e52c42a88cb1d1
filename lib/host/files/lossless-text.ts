// A site's files may have comments in Latin-1 or any other encoding, and must be written back as they were. So a byte that is not UTF-8
// is read as a lone surrogate, U+DC80 to U+DCFF, which no UTF-8 decodes to and which JSON keeps. Valid UTF-8 is read as usual.

const escapeOffset = 0xdc00;
/** The second half of a surrogate pair is no escape. */
const escapedByte = /((?<![\ud800-\udbff])[\udc80-\udcff])/;

/** Decodes UTF-8 so that `encodeLossless` returns the same bytes. */
export function decodeLossless(bytes: Buffer): string {
  const text = bytes.toString();
  if (!text.includes('\uFFFD')) return text;
  // A first byte with as many following ones as it announces, or any other byte outside ASCII.
  const sequences = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[\x80-\xff]/g;
  return bytes.toString('latin1').replace(sequences, (found) => {
    const sequence = Buffer.from(found, 'latin1');
    const isValid = Buffer.from(sequence.toString()).equals(sequence);
    return isValid ? sequence.toString() : String.fromCharCode(...[...sequence].map((byte) => escapeOffset + byte));
  });
}

export function encodeLossless(text: string): Buffer {
  const pieces = text.split(escapedByte);
  return Buffer.concat(
    pieces.map((piece, index) => (index % 2 ? Buffer.of(piece.charCodeAt(0) - escapeOffset) : Buffer.from(piece))),
  );
}

/** A path from `decodeLossless`, for the functions of node:fs. */
export function onDisk(path: string): string | Buffer {
  return /[\udc80-\udcff]/.test(path) ? encodeLossless(path) : path;
}
