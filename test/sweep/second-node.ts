import type { Site } from '../cluster/support/site';
import { FirstNode } from './ground';

/** What keeps the management node off the swept node after a restore. */
export const staysOnFirst = ['--prefer', 'mn1'] as const;

/** The node that joins while the management node runs on the first one. */
export class SecondNode extends FirstNode {
  constructor(site: Site, moreDirectories: readonly string[] = []) {
    super(site, 'mn2', moreDirectories);
  }

  protected override sharedBack(directory: string): string {
    return `rm -f ${directory}/.xcatha/nodes/mn2.json`;
  }

  override async hasRegistered(): Promise<boolean> {
    return false;
  }

  /** Omits the shared data, which the running management node keeps changing. */
  override snapshot(): Promise<string> {
    return this.nodeSnapshot();
  }

  override async settle(): Promise<void> {
    await this.site.waitActive('mn1');
    await this.site.waitServed();
  }

  /** Where the management node runs elsewhere, its own node is to be removed first. */
  override async mayRefuse(refusal: string): Promise<boolean> {
    if (!/the management node (runs|ran last) on mn1: begin there/.test(refusal)) return false;
    await this.settle();
    return true;
  }
}
