import { teardown, test } from 'tap';
import type { LabNode } from '../lab';
import { waitFor, waitUntil } from '../lab/processes';
import { backups, limit, loseStorage, restoreInPlace, type } from './support/backup-steps';
import { check } from './support/check-results';
import { Site } from './support/site';
import { statusOn } from './support/status-text';
import { printedCommands } from './support/table-steps';

// Packed images and Ubuntu's ISO on a pair. The stand-in has neither packimage nor copycds, so without LAB_XCAT their files are made by hand.

const isReal = Boolean(process.env.LAB_XCAT);
const archive = 'rootimg.tar.gz';
const isoOf = (release: string) => `/install/ubuntu${release}/x86_64/install.iso`;

let site: Site;
let mn1: LabNode;
let mn2: LabNode;

teardown(() => site?.lab.down());

const xcat = (node: LabNode, script: string) => site.xcat(node, 'sh', '-ec', `exec 2>&1; ${script}`);

function defineImage(node: LabNode, name: string, method: string, directory = name): Promise<string> {
  const system = `osimage.osvers=rhels9 osimage.osarch=x86_64 osimage.profile=${directory}`;
  return xcat(
    node,
    `mkdir -p /install/${directory}/rootimg/etc/init.d /install/${directory}/rootimg/opt/xcat; touch /install/list
    chtab imagename=${name} ${system} osimage.provmethod=${method}
    chtab imagename=${name} linuximage.rootimgdir=/install/${directory} linuximage.pkglist=/install/list`,
  );
}

function pack(node: LabNode, name: string): Promise<string> {
  const byHand = `cd /install/${name}; tar -czf ${archive} rootimg; sha256sum ${archive} >${archive}.sha256`;
  return xcat(node, isReal ? `packimage -m tar -c gzip ${name}` : byHand);
}

/** A container cannot mount an ISO, and the lab has no cpio. */
async function runCopycds(node: LabNode, release: string, iso: string): Promise<void> {
  const info = `Ubuntu-Server ${release} LTS "Some Name" - Release amd64 (20240423)`;
  const standIns = {
    mount: `[ "$2" = udf,iso9660 ] || exec /usr/bin/mount "$@"; mkdir "$6/.disk"; echo '${info}' >"$6/.disk/info"`,
    cpio: 'tar -c --no-recursion -T - | tar -xv -C "$2"',
  };
  for (const [name, text] of Object.entries(standIns))
    await node.writeFile(`/usr/local/sbin/${name}`, `#!/bin/sh\n${text}\n`, 0o755);
  await xcat(node, `copycds -o ${iso}; rm /usr/local/sbin/mount /usr/local/sbin/cpio`);
}

const outsideFinding = async (node: LabNode) => (await check(node)).find(({ id }) => id === 'data-outside');

test('the set-up and copycds put the ISO that Ubuntu installs from into the shared data', async (t) => {
  site = await Site.fresh('images', (line) => t.comment(line));
  [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  await defineImage(mn1, 'plain', 'netboot');
  await pack(mn1, 'plain');
  const link = (release: string) =>
    type(mn1, `mkdir -p $(dirname ${isoOf(release)}) && ln -s /root/${release}.iso ${isoOf(release)}`);
  await type(mn1, 'for release in 22.04 24.04 26.04; do echo $release >/root/$release.iso; done');
  await link('22.04');
  for (const { name } of [mn1, mn2]) await site.setUp(name);
  await site.waitActive('mn1');
  if (isReal) await runCopycds(mn1, '24.04', '/root/24.04.iso');
  await link('26.04');
  t.match(await outsideFinding(mn1), { state: 'warning', evidence: /^[^;]*26\.04.* leads to \/root\/26\.04\.iso$/ });
  await site.setUp('mn1');
  t.equal(await type(mn1, 'find /install/ -name install.iso -type l'), '');
});

test("a restore puts no checksum beside the older archive of the host's disk", async (t) => {
  const older = await type(mn1, `sha256sum </install/plain/${archive}`);
  await type(mn1, 'echo edited >/install/plain/rootimg/etc/motd');
  await pack(mn1, 'plain');
  await type(mn1, `xcatha-setup backup ${backups}`);
  await loseStorage(site, mn1);
  await restoreInPlace(mn1);
  await site.waitActive();
  await site.move('mn1');
  t.equal(await type(mn1, `sha256sum </install/plain/${archive}`), older);
  t.match(await type(mn1, `cd /install/plain && sha256sum -c ${archive}.sha256`), 'OK');
  t.match((await statusOn(mn1)).stdout, /not packed since the restore.*plain/);
  await pack(mn1, 'plain');
});

test('after a power cut during packimage, status names what blocks the next one, and its commands cure that', async (t) => {
  const root = '/install/lite/rootimg';
  const markers = ['/install/plain/.packimage-publish', `${root}/.statebackup`];
  await defineImage(mn1, 'lite', 'netboot');
  await defineImage(mn1, 'rhels9-x86_64-statelite-lite', 'statelite', 'lite');
  await xcat(
    mn1,
    `cd ${root}; mkdir -p .statelite .default/etc/dir; touch .statelite/litefile.save .default/etc/dir/file
    ln -s ../.statelite/tmpfs/etc/dir etc/dir; echo script >etc/init.d/statelite`,
  );
  const survey = (node: LabNode) => type(node, `cd ${root}/etc && readlink dir && cat init.d/statelite`);
  const before = await survey(mn1);
  if (isReal) {
    // One packimage waits for xz, and the other for the checksum that it reads under the lock.
    await mn1.writeFile('/usr/local/sbin/xz', '#!/bin/sh\nexec sleep infinity\n', 0o755);
    await xcat(
      mn1,
      `chtab image=ALL,file=/etc/dir/ litefile.options=link
      rm /install/plain/${archive}.sha256; mkfifo /install/plain/${archive}.sha256
      for words in 'xz lite' 'gzip plain'; do setsid packimage -m tar -c $words >/dev/null 2>&1 & done`,
    );
    const held = `test -s ${markers[0]}/owner && test -e ${markers[1]}/statelite`;
    await waitUntil(async () => (await mn1.exec(['sh', '-c', held])).code === 0, limit.timeoutMs, 'both are at work');
    t.notMatch((await statusOn(mn1)).stdout, 'interrupted', 'nothing is named while they run');
  } else {
    await type(
      mn1,
      `mkdir -p ${markers[0]} ${markers[1]}/etc && echo "$(hostname) 1" >${markers[0]}/owner && cd ${root} &&
      mv etc/dir .statebackup/etc && cp -a .default/etc/dir etc && mv etc/init.d/statelite .statebackup`,
    );
  }
  await mn1.powerCut();
  await site.waitActive('mn2');
  await type(mn2, `rm /install/plain/${archive}.sha256`);

  const { stdout } = await waitFor(
    () => statusOn(mn2),
    (status) => markers.every((marker) => status.stdout.includes(marker)),
    'status names both markers',
    limit.timeoutMs,
  );
  t.comment(stdout);
  if (isReal) await t.rejects(pack(mn2, 'lite'), /statebackup holds/);
  const commands = printedCommands(stdout, /^if .*stat -c/s);
  t.equal(commands.length, 2);
  for (const command of commands) await type(mn2, command);
  t.equal(await survey(mn2), before);
  t.notMatch((await statusOn(mn2)).stdout, 'interrupted');
  for (const name of ['plain', 'lite']) await pack(mn2, name);
  t.equal(await survey(mn2), before, 'also after the next packimage');
});

test('the other host serves the ISOs', async (t) => {
  for (const release of ['22.04', ...(isReal ? ['24.04'] : []), '26.04'])
    t.equal(await type(mn2, `curl -fsS http://10.88.0.100${isoOf(release)}`), `${release}\n`);
});
