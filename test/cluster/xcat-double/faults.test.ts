import { test } from 'tap';
import type { Lab, LabNode } from '../../lab';
import { failing, quiet } from './recorded';
import { bringUpRecordedNode, replay, xcat } from './support';

// The stand-in reacts to faults like the real xCAT (recordings 36, 51 to 57, 72 to 75). The node is repaired between the tests.
let lab: Lab;
let node: LabNode;

const tlsFailure = 'Connection failure: SSL connect attempt failed';
const tlsPlace = 'at /opt/xcat/lib/perl/xCAT/Client.pm line 282.';
const cannotOpen = [
  'Unable to open socket connection to xcatd daemon on localhost:3001.',
  'Verify that the xcatd daemon is running and that your SSL setup is correct.',
];

test('a management node boots with the stand-in', async (t) => {
  ({ lab, node } = await bringUpRecordedNode('double-faults', t));
  await node.writeFile('/etc/xcat-double.conf', 'pauses=0\n');
  // Without pauses, the restarts would exceed systemd's start limit.
  const settings = '/etc/systemd/system/xcatd.service.d';
  await node.run(['mkdir', '-p', settings]);
  await node.writeFile(`${settings}/often.conf`, '[Unit]\nStartLimitIntervalSec=0\n');
  await node.run(['systemctl', 'daemon-reload']);
});

test('/etc/xcat vanishes under the running daemon, and returns', async (t) => {
  await node.run(['mv', '/etc/xcat', '/etc/xcat.away']);
  const reset = failing('tabdump site', 104, cannotOpen, [`${tlsFailure} ${tlsPlace}`]);
  await replay(t, node, [reset, { ...reset, argv: ['lsxcatd', '-d'] }, quiet('systemctl is-active xcatd', 'active')]);
  await node.run(['mv', '/etc/xcat.away', '/etc/xcat']);
  await replay(t, node, [quiet('lsxcatd -d', 'dbengine=SQLite')]);
});

test('a running daemon keeps using the data that it was started on', async (t) => {
  const other = { XCATCFG: 'SQLite:/shared/other' };
  await node.run(['cp', '--archive', '/etc/xcat', '/shared/other']);
  t.equal((await xcat(node, ['chtab', 'key=story', 'site.value=other'], other)).code, 0);
  await node.run(['mv', '/etc/xcat', '/etc/xcat.away']);
  await node.run(['ln', '-s', '/shared/other', '/etc/xcat']);
  const row = '"story","other",,';
  t.notMatch((await xcat(node, ['tabdump', 'site'])).stdout, row, 'the running daemon does not see the new data');
  const made = quiet('mkdef -t node cn5 groups=all', '1 object definitions have been created or modified.');
  await replay(t, node, [made, quiet('nodels')]);
  const refusal =
    'Error: [xn1]: One or more errors occured when attempting to create or modify xCAT object definitions.';
  await replay(t, node, [failing('chdef -t site story=mine', 1, [], [refusal])]);
  const open = await node.run(['sh', '-c', 'ls -l /proc/$(pgrep -f "^xcatd: DB Access")/fd']);
  t.match(open, /-> \/etc\/xcat.away\/nodelist.sqlite\n/);
  await node.run(['systemctl', 'restart', 'xcatd']);
  t.match((await xcat(node, ['tabdump', 'site'])).stdout, row, 'a restarted daemon sees it');
  await replay(t, node, [quiet('nodels')]);
  await node.run(['systemctl', 'stop', 'xcatd']);
  await node.run(['rm', '-r', '/etc/xcat', '/shared/other']);
  await node.run(['mv', '/etc/xcat.away', '/etc/xcat']);
  await node.run(['systemctl', 'start', 'xcatd']);
});

test('xcatconfig -c creates a new CA, and replaces /root/.xcat if it is a link but not if it is a mount', async (t) => {
  const authority = () => node.run(['openssl', 'x509', '-noout', '-fingerprint', '-in', '/root/.xcat/ca.pem']);
  const first = await authority();
  await node.run(['mv', '/root/.xcat', '/shared/root.xcat']);
  await node.run(['ln', '-s', '/shared/root.xcat', '/root/.xcat']);
  t.equal((await xcat(node, ['xcatconfig', '-c'])).code, 0);
  t.equal(await node.run(['stat', '-c', '%F', '/root/.xcat']), 'directory\n');
  await replay(t, node, [quiet('lsxcatd -d', 'dbengine=SQLite')]);
  const second = await authority();
  t.not(second, first);
  await node.run(['mount', '--bind', '/shared/root.xcat', '/root/.xcat']);
  t.equal(await authority(), first, "the link's former target keeps the old certificates");
  t.equal((await xcat(node, ['xcatconfig', '-c'])).code, 0);
  t.equal(
    await authority(),
    await node.run(['sh', '-c', 'openssl x509 -noout -fingerprint -in /shared/root.xcat/ca.pem']),
  );
  t.equal((await xcat(node, ['tabdump', 'site'])).code, 0);
  await node.run(['umount', '/root/.xcat']);
  t.equal(await authority(), second);
  await node.run(['rm', '-r', '/root/.xcat']);
  await node.run(['mv', '/shared/root.xcat', '/root/.xcat']);
});

test('the client fails with the CA certificate of another installation', async (t) => {
  await node.run(['mv', '/root/.xcat', '/root/.xcat.away']);
  await node.run(['mkdir', '/root/.xcat']);
  const subject = ['-nodes', '-days', '10', '-subj', '/CN=xCAT CA'];
  const files = ['-keyout', '/root/.xcat/client-cred.pem', '-out', '/root/.xcat/ca.pem'];
  await node.run(['openssl', 'req', '-x509', '-newkey', 'rsa:2048', ...subject, ...files]);
  await node.run(['cp', '/root/.xcat.away/client-cred.pem', '/root/.xcat/client-cred.pem']);
  const reason = 'error:0A000086:SSL routines::certificate verify failed';
  await replay(t, node, [failing('lsxcatd -d', 255, cannotOpen, [`${tlsFailure} ${reason} ${tlsPlace}`])]);
  await node.run(['rm', '-r', '/root/.xcat']);
  await node.run(['mv', '/root/.xcat.away', '/root/.xcat']);
});

test('if /etc/xcat is a dangling link, xcatd exits at once with status 2', async (t) => {
  await node.run(['systemctl', 'stop', 'xcatd']);
  await node.run(['mv', '/etc/xcat', '/etc/xcat.away']);
  await node.run(['ln', '-s', '/shared/etc/xcat', '/etc/xcat']);
  t.equal((await node.exec(['systemctl', 'start', 'xcatd'])).code, 1);
  t.match(await journal(), /Can.t locate xCAT configuration.*status=2\/INVALIDARGUMENT/s);
  t.equal(
    (await node.exec(['systemctl', 'is-active', 'xcatd'])).stdout,
    'activating\n',
    'and is tried again and again',
  );
});

test('if /etc/xcat is empty, xcatd exits with 255 and leaves two tables there', async (t) => {
  await node.run(['systemctl', 'stop', 'xcatd']);
  await node.run(['mkdir', '-p', '/shared/etc/xcat']);
  t.equal((await node.exec(['systemctl', 'start', 'xcatd'])).code, 1);
  t.match(await journal(), /Need xcatdport defined in site table.*status=255\/EXCEPTION/s);
  t.equal(await node.run(['ls', '/shared/etc/xcat']), 'nodelist.sqlite\nsite.sqlite\n');
  await node.run(['systemctl', 'stop', 'xcatd']);
  await node.run(['rm', '/etc/xcat']);
  await node.run(['mv', '/etc/xcat.away', '/etc/xcat']);
});

test('without /etc/xCATMN, xcatd works but does not report a management node', async (t) => {
  await node.run(['mv', '/etc/xCATMN', '/root']);
  await node.run(['systemctl', 'start', 'xcatd']);
  await replay(t, node, [quiet('lsxcatd -t'), quiet('lsxcatd -d', 'dbengine=SQLite')]);
  await node.run(['mv', '/root/xCATMN', '/etc/xCATMN']);
  await node.run(['systemctl', 'stop', 'xcatd']);
});

test('the start fails if port 3001 is in use', async (t) => {
  const program = "import socket, time; s = socket.create_server(('0.0.0.0', 3001)); time.sleep(60)";
  const other = node.exec(['timeout', '20', 'python3', '-c', program]);
  await node.run(['bash', '-c', 'until : < /dev/tcp/127.0.0.1/3001; do sleep .1; done']);
  t.equal((await node.exec(['systemctl', 'start', 'xcatd'])).code, 1);
  t.match(await journal(), 'Unable to perform socket takeover');
  await node.run(['systemctl', 'stop', 'xcatd']);
  await node.run(['pkill', '-f', 'create_server']);
  await other;
  await node.run(['systemctl', 'start', 'xcatd']);
});

test('if site.master is unreachable, makedns hangs and makeconservercf fails', async (t) => {
  await xcat(node, ['chdef', '-t', 'site', `master=${lab.vip}`, `nameservers=${lab.vip}`]);
  const dns = await xcat(node, ['timeout', '6', 'makedns', '-n']);
  t.equal(dns.code, 124, 'makedns hangs');
  t.match(dns.stdout, /Updating DNS records, this may take several minutes for a large cluster.\n$/);
  t.equal((await xcat(node, ['makedhcp', '-n'])).code, 0);
  t.match(await node.readFile('/etc/dhcp/dhcpd.conf'), /next-server {2}10\.88\.0\.1;/);
  const consoles = await xcat(node, ['makeconservercf']);
  t.equal(consoles.code, 1);
  t.match(consoles.stderr, `Error: [xn1]: Unable to dispatch hierarchical sub-command to ${lab.vip}:3001.  Error: `);
  t.match(consoles.stderr, 'connect: No route to host at');
  t.equal((await node.exec(['pgrep', '-f', '^xcatd SSL: makedns'])).code, 1, 'the command ends with its client');
});

test('once the node has the address in site.master, makedns and makeconservercf work', async (t) => {
  await node.run(['ip', 'address', 'add', `${lab.vip}/24`, 'dev', 'eth0', 'label', 'eth0:0']);
  t.match(await xcat(node, ['makedns', '-n']), { code: 0, stdout: /DNS setup is completed\n$/ });
  t.equal(await node.run(['dig', '+short', `@${lab.vip}`, 'xcatmn.xl.test']), `${lab.vip}\n`);
  await xcat(node, ['makedhcp', '-n']);
  const dhcp = await node.readFile('/etc/dhcp/dhcpd.conf');
  t.match(dhcp, `domain-name-servers  ${lab.vip};`);
  t.match(dhcp, 'next-server  10.88.0.1;', 'site.master does not count');
  t.equal((await xcat(node, ['makeconservercf'])).code, 0);
});

test('makedns and makedhcp silently skip a node that is not in /etc/hosts', async (t) => {
  await xcat(node, ['mkdef', '-t', 'node', 'cn9', 'groups=all', 'ip=10.88.0.19', 'mac=52:54:00:00:00:19']);
  await replay(t, node, [quiet('makedhcp -a'), quiet('makedhcp -q cn9')]);
  t.equal((await xcat(node, ['makedns', '-n'])).code, 0);
  t.equal(await node.run(['dig', '+short', `@${lab.vip}`, 'cn9.xl.test']), '');
  await replay(t, node, [quiet('makehosts'), quiet('makedhcp -a')]);
  t.match(await xcat(node, ['makedhcp', '-q', 'cn9']), { stdout: /ip-address = 10\.88\.0\.19/ });
});

test('if named cannot start, makedns exits with 1 and gives no reason', async (t) => {
  await node.run(['systemctl', 'stop', 'named']);
  await node.run(['systemctl', 'mask', '--runtime', 'named']);
  t.match(await xcat(node, ['makedns', '-n']), { code: 1, stdout: /Restarting bind9\n$/, stderr: '' });
  await node.run(['systemctl', 'unmask', '--runtime', 'named']);
  t.equal((await xcat(node, ['makedns', 'cn9'])).code, 0, 'a plain makedns starts it');
  t.equal((await node.exec(['systemctl', 'is-active', 'named'])).stdout, 'active\n');
});

test('the lab is taken down', () => lab.down());

async function journal(): Promise<string> {
  return node.run(['journalctl', '-u', 'xcatd', '--no-pager', '-n', '60']);
}
