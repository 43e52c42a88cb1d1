import { chmodSync, statSync, writeFileSync } from 'node:fs';
import { test } from 'tap';
import { missingSecretProblem } from '../../../../lib/features/drbd/prerequisites';
import { drbdRecordValues } from '../../../../lib/features/drbd/record';
import { parseSecret, resourceFile, resourceText } from '../../../../lib/features/drbd/resource-file';
import { hideDrbdSecretStep, ownResourceText } from '../../../../lib/features/drbd/steps';
import { redact } from '../../../../lib/ocf/secrets';
import { machine } from '../../agents/machine';

const hosts = [
  { node: 'mn1', ip: '10.9.0.1' },
  { node: 'mn2', ip: '10.9.0.2' },
];
const earlier = { set: 'set-1', first: 'mn1', hosts, port: 7788, minor: 0 };
const record = { ...earlier, isAuthenticated: true };

function textOn(node: string, setup: object): string {
  const part = node === 'mn1' ? 'first' : 'member';
  return ownResourceText({ node, drbd: { part, record, disk: { path: '/dev/sdb' }, major: 9, ...setup } });
}

test('the first node makes up a secret, and the other takes it from the active node', async (t) => {
  for (const major of [8, 9]) {
    const activeFile = textOn('mn1', { major });
    const secret = parseSecret(activeFile);
    t.match(activeFile, /net \{[^}]*cram-hmac-alg sha256;\s+shared-secret "[\da-f]{48}";/);
    t.not(parseSecret(textOn('mn1', { major })), secret);
    for (const own of [8, 9])
      t.equal(parseSecret(textOn('mn2', { major: own, activeFile })), secret, `${major} to ${own}`);
    t.notMatch(redact(`Command 'drbdsetup new-peer xcat 1 --shared-secret=${secret}' terminated`), secret);
  }
});

test('a repeated run keeps the secret', async (t) => {
  const text = textOn('mn1', {});
  machine(t, { files: { [resourceFile]: text } });
  t.equal(textOn('mn1', {}), text);
});

test('a host that joins the pair of an earlier release gets no secret of its own', async (t) => {
  for (const activeFile of [undefined, resourceText('set-1', earlier, '/dev/sdb', 8)])
    t.notMatch(textOn('mn2', { record: earlier, activeFile }), /secret|hmac/);
  t.equal(missingSecretProblem(earlier, 'member', undefined), undefined);
});

test('a node that cannot get the secret is refused', async (t) => {
  t.equal(drbdRecordValues(record).authenticated, 'true');
  for (const part of ['member', 'second'])
    t.match(missingSecretProblem(record, part, undefined), { evidence: /lacks DRBD's shared secret/ });
  t.equal(missingSecretProblem(record, 'first', undefined), undefined);
  t.equal(missingSecretProblem(record, 'member', textOn('mn1', {})), undefined);
});

test("a site's own secret is found, but not one in a comment", async (t) => {
  t.equal(parseSecret('net { shared-secret word; }'), 'word');
  t.equal(parseSecret('# shared-secret "old";\r\n\tshared-secret\t"a \\"b;#";\r\n'), 'a \\"b;#');
  t.equal(parseSecret('protocol C; # shared-secret "old";'), undefined);
});

test('a resource file with a secret is closed to other users', async (t) => {
  machine(t, { files: { [resourceFile]: textOn('mn1', {}) } });
  const applies = () => hideDrbdSecretStep.applies({ options: { drbd: '/dev/sdb' } });
  chmodSync(resourceFile, 0o644);
  t.ok(applies());
  await hideDrbdSecretStep.run();
  t.equal(statSync(resourceFile).mode & 0o777, 0o600);
  t.notOk(applies());
  writeFileSync(resourceFile, resourceText('set-1', earlier, '/dev/sdb', 9));
  chmodSync(resourceFile, 0o644);
  t.notOk(applies(), 'one without a secret stays as it is');
});
