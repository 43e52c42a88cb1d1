import { readSync, writeFileSync } from 'node:fs';

const pieceBytes = 1024 * 1024;

/** Reads exact numbers of bytes from a descriptor. Its methods throw if the input ends early, as when the sender is killed. */
export class Input {
  constructor(private readonly descriptor: number) {}

  read(size: number): Buffer {
    const bytes = Buffer.alloc(size);
    for (let done = 0; done < size;) {
      const count = readSync(this.descriptor, bytes, done, size - done, null);
      if (count === 0) throw new Error('the transfer was cut off');
      done += count;
    }
    return bytes;
  }

  copyTo(file: number, size: number): void {
    for (let left = size; left > 0; left -= pieceBytes) writeFileSync(file, this.read(Math.min(left, pieceBytes)));
  }
}
