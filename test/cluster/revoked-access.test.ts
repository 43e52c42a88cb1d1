import { type Test, teardown, test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { backups, loseStorage, restoreInPlace, type } from './support/backup-steps';
import { check } from './support/check-results';
import { allowRootSsh } from './support/root-ssh';
import { Site } from './support/site';
import { statusOn } from './support/status-text';

// Access is revoked on the active host in each way, and real logins by ssh show who gets in on which host.

const timeoutMs = 240_000;
/** The promise of the manual. */
const mergeMs = 60_000;
const rootPasswords = { mn1: 'First1', mn2: 'First2', changed: 'Second' };
/** ops has another id on each host, and far one above UID_MAX. Only kim keeps her access. */
const admins = { ann: 2001, ben: 2002, cat: 2003, erin: 2004, gus: 2005, hal: 2006, kim: 2007, ops: 1500, far: 70_001 };

let site: Site;
let mn1: LabNode;
let mn2: LabNode;
let rootPassword: string;
/** The logins that must fail, or at least must not have the group sudo. */
const revoked: Login[] = [];

teardown(() => site?.lab.down());

interface Login {
  readonly user: string;
  /** Without it, the key is used. */
  readonly password?: string;
}

const byPassword = (user: string): Login => ({ user, password: `${user}-Secret` });
const bothWays = (user: string): Login[] => [{ user }, byPassword(user)];

/** The groups with which each login gets in, or nothing. */
async function logIn(node: LabNode, logins: readonly Login[]): Promise<string[]> {
  const options =
    '-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o NumberOfPasswordPrompts=1 -i /root/test-key';
  const attempt = async ({ user, password }: Login) => {
    const method = password ? 'password' : 'publickey';
    const script = `read -r SECRET; export SECRET SSH_ASKPASS=/root/askpass SSH_ASKPASS_REQUIRE=force
      ssh ${options} -o PreferredAuthentications=${method} ${user}@127.0.0.1 id -Gn`;
    const { code, stdout, stderr } = await node.exec(['sh', '-c', script], { input: `${password}\n` });
    if (code !== 0 && !/denied|expired|not available/.test(stdout + stderr)) throw new Error(`${user}: ${stderr}`);
    return code === 0 ? stdout.trim() : '';
  };
  return Promise.all(logins.map(attempt));
}

async function adminsAmong(node: LabNode, logins: readonly Login[]): Promise<string[]> {
  const groups = await logIn(node, logins);
  // Only cat still has her account.
  const isAdmin = ({ user }: Login, index: number) =>
    user === 'cat' ? /sudo/.test(groups[index]) : groups[index] !== '';
  return logins.filter(isAdmin).map(({ user, password }) => `${user} by ${password ? 'password' : 'key'}`);
}

async function assertAccess(t: Test, ...nodes: LabNode[]): Promise<void> {
  for (const node of nodes) {
    t.strictSame(await adminsAmong(node, revoked), [], `nobody who was revoked gets in on ${node.name}`);
    const allowed = await logIn(node, [{ user: 'root', password: rootPassword }, { user: 'root' }, byPassword('kim')]);
    t.strictSame(allowed, ['root', 'root', 'kim sudo'], `root and kim get in on ${node.name}`);
  }
}

const accountsOn = (node: LabNode) =>
  node.run(['grep', '-hE', '^(root|ann|ben|erin|gus|hal|ops|far|sudo):', '/etc/shadow', '/etc/group']);

async function untilMerged(t: Test, active: LabNode): Promise<void> {
  const began = performance.now();
  // installer is in sudo only on mn2.
  const same = async (node: LabNode) => (await accountsOn(node)).replace(/,?installer/, '');
  const isMerged = async () => (await same(active)) === (await same(site.other(active)));
  await waitUntil(isMerged, mergeMs, 'the passive host has merged the accounts');
  t.comment(`merged after ${Math.round(performance.now() - began)} ms`);
}

async function untilStatus(node: LabNode, isMeant: (code: number, text: string) => boolean): Promise<void> {
  let last = '';
  const isShown = async () => {
    const { code, stdout } = await statusOn(node);
    last = stdout.replace(/\s+/g, ' ');
    return isMeant(code, last);
  };
  await waitUntil(isShown, timeoutMs, 'status').catch(() => Promise.reject(new Error(last)));
}

async function prepare(node: LabNode, key: string): Promise<void> {
  const ids = { ...admins, ...(node === mn2 && { ops: 1501, installer: 1000 }) };
  const users = Object.entries(ids).map(
    ([
      user,
      id,
    ]) => `useradd -m -u ${id} -G sudo ${user}; install -Dm 644 /root/test-key.pub ~${user}/.ssh/authorized_keys
      echo ${user}:${byPassword(user).password} | chpasswd`,
  );
  await node.writeFile('/root/test-key', key, 0o600);
  await node.writeFile('/root/askpass', '#!/bin/sh\necho "$SECRET"\n', 0o700);
  await node.writeFile(
    '/etc/ssh/sshd_config.d/00-test.conf',
    'PermitRootLogin yes\nPasswordAuthentication yes\nMaxStartups 100\n',
  );
  const script = `ssh-keygen -yf /root/test-key >/root/test-key.pub; ${users.join('\n')}
    echo root:${rootPasswords[node.name]} | chpasswd; mkdir -p /root/.ssh; cat /root/test-key.pub >>/root/.ssh/authorized_keys
    systemctl --quiet enable ssh; systemctl restart ssh`;
  await node.run(['sh', '-e'], { input: script });
}

test('on a new pair all administrators get in, and check names the accounts that differ', async (t) => {
  site = await Site.fresh('revoked-access', (line) => t.comment(line));
  [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  const key = await mn1.run(['sh', '-c', 'ssh-keygen -qt ed25519 -N "" -f /root/new-key; cat /root/new-key']);
  for (const node of [mn1, mn2]) await prepare(node, key);
  for (const { name } of [mn1, mn2]) await site.setUp(name);
  await site.waitActive('mn1');
  const { state, evidence } = (await check(mn1)).find(({ id }) => id === 'nodes-users');
  t.equal(state, 'warning');
  t.match(evidence, 'user ops has UID 1501 on mn2');
  t.match(evidence, 'user installer exists only on mn2');
  for (const node of [mn1, mn2]) {
    const logins = [...Object.keys(admins).flatMap(bothWays), { user: 'root', password: rootPasswords[node.name] }];
    t.equal((await adminsAmong(node, logins)).length, logins.length, `on ${node.name}`);
  }
  await type(mn1, `xcatha-setup backup ${backups}`);
});

test('within a minute, revoked access has ended on both hosts', async (t) => {
  rootPassword = rootPasswords.changed;
  const script = `userdel -r ann; useradd -u 2001 new; usermod -L -e 1 ben; gpasswd -d cat sudo; userdel -r ops; usermod -L -e 1 far
    usermod -s /usr/sbin/nologin gus; echo root:${rootPassword} | chpasswd`;
  await mn1.run(['sh', '-e'], { input: script });
  revoked.push(...['ann', 'ben', 'cat', 'ops', 'far', 'gus'].flatMap(bothWays));
  revoked.push({ user: 'root', password: rootPasswords.mn1 }, { user: 'root', password: rootPasswords.mn2 });
  await untilMerged(t, mn1);
  await assertAccess(t, mn1, mn2);
  t.match(
    await type(mn2, 'ls -d /home/ann /home/.xcatha-removed/ann.*; runuser -u new -- ls /home/.xcatha-removed; true'),
    /'\/home\/ann': No such.*removed\/ann\..*Permission denied/s,
  );
  await untilStatus(mn1, (code, text) => code === 0 && text.includes('mn2 is ready'));
});

test('status reports a passive host that cannot merge, and a lock that only that host has', async (t) => {
  await mn2.run(['usermod', '-L', '-e', '1', 'erin']);
  await mn2.run(['sh', '-c', 'printf "1\\0" >/etc/shadow.lock']);
  await mn1.run(['chpasswd'], { input: 'erin:Newer\n' });
  await untilStatus(mn1, (code, text) => code === 0 && text.includes('yet to merge the latest accounts'));
  for (const node of [mn1, mn2])
    await untilStatus(node, (code, text) => code === 1 && /mn2 has not merged.*holds \/etc\/shadow.lock/.test(text));
  await mn2.run(['rm', '/etc/shadow.lock']);
  await untilStatus(
    mn1,
    (code, text) => code === 1 && /only on mn2, and open on the active node: user:erin/.test(text),
  );
  revoked.push(...bothWays('erin'), { user: 'erin', password: 'Newer' });
  await assertAccess(t, mn2);
});

test('after a power cut it stays revoked, and the former host merges what it has missed as it joins', async (t) => {
  const replaced = () => mn2.run(['ls', '/var/lib/xcatha/replaced-files']);
  const before = await replaced();
  await mn1.powerCut();
  await site.waitActive('mn2');
  t.equal(await replaced(), before, 'the start has no account to install');
  await mn2.run(['userdel', '-r', 'hal']);
  revoked.push(...bothWays('hal'));
  await assertAccess(t, mn2);
  await mn1.boot();
  await site.lab.cluster.waitQuorate({ timeoutMs });
  await untilMerged(t, mn2);
  await assertAccess(t, mn1);
  t.match(await mn1.exec(['id', 'installer']), { code: 1 });
});

test("sync deletes the joining host's own account, and brings back those of truncated files", async (t) => {
  await allowRootSsh(site);
  await type(mn1, 'xcatha-setup sync --yes user:installer');
  revoked.push(...bothWays('installer'));
  await mn2.run(['sh', '-c', "sed -i '/^cat:/,$d' /etc/passwd /etc/shadow"]);
  await untilStatus(mn2, (code, text) => code === 1 && /has lost user:cat.*sync \/etc\/passwd/.test(text));
  await assertAccess(t, mn1);
  await type(mn2, 'xcatha-setup sync --yes --from-saved /etc/passwd');
  await assertAccess(t, mn2);
  await site.move('mn1');
  t.match(
    (await check(mn1)).find(({ id }) => id === 'nodes-users'),
    { state: 'ok' },
  );
});

const restores: Record<string, () => Promise<unknown>> = {
  'of the tables': () => type(mn1, `xcatha-setup restore ${backups} --tables`),
  'that replaces the data': () => type(mn1, `xcatha-setup restore ${backups} --replace`),
  'of destroyed storage': () => loseStorage(site, mn1).then(() => restoreInPlace(mn1)),
};

for (const [kind, restore] of Object.entries(restores)) {
  test(`a restore ${kind} takes no revocation back`, async (t) => {
    await restore();
    await site.waitActive('mn1');
    // This has the active node list its accounts, and the passive one merge them.
    t.match(
      (await check(mn1)).find(({ id }) => id === 'nodes-users'),
      { state: 'ok' },
    );
    await assertAccess(t, mn1, mn2);
  });
}

test('no hash is in a log, or in a file that another user can read', async (t) => {
  const search = `grep -E '^(root|kim|erin):' /etc/shadow | cut -d: -f2 | tr -d '!' >/root/hashes
    journalctl --sync; journalctl | grep -cFf /root/hashes; cibadmin --query | grep -cFf /root/hashes; grep -rlFf /root/hashes /var/log
    runuser -u kim -- grep -rlsFf - /etc /run /tmp /var/lib/xcatha /var/backups ${site.directory}/.xcatha </root/hashes; true`;
  for (const node of [mn1, mn2]) t.equal(await node.run(['sh', '-c', search], { timeoutMs }), '0\n0\n', node.name);
});
