import { test } from 'tap';
import { Deadline } from '../../../../../lib/ocf/deadline';
import { namesOfRoot, policyDenialCause } from '../../../../../lib/resources/services/xcatd/policy';
import { machine } from '../../../agents/machine';
import { directoryServer, xcatRelease } from '../../../xcat/files/directory-server';

const root = { priority: '2', name: 'root', rule: 'allow' };

test('a policy table that allows root is not reported', async (t) => {
  t.equal(policyDenialCause([{ priority: '10', rule: 'deny' }, root]), undefined);
  for (const other of [{ name: 'alice' }, { commands: 'rpower' }, { disable: '1' }])
    t.equal(policyDenialCause([{ priority: '1', rule: 'deny', ...other }, root]), undefined);
});

test('an earlier denial, a misspelt rule and a missing rule are named', async (t) => {
  t.match(policyDenialCause([root, { priority: '1.5', name: '*', rule: 'deny' }]), /^rule 1\.5 /);
  t.match(policyDenialCause([{ ...root, rule: 'alow' }]), /^rule 2 /);
  t.match(policyDenialCause([{ priority: '4', commands: 'lsxcatd', rule: 'allow' }]), /^no policy rule .* run tabdump/);
  t.match(policyDenialCause([{ ...root, host: 'elsewhere' }]), /^no policy rule /);
});

test("a rule for one of root's groups applies to root, from xCAT 2.19 on", async (t) => {
  const groups = 'root:x:0:\nwheel:x:10:ann,root\nusers:x:100:ann,rooted\n';
  const getent = directoryServer({ passwd: 'root:x:0:0::/root:/bin/sh\n', group: groups });
  const causeOf = async (...rows) => policyDenialCause(rows, undefined, await namesOfRoot(rows, Deadline.in(60_000)));
  const rule = (name: string, verdict: string) => ({ priority: '1', name, rule: verdict });

  await t.test('2.20.1', async (t) => {
    machine(t, { files: xcatRelease('2.20.1'), programs: { getent } });
    for (const name of ['%root', '%wheel']) {
      t.equal(await causeOf(rule(name, 'allow')), undefined, name);
      t.match(await causeOf(rule(name, 'deny'), root), /^rule 1 .* priority=0\.5 /, 'the rule stays for the others');
    }
    for (const name of ['%users', '%absent', '%']) {
      t.match(await causeOf(rule(name, 'allow')), /^no policy rule /, name);
      t.equal(await causeOf(rule(name, 'deny'), root), undefined, name);
    }
  });
  await t.test('2.17.0', async (t) => {
    machine(t, { files: xcatRelease('2.17.0'), programs: { getent } });
    t.match(await causeOf(rule('%root', 'allow')), /^no policy rule /);
  });
  await t.test('while LDAP hangs', async (t) => {
    const hanging = (args) => (args.includes('far') ? null : getent(args));
    machine(t, { files: { '/etc/group': groups }, programs: { getent: hanging }, simulatedTime: true });
    t.equal(await causeOf(rule('%far', 'deny'), rule('%wheel', 'allow')), undefined);
  });
});

test('a rule counts only if it matches the host and the arguments of the queries', async (t) => {
  const withDenial = (condition, host?) =>
    policyDenialCause([{ priority: '0.5', rule: 'deny', ...condition }, root], host);
  const others = [
    { name: '*', host: 'login01' },
    { host: 'localhost,login01' },
    { name: 'alice,root' },
    { noderange: 'compute' },
    { commands: 'tabdump', parameters: 'passwd' },
    { parameters: '(' },
  ];
  for (const condition of others) t.equal(withDenial(condition), undefined, JSON.stringify(condition));
  for (const condition of [{ host: 'localhost' }, { host: '*' }, { commands: 'rpower,tabdump', parameters: '^s' }])
    t.match(withDenial(condition), /^rule 0\.5 /, JSON.stringify(condition));
  t.match(withDenial({ host: 'mn1' }, 'mn1'), /^rule 0\.5 /);
  t.equal(policyDenialCause([{ ...root, host: 'localhost' }]), undefined);
});

test("the repair corrects root's own rule, and leaves one that also denies others", async (t) => {
  const commandFor = (...rows) => policyDenialCause(rows)?.split('; run: ')[1];
  const allowing = (priority: string) => `XCATBYPASS=1 chtab priority=${priority} policy.name=root policy.rule=allow`;
  t.equal(commandFor({ ...root, rule: 'deny' }), allowing('2'));
  t.equal(commandFor({ priority: '1', name: '*', rule: 'deny' }, root), allowing('0.5'));
  t.equal(commandFor({ priority: '0', rule: 'deny' }), allowing('-1'));
  t.equal(commandFor(), allowing('1'));
});
