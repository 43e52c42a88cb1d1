import { type Test, test } from 'tap';
import type { LabNode } from '../lab';
import { defineImage, image } from './sites/diskless-image';
import { backups, freshSite, killRestore, limit, loseStorage, restoreInPlace, type } from './support/backup-steps';
import type { EngineName } from './support/databases';
import { backUp, printedCommands, restoreTables } from './support/table-steps';

// Nodes that were being installed at the time of a backup have held data ever since. No restore installs them again.

const loaders = { store1: 'ipxe', store2: 'pxe', store3: 'grub2', raid1: 'xnba', later1: 'xnba', light1: 'ipxe' };
const definition = 'runcmd=bmcsetup,osimage=disk';
const install = 'install rhels8.6-x86_64-store';

/** What nodeset needs of the media, of Genesis and of grub2. */
const installImage = `set -e; cd /install; mkdir -p custom/media/images/pxeboot /tftpboot/boot/grub2
  echo text | tee custom/store.tmpl custom/store.pkglist custom/media/images/pxeboot/vmlinuz custom/media/images/pxeboot/initrd.img
  cd /tftpboot; touch boot/grub2/grub2.x86_64 xcat/genesis.kernel.x86_64 xcat/genesis.fs.x86_64.gz
  chtab imagename=disk osimage.imagetype=linux osimage.provmethod=install osimage.osvers=rhels8.6 osimage.osarch=x86_64 osimage.profile=store
  chtab imagename=disk linuximage.pkgdir=/install/custom/media linuximage.template=/install/custom/store.tmpl
  chtab imagename=disk linuximage.pkglist=/install/custom/store.pkglist`;

/** xCAT's makedhcp refers this node to the installer of Windows. */
const windowsNode = `chtab node=win1 nodetype.os=win2k19 nodetype.provmethod=disk 'chain.currstate=install win2k19-x86_64-store'
  makedhcp win1`;

test('a restore erases no compute node', async (t) => {
  const site = await freshSite(t, 'restore-nodes', { engine: process.env.DATABASE as EngineName });
  for (const { name } of site.lab.nodes) await site.setUp(name);
  let active: LabNode = await site.waitActive();
  const xcat = (script: string) => site.xcat(active, 'bash', '-ec', script);
  await defineImage(site, active);
  await xcat(installImage);
  for (const [at, [name, loader]] of Object.entries({ ...loaders, win1: 'xnba' }).entries()) {
    await site.defineComputeNode(active, name, 21 + at);
    await xcat(`chtab node=${name} noderes.netboot=${loader} chain.chain=${definition}`);
  }
  await xcat(`chtab node=new1 nodelist.groups=waiting; chtab node=waiting chain.chain=${definition}
    chtab node=new2 nodelist.groups=waiting; chtab node=new2 chain.chain=osimage=disk`);
  await xcat(`makehosts; makedhcp -a; nodeset store1,store2,store3 osimage=disk; nodeset light1 osimage=${image.name}
    nodeset raid1 'runcmd=raid "a b",osimage=disk'; nodeset later1 shell,osimage=disk`);

  const states = async () =>
    (await xcat('tabdump chain'))
      .split('\n')
      .filter((line) => /^"(?!win|new)/.test(line))
      .sort();
  const armedFiles = async () =>
    (
      await type(
        active,
        "grep -RlsE 'autoinst|destiny=run|(store|raid)1.elilo' /tftpboot --exclude='*.elilo' --exclude='win1*' | sort",
      )
    )
      .split('\n')
      .filter(Boolean);
  const diskless = () => type(active, 'cat /tftpboot/xcat/ipxe/nodes/light1 /tftpboot/xcat/ipxe/nodes/light1.uefi');
  const referrals = () => type(active, "cat /var/lib/dhcp*/dhcpd.leases | grep -B3 'supersede.*PXEClient' || true");
  const armed = { states: await states(), files: await armedFiles(), diskless: await diskless() };
  t.match(armed.files.join(' '), /grub\.cfg-0A58.*pxelinux\.cfg\/0A58.*store1\.uefi.*raid1 /);
  await xcat(windowsNode);
  t.comment(await referrals());
  await xcat('chtab key=__SEQDiscover site.value=noderange=new1,osimage=disk');
  const backup = await backUp(active, backups);
  await xcat('dumpxCATdb -p /root/dump');
  const holder = active;
  const row = (node: string, state: string) => `"${node}","${state}","boot","${definition}"`;

  const assertDisarmed = async (t: Test) => {
    const now = (await states()).join('\n');
    for (const node of ['store1', 'store2', 'store3', 'raid1']) t.match(now, row(node, 'boot'));
    t.match(now, row('later1', 'shell'));
    t.match(now, '"light1","netboot rhels8.6-x86_64-compute",,');
    t.same(await armedFiles(), []);
    t.equal(await diskless(), armed.diskless, 'a diskless node boots as before');
    t.match(await xcat('nodeset store1,store2,store3 stat'), /^(store\d: boot\n){3}$/);
  };
  const assertDiscoveryDisarmed = async (t: Test, output: string) => {
    const definitions = async () => (await xcat('lsdef new1,new2 -i chain')).match(/(?<=chain=).*/g);
    t.same(await definitions(), ['boot', 'boot']);
    t.notMatch(await xcat('tabdump site'), '__SEQDiscover');
    for (const command of new Set(printedCommands(output, /^chdef new/))) await xcat(command);
    t.same(await definitions(), [definition, 'osimage=disk']);
  };
  const assertRearms = async (t: Test, output: string) => {
    t.comment(output);
    for (const command of new Set(printedCommands(output, /^nodeset /))) await xcat(command);
    t.same(await states(), armed.states, 'the printed commands arm the nodes again');
    t.same(await armedFiles(), armed.files);
  };

  await t.test('restore --tables leaves armed only what is armed now', async (t) => {
    await xcat(
      'nodeset store2,store3,raid1 boot,boot; nodeset later1 shell,boot; chtab node=cn1 nodelist.comments=later',
    );
    const { code, stdout, stderr } = await restoreTables(active, backup);
    t.equal(code, 0, stderr);
    t.match((await states()).join('\n'), row('store1', install));
    await xcat('nodeset store1 boot');
    await assertDisarmed(t);
    await xcat('nodeset store1 osimage=disk');
    await assertRearms(t, stdout + stderr);
  });

  await t.test('after the loss of the storage, also if the restore is killed', async (t) => {
    await xcat('nodeset store1,store2,store3,raid1 boot');
    await loseStorage(site, holder);
    const output = await restoreInPlace(holder, () => killRestore(holder, 'links'));
    active = await site.waitActive();
    await assertDisarmed(t);
    t.equal(await referrals(), '');
    t.match(await xcat('makedhcp -q win1'), '10.88.0.27');
    await assertRearms(t, output);
    await assertDiscoveryDisarmed(t, output);
  });

  await t.test('from a dump, on a healthy disk whose boot files stay', async (t) => {
    const restore = 'xcatha-setup restore /root/dump --replace';
    const preview = await holder.exec(['sh', '-c', `exec 2>&1; ${restore} --dry-run`], limit);
    t.match(preview.stdout, "nodeset 'store[1-3],win1' osimage=disk");
    const output = await type(holder, restore);
    if (holder.name !== 'mn2') await site.setUp('mn2');
    active = await site.waitActive();
    await assertDisarmed(t);
    t.equal(await referrals(), '');
    await assertRearms(t, output);
    await assertDiscoveryDisarmed(t, output);
  });
});
