import { test } from 'tap';
import { enforcingPair, life, runSteps, setUp } from './selinux-scenario';

test('a pair with PostgreSQL is set up, used and removed with SELinux enforcing', async (t) => {
  await runSteps(t, await enforcingPair(t, 'postgresql'), { 'the set-up of both hosts': setUp, ...life });
});
