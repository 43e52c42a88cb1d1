import { test } from 'tap';
import type { ProfileName } from '../lab';
import { testFormats } from './cluster-formats';
import { clusterLab, type Shells } from './cluster-node';
import { testRegistration } from './cluster-registration';
import { testFenceValues } from './fence-values';

/** Tests the cluster configuration with a distribution's crmsh and pcs. */
export function testConfiguration(profile: ProfileName, shells: Shells): void {
  test(`on ${profile}`, async (t) => {
    const lab = await clusterLab(`cluster-${profile}`, (line) => t.comment(line), profile);
    t.teardown(() => lab.down());
    await t.test('the configuration in three formats', (t) => testFormats(t, lab, shells));
    await t.test('values of fencing devices', (t) => testFenceValues(t, lab));
    await t.test('registration', (t) => testRegistration(t, lab, shells));
  });
}
