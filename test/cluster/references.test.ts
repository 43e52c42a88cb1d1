import { test } from 'tap';
import type { LabNode } from '../lab';
import { commandsMatching } from '../lab/command-lines';
import { check } from './support/check-results';
import { Site } from './support/site';

// Tables and boot files that name the first host: in the set-up, later on the running pair, and in the removal.

const limit = { timeoutMs: 300_000 };
const [own, vip] = ['10.88.0.1', '10.88.0.100'];
const bootFiles = ['pxelinux.cfg/0A58000C', 'boot/grub2/grub.cfg-0A58000D'].map((name) => `/tftpboot/${name}`);

let site: Site;
let node: LabNode;
let original: string;
let chain: string;
let printed: string;
let planned: string[];

const xcat = (command: string) => site.xcat(node, 'sh', '-ec', command);
const warningsIn = (text: string) => text.match(/(?<= s warning: ).*/g);
const booted = () => node.run(['cat', ...bootFiles]);
const naming = (address: string) => original.replaceAll(new RegExp(`${own}\\b`, 'g'), address);

test('the plan lists the references to the first host, and changes nothing', async (t) => {
  site = await Site.fresh('references', (line) => t.comment(line), { words: ['--nodes', 'mn1'] });
  node = site.lab.node('mn1');
  await xcat(`mkdir -p /install/netboot/img /tftpboot/boot/grub2
    cd /install/netboot/img; touch kernel initrd-stateless.gz rootimg.cpio.gz /tftpboot/pxelinux.0 /tftpboot/boot/grub2/grub2.x86_64
    mkdef -t osimage img imagetype=linux osname=Linux osvers=rhels8.6 osarch=x86_64 profile=compute provmethod=netboot rootimgdir=$PWD
    chtab key=system passwd.username=root passwd.password=lab
    chdef -t site dhcpsetup=n
    mkdef cn2 groups=all ip=10.88.0.12 mac=52:54:00:00:00:12 arch=x86_64 netboot=pxe addkcmdline=log=10.88.0.11
    mkdef cn3 groups=all ip=10.88.0.13 mac=52:54:00:00:00:13 arch=x86_64 netboot=grub2
    makehosts; nodeset cn2,cn3 osimage=img
    nodech cn1,cn2 nodehm.conserver=mn1
    chtab node=compute statelite.statemnt=mn1.xl.test:/state`);
  original = await booted();
  chain = await xcat('tabdump chain');
  const plan = await node.run([...site.setupCommand, '--dry-run'], limit);
  t.match(plan, 'chtab node=cn2 nodehm.conserver= (old value: mn1)');
  t.match(plan, `chtab node=compute statelite.statemnt=${vip}:/state (old value: mn1.xl.test:/state)`);
  t.match(plan, /boot files, without nodeset: .*\/tftpboot\/pxelinux.cfg\/cn2/);
  planned = JSON.parse(await node.run([...site.setupCommand, '--dry-run', '--json'], limit)).warnings;
  t.notMatch(plan, 'not needed');
  t.equal(await booted(), original);
});

test("the set-up corrects the shared copy, and each node's next boot action stays the same", async (t) => {
  printed = await site.setUp('mn1');
  t.match(printed, 'warning: nodes now mount /state from the virtual address');
  const repeated = warningsIn(printed.slice(printed.indexOf('finished with')));
  // The end of the run names each warning without its remedy.
  t.same(
    repeated,
    planned.map((text, at) => text.slice(0, repeated[at]?.length)),
    'the plan had all warnings',
  );
  await site.waitActive('mn1');
  await site.waitServed();
  t.not(naming(vip), original);
  t.equal(await booted(), naming(vip));
  t.equal(await xcat('tabdump chain'), chain);
  t.notMatch(await xcat('tabdump nodehm; tabdump statelite; cat /etc/conserver.cf'), /"mn1|master mn1/);
  t.same(await findings(), []);
});

test('the printed commands update a running node', async (t) => {
  const files = (server: string, name: string) => ({
    '/etc/resolv.conf': `search xl.test\nnameserver ${server}\nnameserver 10.88.0.11\n`,
    '/etc/rsyslog.d/remote.conf': `*.* @${name}\n`,
    '/etc/chrony/chrony.conf': `server ${server} iburst\nserver mn1-bmc\n`,
    '/opt/xcat/xcatinfo': `XCATSERVER=${server}\n`,
    '/etc/fstab': `${name}:/install /install nfs noauto 0 0\n${own}:/scratch /scratch nfs noauto 0 0\n`,
  });
  // The other host is not set up in this test, and plays the compute node.
  const running = site.lab.node('mn2');
  await running.run(['mkdir', '-p', '/etc/rsyslog.d']);
  for (const [path, text] of Object.entries(files(own, 'mn1.xl.test'))) await running.writeFile(path, text);
  const commands = commandsMatching(printed, /^ +xdsh all /);
  t.equal(commands.length, 3);
  await running.run(['bash', '-ec', ['xdsh() { sh -c "$2"; }', ...commands].join('\n')]);
  for (const [path, text] of Object.entries(files(vip, vip))) t.equal(await running.readFile(path), text, path);
});

test('an address that no host has is reported, unless it may belong to another server', async (t) => {
  await xcat(`mkdef sn1 groups=service ip=10.88.0.31
    mkdef far1 groups=far ip=10.88.0.32 servicenode=sn1 xcatmaster=10.88.0.33 nameservers=10.88.0.34
    mkdef far2 groups=far ip=10.88.0.35 xcatmaster=10.88.0.31 tftpserver=10.77.0.1 nfsserver=10.88.0.36
    mkdef far3 groups=far ip=10.88.0.37 xcatmaster=10.88.0.250`);
  t.same(await findings(), []);
  await xcat(`chdef far2,far3 xcatmaster=10.88.0.77; chdef far1 nameservers=10.88.0.77
    echo 'append xcatd=10.88.0.78:3001' >/tftpboot/pxelinux.cfg/0A59`);
  t.match(await findings(), [
    /^dead-addresses: no host has 10.88.0.77, .* far1: nameservers .* far\[2-3\]: xcatmaster .*10.88.0.78, .*cfg\/0A59$/,
  ]);
  await xcat('rmdef sn1,far1,far2,far3; rm /tftpboot/pxelinux.cfg/0A59');
});

test('a node outside the group all is reported', async (t) => {
  await xcat(`mkdef gpu1 groups=gpu ip=10.88.0.14 mac=52:54:00:00:00:14 arch=x86_64 netboot=pxe conserver=mn1
    makehosts gpu1; nodeset gpu1 osimage=img`);
  t.match(await findings(), [
    /^tables-address: noderes gpu: xcatmaster is empty.*nodehm gpu1: conserver is mn1/,
    /^boot-files: .*pxelinux.cfg\/gpu1$/,
  ]);
});

test('a set-up on the running pair that is killed can be rolled back, or resumed', async (t) => {
  const state = () => xcat('cat /tftpboot/pxelinux.cfg/gpu1; lsdef gpu1 -i conserver,xcatmaster');
  const before = await state();
  // This wrapper precedes xCAT's own command in PATH. The tables have been changed by the time it is called.
  await node.writeFile('/usr/local/sbin/makeconservercf', '#!/bin/sh\nrm "$0"; kill -9 $PPID\n', 0o755);
  await node.run(['cp', '-p', '/usr/local/sbin/makeconservercf', '/root/makeconservercf']);
  t.not((await node.exec(site.setupCommand, limit)).code, 0);
  const corrected = await state();
  t.match(corrected, new RegExp(`XCAT=${vip}:3001[^]*conserver=\\s+xcatmaster=${vip}`));
  await node.run(['xcatha-setup', 'rollback', '--yes'], limit);
  t.equal(await state(), before);

  await node.run(['cp', '-p', '/root/makeconservercf', '/usr/local/sbin']);
  t.not((await node.exec(site.setupCommand, limit)).code, 0);
  t.match(await node.run([...site.setupCommand, '--dry-run'], limit), /^ +makeconservercf$/m);
  await site.setUp('mn1');
  t.equal(await state(), corrected);
  t.same(await findings(), []);
  t.match(await site.setUp('mn1'), /^nothing to do/m);
});

test('edits that are made while a large table is corrected are kept', async (t) => {
  const rows = Array.from({ length: 600 }, (_item, index) => `"b${index}",,,,"log=${own} id=${index}",,,,`);
  const head = (await xcat('tabdump bootparams')).trimEnd();
  await node.writeFile('/root/bootparams.csv', [head, ...rows, `"off",,,,"log=${own}",,,"kept","1"`, ''].join('\n'));
  await xcat('tabrestore /root/bootparams.csv');
  // After each reading of the table a row is added. After the first two, a cell that is to be corrected is edited too.
  const tabdump = `#!/bin/sh
    /opt/xcat/sbin/tabdump "$@" || exit
    test "$1" = bootparams || exit 0
    echo >> /root/readings; count=$(wc -l < /root/readings)
    chtab node=added$count bootparams.comments=new
    test $count -gt 2 || chtab node=b1 "bootparams.addkcmdline=log=${own} edit=$count"`;
  await node.writeFile('/usr/local/sbin/tabdump', tabdump, 0o755);
  await site.setUp('mn1');
  await node.run(['rm', '/usr/local/sbin/tabdump']);
  const table = await xcat('tabdump bootparams');
  t.equal(table.match(/^"added/gm)?.length, (await node.readFile('/root/readings')).length);
  t.match(table, `"b1",,,,"log=${vip} edit=2"`);
  t.equal(table.match(new RegExp(`"log=${vip} id=`, 'g'))?.length, rows.length - 1);
  t.match(table, `"off",,,,"log=${own}",,,"kept","1"`);
});

test('a corrected cell keeps its text outside ASCII, which tabdump prints as question marks', async (t) => {
  const sql = (statement: string) => node.run(['sqlite3', '-cmd', '.timeout 60000', '/etc/xcat/vm.sqlite', statement]);
  await xcat('chtab node=vm1 vm.memory=1024');
  await sql("UPDATE vm SET storage = 'nfs://mn1/install/Küche?a=机房', comments = 'größer'");
  await site.setUp('mn1');
  t.equal(await sql('SELECT storage, comments FROM vm'), `nfs://${vip}/install/Küche?a=机房|größer\n`);
});

test("the removal puts the host's address back", async (t) => {
  await node.run(['crm_resource', '--wait', '--timeout=120s'], limit);
  t.match(await node.run(['xcatha-setup', 'remove', '--yes'], limit), /xdsh all "[^"]*10\\\.88\\\.0\\\.100/);
  t.equal(await booted(), original);
  const left =
    'for table in site networks noderes nodehm statelite; do tabdump $table; done; cat /tftpboot/pxelinux.cfg/*';
  t.notMatch(await xcat(left), vip);
  await site.lab.down();
});

/** What the two checks report, once the group has started. */
async function findings(): Promise<string[]> {
  await node.run(['crm_resource', '--wait', '--timeout=120s'], limit);
  return (await check(node))
    .filter(({ id, state }) => ['tables-address', 'boot-files', 'dead-addresses'].includes(id) && state !== 'ok')
    .map(({ id, evidence }) => `${id}: ${evidence}`);
}
