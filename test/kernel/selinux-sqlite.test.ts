import { test } from 'tap';
import { enforcingPair, life, runSteps, setUpPermissive, upgrade } from './selinux-scenario';

test('a permissive pair with SQLite is upgraded, and then used and removed with SELinux enforcing', async (t) => {
  await runSteps(t, await enforcingPair(t, 'sqlite', true), {
    'the last release sets up both hosts': setUpPermissive,
    'the upgrade makes the pair fit for enforcing': upgrade,
    ...life,
  });
});
