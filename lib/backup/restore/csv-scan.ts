import { createReadStream } from 'node:fs';

/** Enough to hold the header line of any table. */
const headLength = 65_536;

/** Scans the output of tabdump as a stream. Parsing a table of 100,000 nodes would take twenty times its size in memory. */
export class CsvScan {
  /** The beginning of the text. */
  head = '';
  hasNul = false;
  private isQuoted = false;
  private endedLines = 0;
  private isLineEmpty = true;
  private commas = 0;
  private headerCommas: number | undefined;

  static async ofFile(path: string): Promise<CsvScan> {
    const scan = new CsvScan();
    for await (const piece of createReadStream(path, 'utf8')) scan.add(piece);
    return scan;
  }

  add(piece: string): void {
    if (this.head.length < headLength) this.head += piece;
    this.hasNul ||= piece.includes('\0');
    for (const character of piece) {
      if (character === '"') this.isQuoted = !this.isQuoted;
      if (this.isQuoted || character === '\r') continue;
      if (character === '\n') this.endLine();
      else this.isLineEmpty = false;
      if (character === ',') this.commas++;
    }
  }

  /** The number of rows, not counting the header and empty lines. */
  get rows(): number {
    return Math.max(0, this.endedLines - (this.isLineEmpty ? 1 : 0));
  }

  /** Whether the text ends in the middle of a row. */
  get isCut(): boolean {
    return this.isQuoted || (!this.isLineEmpty && this.commas !== (this.headerCommas ?? this.commas));
  }

  private endLine(): void {
    if (!this.isLineEmpty) this.endedLines++;
    this.headerCommas ??= this.commas;
    this.commas = 0;
    this.isLineEmpty = true;
  }
}
