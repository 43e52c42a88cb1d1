import tap, { test } from 'tap';
import { waitIdle } from '../bench/idle';
import { commandsMatching } from '../lab/command-lines';
import { waitFor, waitUntil } from '../lab/processes';
import { shell } from './outcomes/rows';
import { findingsOf, type Pair, pairWithDisk, runRows, sceneOf } from './outcomes/run';
import { SanDisk } from './support/san-disk';
import { statusOn } from './support/status-text';

// "Ready" means that the takeover works, and nothing but the cluster mounts the shared disk.

const line = `${SanDisk.path} /srv/xcat ext4 defaults 0 0`;
const removeLines = "sed -i '/ext4/d' /etc/fstab";

let pair: Pair;

test('the set-up refuses a host that would mount the disk at boot', async (t) => {
  pair = await pairWithDisk(tap, 'outcomes', async ({ site }) => {
    const first = site.lab.node('mn1');
    await shell(first, `echo '${line}' >>/etc/fstab`);
    t.match(await first.exec([...site.setupCommand, '--dry-run']), { code: 2, stderr: line });
    await shell(first, removeLines);
  });
});

test('the passive node cannot mount the disk', async (t) => {
  const { site, passive } = await sceneOf(pair);
  t.not((await passive.exec(['mount', SanDisk.path, site.directory])).code, 0);
});

test('check reports each way to mount the disk at boot, on both nodes', async (t) => {
  const { active, passive } = await sceneOf(pair);
  const ofStorage = async (node) => (await findingsOf(node)).filter((one) => one.startsWith('storage-at-boot'));
  const uuid = (await shell(active, `blkid -p -o value -s UUID ${SanDisk.path}`)).trim();
  const harmless = [`UUID=${uuid} /mnt ext4 noauto`, `#${line}`, '/dev/other /data ext4 defaults'];
  const unit = `[Mount]\nWhat=${SanDisk.path}\nWhere=/media\n[Install]\nWantedBy=multi-user.target\n`;
  for (const node of [active, passive]) {
    await node.writeFile('/etc/systemd/system/media.mount', unit);
    await node.run(['tee', '-a', '/etc/fstab'], { input: `${harmless.join('\n')}\n` });
    t.strictSame(await ofStorage(node), [], 'noauto, a comment, another disk and a disabled unit are fine');
    await shell(node, `echo 'UUID=${uuid} /opt ext4 nofail' >>/etc/fstab; systemctl --quiet enable media.mount`);
    t.match(await ofStorage(node), [
      / problem: .*fstab .*: UUID=\S+ \/opt ext4 nofail; .*media.mount .*: What=\/dev\/san$/,
    ]);
    await shell(node, `${removeLines}; systemctl --quiet disable media.mount`);
  }
});

test('the set-up warns of a name that only the management node knows, and the printed command removes it', async (t) => {
  const { site, active, passive } = await sceneOf(pair);
  await shell(active, 'mkdef pdu1 groups=pdus ip=10.88.0.212; makehosts pdu1; makedns pdu1');
  const plan = async (ip: string) => {
    const { stdout, stderr } = await active.exec([
      ...site.setupCommand,
      '--fence',
      `all=fence_lab:ip=${ip}`,
      '--dry-run',
    ]);
    return stdout + stderr;
  };
  t.match(await plan('pdu1'), /pdu1 in --fence is known only to the management node.*10\.88\.0\.212/s);
  t.notMatch(await plan('10.88.0.212'), 'in --fence');
  const device = `crm_resource --resource fence-${passive.name}`;
  await shell(active, `${device} --set-parameter ip --parameter-value pdu1`);
  const { stdout } = await active.exec(['xcatha-setup', 'check']);
  await shell(active, commandsMatching(stdout, /set-parameter ip/)[0]);
  t.equal(await shell(active, `${device} --get-parameter ip`), '10.88.0.212\n');
  t.notMatch((await findingsOf(active)).join(), 'names-takeover');
  await shell(active, `${device} --delete-parameter ip`);
});

test('the verdict agrees with the outcome of a power cut', (t) =>
  runRows(t, pair, ['disk-enlarged', 'bmc-name', 'libvirt']));

test('a refresh and a restart of the disk are not taken for a second mount', async (t) => {
  const { site, active } = await sceneOf(pair);
  await shell(active, 'crm_resource --refresh --resource fs-xcat; crm --wait resource restart xcat-disk');
  t.notMatch((await site.lastMove((await sceneOf(pair)).active)).why, 'mounted on both');
});

test('the last move says that the disk was mounted twice', async (t) => {
  const { site, active, passive } = await sceneOf(pair);
  const fencings = site.lab.fencings().length;
  await passive.powerCut();
  const boot = '[Unit]\nAfter=san.service\nBefore=pacemaker.service\n[Service]\nType=oneshot\nExecStart=mount -a\n';
  await passive.writeFile('/etc/systemd/system/pacemaker.service.d/fstab.conf', '[Unit]\nWants=fstab.service\n');
  await passive.writeFile('/etc/systemd/system/fstab.service', boot);
  await passive.writeFile('/etc/fstab', `${SanDisk.path} /srv/xcat ext4 ro,noload\n`);
  await waitUntil(async () => site.lab.fencings().length > fencings, 240_000, 'the node is fenced');
  await waitIdle(site);
  await passive.boot();
  for (const node of [active, passive]) {
    const { stdout } = await waitFor(
      () => statusOn(node),
      ({ stdout }) => /mounted on both/.test(stdout),
      'status says so',
    );
    t.match(stdout, /the disk of fs-xcat was mounted on both mn1 and mn2.*check the file system/s);
  }
});
