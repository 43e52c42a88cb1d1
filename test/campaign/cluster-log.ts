import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { join } from 'node:path';
import type { LabNode } from '../lab';

/** Pacemaker's log on all nodes. It is read from their disks, so it is also available while a node is off. */
export class ClusterLog {
  readonly #read = new Map<string, number>();

  constructor(private readonly nodes: readonly LabNode[]) {
    this.news();
  }

  /** The text that was logged since the last call. */
  news(): string {
    const pieces = this.nodes.map((node) => {
      const file = openSync(join(node.root, 'var/log/pacemaker/pacemaker.log'), 'r');
      const { size } = fstatSync(file);
      const known = this.#read.get(node.name) ?? 0;
      // A file that has shrunk was rotated.
      const position = known > size ? 0 : known;
      const piece = Buffer.alloc(size - position);
      readSync(file, piece, { position });
      closeSync(file);
      this.#read.set(node.name, size);
      return piece.toString();
    });
    return pieces.join('');
  }
}

/** The failed stops in a log excerpt. */
export function failedStopsIn(log: string): string[] {
  const lines = log.matchAll(/Result of stop operation for (\S+ on \S+): (?!ok\b)([^|\n]*)/g);
  return [...lines].map(([, what, how = '']) => `${what}: ${how.trim()}`);
}

/** The actions in a log excerpt that have refused the data as older. */
export function refusalsIn(log: string): string[] {
  const lines = log.matchAll(/Result of (\S+) operation for \S+ on (\S+): [^|\n]*\[older-data\]/g);
  return [...lines].map(([, action, node]) => `${action} on ${node}`);
}
