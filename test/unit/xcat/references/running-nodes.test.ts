import { execFileSync, spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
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

const commands = readdressCommands(new Map([['10.0.0.1', '10.0.0.100']]), ['cn1'], ['/install']);
const before = { 'ntp.conf': 'server 10.0.0.1\n', fstab: '10.0.0.1:/install /install nfs\n' };

/** The lines that a node receives when the commands are pasted. */
function receivedLines(): string[] {
  const script = [`xdsh() { printf '%s\\n' "$2"; }`, ...commands].join('\n');
  return execFileSync('bash', ['-c', script], { encoding: 'utf8' }).trimEnd().split('\n');
}

/** Runs the two edits on a node whose root directory is `top`, and returns their exit codes. */
function editNode(top: string) {
  const edits = receivedLines().slice(0, 2);
  return edits.map((edit) => spawnSync('sh', ['-c', edit.replaceAll(' /', ' ./')], { cwd: top }).status);
}

function filesIn(directory: string): [string, string][] {
  return readdirSync(directory).map((name) => [name, readFileSync(`${directory}/${name}`, 'utf8')]);
}

test("the commands fit into a plan's lines, and a node receives each as one line", async (t) => {
  t.notMatch(commands.join('\n'), /^.{91}/m);
  t.equal(receivedLines().length, 3);
  const top = t.testdir({ etc: before, root: {} });
  t.strictSame(editNode(top), [0, 0]);
  t.strictSame(Object.fromEntries(filesIn(`${top}/etc`)), {
    'ntp.conf': 'server 10.0.0.100\n',
    fstab: '10.0.0.100:/install /install nfs\n',
  });
});

test('a node keeps the former contents, even of a linked file and after a second run', async (t) => {
  const etc = { ...before, 'ntp.conf': t.fixture('symlink', '../linked') };
  const top = t.testdir({ etc, linked: before['ntp.conf'], root: {} });
  editNode(top);
  const backups = readdirSync(`${top}/root`);
  editNode(top);
  t.strictSame(Object.fromEntries(backups.flatMap((name) => filesIn(`${top}/root/${name}/etc`))), before);
});

test('a node that cannot make the backup is not changed', async (t) => {
  const top = t.testdir({ etc: before });
  t.strictSame(editNode(top), [1, 1]);
  t.strictSame(Object.fromEntries(filesIn(`${top}/etc`)), before);
});

test('a file that cannot be edited fails the command, and the others are edited all the same', async (t) => {
  const top = t.testdir({ etc: { ...before, 'chrony.conf': t.fixture('symlink', '/proc/version') }, root: {} });
  t.strictSame(editNode(top), [1, 0]);
  t.equal(readFileSync(`${top}/etc/ntp.conf`, 'utf8'), 'server 10.0.0.100\n');
});
