import { test } from 'tap';
import { admittedUserWarnings } from '../../../../../lib/commands/backup/restore/admitted-users';

const usual = [
  { name: 'root', rule: 'allow' },
  { name: 'mn1.cluster', rule: 'trusted' },
  { commands: 'getbmcconfig', rule: 'allow' },
];

test("xCAT's own rules give no warning", async (t) => {
  t.strictSame(await admittedUserWarnings(async () => usual), []);
});

test('the plan names the users and groups that the restored table admits', async (t) => {
  const policy = [
    ...usual,
    { name: 'ann', rule: 'allow' },
    { name: 'ann', commands: 'xdsh', rule: 'accept' },
    { name: '%ops', rule: 'allow' },
    { name: 'ben', rule: 'deny' },
    { name: 'cat', rule: 'allow', disable: '1' },
  ];
  t.match(await admittedUserWarnings(async () => policy), [{ evidence: /account: ann and %ops$/ }]);
});
