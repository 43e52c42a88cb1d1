import { type ListedFile, textOf } from '../../host/files/listing';
import { isBelow, parentDirs } from '../../host/files/paths';

// How much new space each directory would take in a backup, and which ones to leave out if that is too much.

/** What tar adds to each file, on average. */
const overheadBytes = 1792;
/** Nothing smaller is worth leaving out. */
const smallestBytes = 1024 * 1024;

/** A directory, a large file, or the root of an image or media, which is of no use in parts. */
interface Entry {
  readonly path: string;
  readonly parent: Entry | undefined;
  readonly children: Set<Entry>;
  bytes: number;
  isFile?: true;
  /** Whether it has more than large files, such as a package list beside an ISO. */
  isMixed?: true;
}

export class SpaceUsage {
  private readonly root: Entry = { path: '', parent: undefined, children: new Set(), bytes: 0 };
  private readonly entries = new Map<string, Entry>();
  /** The part of `bytes` that is in the roots of images and in media. */
  imageBytes = 0;

  /** The `required` directories are not left out as a whole, and nothing is left out of the `intact` ones. */
  constructor(
    private readonly required: readonly string[],
    private readonly intact: readonly string[],
  ) {}

  get bytes(): number {
    return this.root.bytes;
  }

  /** Counts a file, which may be in the root of an image or in media, the `image`. */
  add(file: ListedFile, image?: string): void {
    const bytes = file.diskBytes + overheadBytes;
    const path = textOf(file.path);
    const isLargeFile = image === undefined && !file.isDirectory && file.diskBytes >= smallestBytes;
    const hasOwnEntry = isLargeFile || file.isDirectory;
    const entry = this.entryAt(image ?? (hasOwnEntry ? path : parentDirs(path).at(-1)));
    if (image !== undefined) this.imageBytes += bytes;
    if (isLargeFile) entry.isFile = true;
    if (!hasOwnEntry) entry.isMixed = true;
    addBytes(entry, bytes);
  }

  /** Takes out the largest directories until `limit` bytes remain, or nothing more can go. Returns their paths. */
  removeLargest(limit: number): string[] {
    const removed: string[] = [];
    while (this.bytes > limit) {
      const largest = largestOf(this.optionalEntries(this.root));
      if (!largest) break;
      const entry = narrowDown(largest, this.bytes - limit);
      entry.parent?.children.delete(entry);
      addBytes(entry, -entry.bytes);
      removed.push(entry.path);
    }
    return removed;
  }

  private optionalEntries(entry: Entry): Entry[] {
    if (this.intact.includes(entry.path)) return [];
    if (!this.required.some((path) => isBelow(path, [entry.path]))) return [entry];
    return [...entry.children].flatMap((child) => this.optionalEntries(child));
  }

  private entryAt(path: string | undefined): Entry {
    if (path === undefined) return this.root;
    const known = this.entries.get(path);
    if (known) return known;
    const parent = this.entryAt(parentDirs(path).at(-1));
    const entry = { path, parent, children: new Set<Entry>(), bytes: 0 };
    parent.children.add(entry);
    this.entries.set(path, entry);
    return entry;
  }
}

function addBytes(entry: Entry, bytes: number): void {
  for (let one: Entry | undefined = entry; one; one = one.parent) one.bytes += bytes;
}

function largestOf(entries: Iterable<Entry>): Entry | undefined {
  return [...entries].filter(({ bytes }) => bytes >= smallestBytes).sort((one, other) => other.bytes - one.bytes)[0];
}

/** Spares the neighbours of what makes a directory large: a part that has a quarter of its size, or a subdirectory that has the `excess`. */
function narrowDown(directory: Entry, excess: number): Entry {
  const part = largestOf(directory.children);
  const hasOnlyLargeFiles = !directory.isMixed && [...directory.children].every(({ isFile }) => isFile);
  if (!part || hasOnlyLargeFiles) return directory;
  const isCause = part.bytes >= directory.bytes / 4 || (!part.isFile && part.bytes >= excess);
  return isCause ? narrowDown(part, excess) : directory;
}
