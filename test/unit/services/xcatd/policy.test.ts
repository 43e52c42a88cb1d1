import { test } from 'tap';
import { policyObstacle } from '../../../../lib/services/xcatd/policy';

const root = { priority: '2', name: 'root', rule: 'allow' };

test('a policy table that allows root is not reported', async (t) => {
  t.equal(policyObstacle([{ priority: '10', rule: 'deny' }, root]), undefined);
  for (const other of [{ name: 'alice' }, { commands: 'rpower' }, { disable: '1' }])
    t.equal(policyObstacle([{ priority: '1', rule: 'deny', ...other }, root]), undefined);
});

test('an earlier denial, a misspelt rule and a missing rule are named', async (t) => {
  t.match(policyObstacle([root, { priority: '1.5', name: '*', rule: 'deny' }]), /^rule 1\.5 /);
  t.match(policyObstacle([{ ...root, rule: 'alow' }]), /^rule 2 /);
  t.match(policyObstacle([{ priority: '4', commands: 'lsxcatd', rule: 'allow' }]), /^no rule .* run tabdump/);
  t.match(policyObstacle([{ ...root, host: 'elsewhere' }]), /^no rule /);
});
