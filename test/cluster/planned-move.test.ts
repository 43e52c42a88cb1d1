import { test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { Site } from './support/site';
import { openShell } from './support/terminal-shell';

// What holds up a change of a running pair: a missing confirmation, running requests and copies, and local files that differ.

const limit = { timeoutMs: 600_000 };
let site: Site;
let mn1: LabNode;
let mn2: LabNode;

const shell = (node: LabNode, line: string) =>
  node.exec(['bash', '-c', `exec 2>&1; . /etc/profile.d/xcat.sh; ${line}`], limit);
const runs = (node: LabNode, title: string) =>
  waitUntil(async () => (await node.exec(['pgrep', '-f', `^xcatd SSL: ${title}`])).code === 0, 120_000, title);

test('a pair is set up', async (t) => {
  site = await Site.fresh('planned-move', (line) => t.comment(line));
  for (const { name } of site.lab.nodes) await site.setUp(name);
  mn1 = await site.waitActive('mn1');
  mn2 = site.other(mn1);
});

test('remove needs a yes, whatever is redirected', async (t) => {
  t.match(await shell(mn1, 'yes | xcatha-setup remove'), { code: 2, stdout: /no terminal.*--yes/s });
  const asked = await mn1.exec(['script', '-qec', 'xcatha-setup remove | head -20', '/dev/null'], { input: 'n\n' });
  t.match(asked.stdout, /\[to do\].*\[y\/N\].*not confirmed/s);
  t.match(await shell(mn2, 'xcatha-setup'), { code: 0, stdout: /nothing to do/ });
});

test('a query does not hold a move up, and a change does', async (t) => {
  const query = shell(mn1, 'rpower cn1 stat');
  await runs(mn1, 'rpower');
  t.notMatch((await shell(mn1, 'xcatha-failover -d --dry-run')).stdout, 'rpower');
  await query;
  const change = shell(mn1, 'rpower cn1 off');
  await runs(mn1, 'rpower');
  await mn1.run(['pkill', '-STOP', '-f', '^xcatd SSL: rpower']);
  let output = '';
  const moved = mn1.exec(['xcatha-failover', '-d'], { ...limit, onOutput: (piece) => (output += piece) });
  await waitUntil(async () => /waiting up to 600 s: .*rpower to cn1/.test(output), 120_000, 'the move waits');
  await mn1.run(['pkill', '-CONT', '-f', '^xcatd SSL: rpower']);
  t.match((await change).stdout, /cn1: .*timeout/, 'the request ran to its end');
  t.match(await moved, { code: 0 });
  await site.waitActive('mn2');
});

/** Starts a command, and returns once it says that it waits. `ended` is its result. */
async function startWaiting(node: LabNode, line: string, text: RegExp) {
  let output = '';
  const onOutput = (piece: string) => (output += piece);
  const ended = node.exec(['bash', '-c', `exec 2>&1; exec ${line}`], { ...limit, onOutput });
  await Promise.race([ended, waitUntil(async () => text.test(output), limit.timeoutMs, `${line} waits`)]);
  return { output, ended };
}

test('a copy into /install holds a move up, and an editor, a log and an open file do not', async (t) => {
  await shell(mn2, 'head -c 10M /dev/urandom >/srv/media');
  await openShell(mn2, 'editor', '/install', 'vi notes');
  await openShell(mn2, 'open-file', '/install', 'exec 3>open');
  await openShell(mn2, 'log', '/install', 'while sleep 0.1; do head -c 20K /dev/zero; done >>log');
  // The copy lasts until the move waits for it, however long the move takes to plan.
  const trickle = 'until [ -e /run/copy-the-rest ]; do head -c 64K /dev/zero; sleep 0.5; done';
  await openShell(mn2, 'copy', '/', `{ ${trickle}; cat /srv/media; } | dd of=/install/media status=none`);
  const waitsForCopy = /is running 1 command: dd writing \S*\/install\/media/;
  const isSeen = async () => waitsForCopy.test((await shell(mn2, 'xcatha-failover -d --dry-run')).stdout);
  await waitUntil(isSeen, 120_000, 'the active node names the copy');
  const move = await startWaiting(mn1, 'xcatha-failover -a', waitsForCopy);
  await mn2.writeFile('/run/copy-the-rest', '');
  t.match(await move.ended, { code: 0, stdout: waitsForCopy });
  const digest = async (node: LabNode, file: string) => (await shell(node, `tail -c 10M ${file} | sha256sum`)).stdout;
  t.equal(await digest(mn1, '/install/media'), await digest(mn2, '/srv/media'));
  await mn2.exec(['systemctl', 'kill', '--signal=KILL', 'editor', 'open-file', 'log', 'copy']);
  await site.move('mn2');
});

test('a move waits for dpkg in an image, while the script of a package is silent', async (t) => {
  await mn2.writeFile('/srv/deb/DEBIAN/control', 'Package: slow\nVersion: 1\nArchitecture: all\n');
  await mn2.writeFile('/srv/deb/DEBIAN/postinst', '#!/bin/sh\nuntil [ -e /run/go-on ]; do sleep 1; done\n', 0o755);
  await shell(mn2, 'dpkg-deb -b /srv/deb; mkdir -p /install/root/var/lib/dpkg');
  await openShell(mn2, 'dpkg', '/', 'dpkg --root /install/root --force-script-chrootless -i /srv/deb.deb');
  const isSeen = async () => /dpkg writing/.test((await shell(mn1, 'xcatha-failover -a --dry-run')).stdout);
  await waitUntil(isSeen, 120_000, 'the active node names dpkg');
  t.match(await shell(mn2, 'xcatha-failover -d --wait-for-requests 15s'), { code: 2, stdout: /still.*dpkg writing/ });
  await mn2.writeFile('/run/go-on', '');
  t.match(await shell(mn2, 'xcatha-failover -d'), { code: 0 });
  t.match((await shell(mn1, 'dpkg --root /install/root -l slow')).stdout, /^ii +slow/m);
  await mn2.exec(['systemctl', 'kill', '--signal=KILL', 'dpkg']);
});

test('a move gets through loops of chdef, and loses none that has succeeded', async (t) => {
  const names = ['loop1', 'loop2', 'loop3'];
  const loop = (name: string) =>
    `n=0; while chdef -t node ${name} groups=all usercomment=$((n + 1)) >/dev/null; do n=$((n + 1)); done; echo "last $n"`;
  const loops = Promise.all(names.map((name) => shell(mn1, loop(name))));
  await runs(mn1, 'chdef');
  t.match(await shell(mn2, 'xcatha-failover -a --wait-for-requests 120s'), { code: 0 });
  for (const [index, { stdout }] of (await loops).entries()) {
    const last = /last (\d+)/.exec(stdout)?.[1];
    t.match((await shell(mn2, `lsdef ${names[index]} -i usercomment`)).stdout, `usercomment=${last}\n`, stdout);
  }
});

if (process.env.LAB_XCAT) {
  test('a move waits for packimage', async (t) => {
    const image = '/install/netboot/image';
    const attributes = `imagetype=linux provmethod=netboot osvers=rhels9 osarch=x86_64 profile=compute rootimgdir=${image}`;
    const prepare = `mkdir -p ${image}/rootimg/etc; touch ${image}/rootimg/etc/{passwd,shadow}; truncate -s 2G ${image}/rootimg/big`;
    t.match(await shell(mn2, `${prepare}; mkdef -t osimage big ${attributes}`), { code: 0 });
    const packed = shell(mn2, 'packimage big -m tar -c gzip');
    await runs(mn2, 'packimage');
    t.match(await shell(mn1, 'xcatha-failover -a'), { code: 0, stdout: /waiting.*packimage/s });
    t.match(await packed, { code: 0 });
    t.match(await shell(mn1, `gzip -t ${image}/rootimg.tar.gz && rm -r ${image}`), { code: 0 });
    await site.move('mn2');
  });
}

test('a move is refused while a template has been edited on both hosts', async (t) => {
  for (const node of [mn1, mn2]) await shell(node, `echo ${node.name} >/srv/own.tmpl`);
  const define = 'mkdef -t osimage own imagetype=linux provmethod=install template=/srv/own.tmpl';
  const refusal = { code: 2, stdout: /nothing was moved.*\/srv\/own.tmpl\s+differs.*templates-differ/s };
  await shell(mn2, `${define}; xcatha-setup check`);
  t.match(await shell(mn2, 'xcatha-failover -d'), refusal);
  t.match(await shell(mn1, 'xcatha-failover -a'), refusal);
  t.match(await shell(mn2, 'xcatha-failover -d --force --dry-run'), { code: 0 });
  t.match(await shell(mn2, 'echo mn1 >/srv/own.tmpl; xcatha-failover -d --dry-run'), { code: 0 });
});

test('a removal waits for a running request', async (t) => {
  const change = shell(mn2, 'rpower cn1 off');
  await runs(mn2, 'rpower');
  await mn2.run(['pkill', '-STOP', '-f', '^xcatd SSL: rpower']);
  const waits = /waiting\s+up\s+to\s+600\s+s:.*rpower\s+to\s+cn1/s;
  const { output, ended } = await startWaiting(mn2, 'xcatha-setup remove --yes', waits);
  t.match(output, waits);
  await mn2.run(['pkill', '-CONT', '-f', '^xcatd SSL: rpower']);
  t.match((await change).stdout, /cn1: .*timeout/, 'the request ran to its end');
  t.match(await ended, { code: 0 });
});
