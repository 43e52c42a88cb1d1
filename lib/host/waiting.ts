/** What this process is waiting for, oldest first. A command shows it on a terminal (lib/commands/cli/terminal.ts). */
const pending = new Set<{ readonly what: string }>();

/** Runs `work`, and meanwhile lists `what` as being waited for. */
export function trackWait<T>(what: string, work: () => Promise<T>): Promise<T> {
  const entry = { what };
  pending.add(entry);
  return work().finally(() => pending.delete(entry));
}

/** Names the oldest wait and the newest, which is usually a program that the oldest has started. */
export function currentWaitsText(): string {
  const all = [...pending].map(({ what }) => what);
  return all.length > 0 ? `waiting for ${[...new Set([all[0], all.at(-1)])].join('; ')}` : '';
}
