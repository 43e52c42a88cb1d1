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
    await t.test('the crm, pcs and XML formats give the same working configuration', (t) =>
      testFormats(t, lab, shells),
    );
    await t.test('parameter values of fencing devices reach the CIB intact, or are refused', (t) =>
      testFenceValues(t, lab),
    );
    await t.test('registration creates and updates the group in the CIB', (t) => testRegistration(t, lab, shells));
  });
}
