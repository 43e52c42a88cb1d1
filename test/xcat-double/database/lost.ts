import { type DatabaseLocation, describeLocation } from './cfgloc';
import type { Database, Row } from './database';

/** An empty database without errors, for a program that continues after failing to connect. */
export class LostDatabase implements Database {
  constructor(private readonly location: DatabaseLocation) {}

  async describe(): Promise<readonly string[]> {
    return describeLocation(this.location);
  }

  async reach(): Promise<void> {}

  async rows(): Promise<Row[]> {
    return [];
  }

  async put(): Promise<void> {}

  async remove(): Promise<number> {
    return 0;
  }

  async replace(): Promise<void> {}

  async holdAll(): Promise<void> {}

  close(): void {}
}
