import { createHash } from 'node:crypto';

/** A seeded random number generator. */
export class Random {
  #drawn = 0;

  constructor(private readonly seed: string) {}

  /** The next number in [0, 1). */
  next(): number {
    const digest = createHash('sha256')
      .update(`${this.seed} ${this.#drawn++}`)
      .digest();
    return digest.readUInt32BE() / 2 ** 32;
  }

  /** A whole number, both ends included. */
  between(lowest: number, highest: number): number {
    return lowest + Math.floor(this.next() * (highest - lowest + 1));
  }

  /** Picks an item with a probability proportional to its weight. Throws if there are no items. */
  pick<Item>(items: readonly Item[], weight: (item: Item) => number = () => 1): Item {
    let left = this.next() * items.reduce((sum, item) => sum + weight(item), 0);
    const found = items.find((item) => {
      left -= weight(item);
      return left < 0;
    });
    if (found === undefined) throw new Error('there is nothing to pick from');
    return found;
  }
}
