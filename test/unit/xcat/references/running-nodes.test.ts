import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'tap';
import { readdressCommands } from '../../../../lib/xcat/references/running-nodes';

test("the command that edits the nodes' fstab covers only sources that a node can mount", async (t) => {
  const top = t.testdir({ images: {}, 'zones.conf': '' });
  const own = ['/etc/xcat', '/root/.xcat', '/etc/dhcp/site.conf', `${top}/zones.conf`];
  const shared = ['/install', ...own, '/tftpboot', `${top}/images`];
  const [, fstab = ''] = readdressCommands(new Map([['10.0.0.1', '10.0.0.100']]), ['cn1'], shared);
  t.strictSame(/:\((.*?)\)/.exec(fstab.replaceAll('\\.', '.'))?.[1]?.split('|'), [
    '/install',
    '/tftpboot',
    `${top}/images`,
  ]);
});

test("the commands fit into a plan's lines, and a node receives each as one line", async (t) => {
  const commands = readdressCommands(new Map([['10.0.0.1', '10.0.0.100']]), ['cn1'], ['/install']);
  t.notMatch(commands.join('\n'), /^.{91}/m);
  const script = [`xdsh() { printf '%s\\n' "$2"; }`, ...commands].join('\n');
  const received = execFileSync('bash', ['-c', script], { encoding: 'utf8' }).trimEnd().split('\n');
  t.equal(received.length, 3);
  const top = t.testdir({ etc: { 'ntp.conf': 'server 10.0.0.1\n', fstab: '10.0.0.1:/install /install nfs\n' } });
  for (const edit of received.slice(0, 2)) execFileSync('sh', ['-c', edit.replaceAll(' /', ' ./')], { cwd: top });
  t.equal(readFileSync(`${top}/etc/ntp.conf`, 'utf8'), 'server 10.0.0.100\n');
  t.equal(readFileSync(`${top}/etc/fstab`, 'utf8'), '10.0.0.100:/install /install nfs\n');
});
