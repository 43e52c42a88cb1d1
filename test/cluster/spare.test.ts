import tap, { type Test, test } from 'tap';
import { SickStorage } from '../conformance/sickstorage';
import type { LabNode } from '../lab';
import { commandsMatching } from '../lab/command-lines';
import { waitFor, waitUntil } from '../lab/processes';
import { check } from './support/check-results';
import { LoopDisk } from './support/loop-disk';
import { allowRootSsh } from './support/root-ssh';
import { Site } from './support/site';
import { statusOn } from './support/status-text';

// A synclist names files on which the hosts themselves depend, and files on storage that hangs. The spare host must stay whole.

const timeoutMs = 240_000;
const indexFile = '.xcatha/luggage/host-files/index.json';
/** Debian 12 lists netstat below /bin, which is a link. */
const programs = '/usr/bin/vim.tiny /usr/bin/netstat';
const sources = `/etc/sudoers /etc/sudoers.d /etc/profile ${programs} /etc/site /mnt/cloud/motd /srv/disk/*`;

let site: Site;
let mn1: LabNode;
let mn2: LabNode;

tap.teardown(() => site?.lab.down());

async function shell(node: LabNode, line: string) {
  const result = await node.exec(['bash', '-c', `exec 2>&1; . /etc/profile.d/xcat.sh; ${line}`], { timeoutMs });
  tap.comment(`${node.name}# ${line}\n${result.stdout}`);
  return result;
}

async function run(node: LabNode, line: string): Promise<string> {
  const { code, stdout } = await shell(node, `set -e; ${line}`);
  if (code !== 0) throw new Error(`${line}: ${stdout}`);
  return stdout;
}

function untilSaved(node: LabNode, text: string): Promise<void> {
  const search = ['grep', '-qF', text, `${site.directory}/${indexFile}`];
  return waitUntil(async () => (await node.exec(search)).code === 0, timeoutMs, `${text} is saved`);
}

async function statusWith(node: LabNode, pattern: RegExp) {
  const status = await waitFor(
    () => statusOn(node),
    ({ stdout }) => pattern.test(stdout),
    `status says ${pattern}`,
  );
  tap.comment(status.stdout);
  return status;
}

async function assertStorageIsNotBlamed(t: Test, node: LabNode): Promise<void> {
  t.notMatch((await statusOn(node)).stdout, /storage-(hung|waits)|the storage under/);
  t.notMatch(await node.run(['crm_mon', '-1rf']), /fail-count|Failed/);
}

test('a pair is set up, of which only the joining host has a file in sudoers.d', async (t) => {
  site = await Site.fresh('spare', (line) => t.comment(line));
  [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  for (const node of [mn1, mn2])
    await run(
      node,
      `mkdir -p /etc/sudoers.d /etc/site/cloud /srv/cloud; echo motd >/srv/cloud/motd; echo one >/etc/site/conf
      echo '%sudo ALL=(ALL) ALL' >/etc/sudoers; echo 'ann ALL=(ALL) ALL' >/etc/sudoers.d/ann; useradd -m erin`,
    );
  await run(mn2, "echo 'installer ALL=(ALL) ALL' >/etc/sudoers.d/stale; echo stale >/etc/site/stale");
  await mn1.writeFile('/install/compute.synclist', `${sources} -> /srv/received/\n`);
  await run(mn1, 'mkdef -t osimage compute imagetype=linux provmethod=netboot synclists=/install/compute.synclist');
  await site.setUp('mn1');
  await untilSaved(mn1, '/etc/site/conf');
  await check(mn1);
  t.match(await site.setUp('mn2'), '2 files differ from mn1');
  await site.waitActive('mn1');
  await allowRootSsh(site);
});

test('its files refuse a move, stay where they are through forced ones, and sync settles them', async (t) => {
  t.match(await shell(mn1, 'xcatha-failover -d'), { code: 2, stdout: /stale\s+is\s+missing.*synclists-differ/s });
  await run(mn1, 'xcatha-failover -d --force');
  t.equal((await statusWith(mn2, /sudoers\.d\/stale is a file that the management node never had/)).code, 1);
  await run(mn2, 'xcatha-failover -d --force');
  t.equal(await run(mn1, 'ls /etc/sudoers.d /etc/site | grep -c stale || true'), '0\n');
  const [remove] = commandsMatching(
    (await shell(mn1, 'xcatha-setup check nodes-synclists')).stdout,
    /sync \/etc\/sudo/,
  );
  await run(mn1, `${remove} --yes`);
  await run(mn2, 'test ! -e /etc/sudoers.d/stale; xcatha-setup sync --yes /etc/site/stale');
  t.equal(await mn1.readFile('/etc/site/stale'), 'stale\n');
  t.match(await shell(mn1, 'xcatha-setup check nodes-synclists nodes-files nodes-plugins'), { code: 0 });
});

test('a source on a FUSE mount that hangs holds up neither check, a backup, a save nor a move', async (t) => {
  const storages = [];
  for (const node of [mn1, mn2]) {
    storages.push(await SickStorage.at(node, '/srv/cloud', '/mnt/cloud'));
    await run(node, 'mount --bind /mnt/cloud /etc/site/cloud');
  }
  await check(mn1);
  try {
    for (const storage of storages) await storage.becomes('hangs');
    await run(mn1, 'echo two >/etc/site/added');
    await untilSaved(mn1, '/etc/site/added');
    const findings = await check(mn1);
    t.match(
      findings.find(({ id }) => id === 'nodes-synclists'),
      { state: 'ok', evidence: 'not on a local disk: /mnt/cloud/motd' },
    );
    t.strictSame(
      findings.filter(({ state }) => state === 'unknown' || state === 'problem'),
      [],
    );
    t.match(await shell(mn1, 'xcatha-setup backup /root/backups'), { code: 0, stdout: '/mnt/cloud/motd' });
    await run(mn1, 'xcatha-failover -d');
    t.equal(await mn2.readFile('/etc/site/added'), 'two\n');
    await assertStorageIsNotBlamed(t, mn2);
    for (const node of [mn1, mn2])
      t.equal(await run(node, 'cat /proc/[0-9]*/wchan 2>&- | grep -c request_wait_answer || true'), '0\n');
  } finally {
    for (const storage of storages) await storage.becomes('well');
  }
});

test('a local disk that hangs is named, and is not taken for the shared storage', async (t) => {
  const disk = await LoopDisk.mount({ lab: site.lab, directory: '/srv/disk' }, '16M');
  await run(mn1, 'rmdir /srv/disk/lost+found');
  await run(mn2, 'systemctl disable shared-disk; umount /srv/disk; echo new >/srv/disk/file');
  await untilSaved(mn2, '/srv/disk/file');
  const thaw = await disk.freeze();
  try {
    await run(mn2, 'xcatha-failover -d || true');
    await site.waitActive('mn1');
    await statusWith(mn1, /\/srv\/disk\/\S* does not answer/);
    await assertStorageIsNotBlamed(t, mn1);
  } finally {
    await thaw();
  }
  await waitUntil(async () => (await mn1.exec(['test', '-e', '/srv/disk/file'])).code === 0, timeoutMs, 'it arrives');
});

test("mistakes on the active host, and a user's many files, do not reach the other one", async (t) => {
  const showOwn = `cksum /etc/sudoers /etc/sudoers.d/* /etc/profile ${programs}`;
  const before = await run(mn2, showOwn);
  await run(
    mn1,
    `sed -i 's/^/#/' /etc/sudoers; echo exit >>/etc/profile; rm /etc/sudoers.d/ann; dpkg -r vim-tiny; echo broken >/usr/bin/netstat
    runuser -u erin -- sh -ec 'mkdir ~erin/.xcat; cd ~erin/.xcat; seq 25000 | xargs touch; echo key >client-cred.pem'
    echo last >/etc/site/last`,
  );
  await untilSaved(mn1, '/etc/site/last');
  await untilSaved(mn1, 'erin/.xcat/client-cred.pem');
  await check(mn1);
  t.equal((await statusWith(mn1, /mn2 is not ready/)).code, 1);
  t.match((await shell(mn1, 'xcatha-setup check nodes-synclists')).stdout, '/etc/sudoers.d/ann is missing on mn1');
  await mn1.powerCut();
  await site.waitActive('mn2');
  t.equal(await run(mn2, showOwn), before);
  t.equal(await run(mn2, 'ls /home/erin/.xcat; cat /etc/site/last'), 'client-cred.pem\nlast\n');
  t.equal((await statusWith(mn2, /not the management node's|differs from the management node's/)).code, 1);
  const [diff] = commandsMatching((await mn2.exec(['xcatha-setup', 'status'])).stdout, /^ +diff /);
  t.match(await shell(mn2, diff), { code: 1, stdout: /^> (exit|#%sudo)/m });
  t.match(
    await run(mn2, 'journalctl --sync; journalctl -t xcatha-files'),
    'sudoers.d/ann was deleted on the management',
  );
});
