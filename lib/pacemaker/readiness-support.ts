import { pacemakerRuns } from './installation';
import { setAttribute } from './node-attributes';

/** A private node attribute that tells a node whose timer does not run from one whose release has no readiness test. */
export const supportAttribute = 'xcatha-test-supported';

/** For a probe, which runs on every node. Never throws. */
export async function announceTestSupport(): Promise<void> {
  if (pacemakerRuns()) await setAttribute(supportAttribute, 'yes', 'private');
}
