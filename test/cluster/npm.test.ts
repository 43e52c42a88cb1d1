import { copyFileSync, cpSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { teardown, test } from 'tap';
import { release } from '../../lib/release';
import type { LabNode } from '../lab';
import { projectRoot } from '../lab/paths';
import { build, run } from '../packaging/made';
import { problemsOf } from './support/check-results';
import { backupDropIn, Site } from './support/site';

// A pair that is installed with npm: mn1 from the tarball of `npm pack`, mn2 from a git URL, which gives the committed sources.

const limit = { timeoutMs: 300_000 };
const scratch = mkdtempSync(join(tmpdir(), 'xcatha-npm-'));
const program = '/usr/lib/xcatha/xcatha';
const npmGlobal = ['npm', '--global', '--prefix=/usr/local', '--offline'];
const installTarball = [...npmGlobal, 'install', '/shared/xcatha.tgz'];

let site: Site;
let mn1: LabNode;
let mn2: LabNode;

teardown(async () => {
  rmSync(scratch, { recursive: true });
  await site?.lab.down();
});

test('npm installs commands that work, from a tarball and from a git URL', async (t) => {
  const [{ filename }] = JSON.parse(await build('npm', ['pack', '--json', `--pack-destination=${scratch}`]));
  // On this machine: the build needs the registry, and the nodes cannot reach it.
  await run('npm', ['install', '--global', `--prefix=${scratch}/git`, `git+file://${projectRoot()}`], scratch);

  site = await Site.fresh('npm', (line) => t.comment(line), { withoutXcatha: true });
  [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  for (const node of [mn1, mn2]) await installNpm(node);
  copyFileSync(join(scratch, filename), join(site.lab.sharedDirectory, 'xcatha.tgz'));
  await mn1.run(installTarball, limit);
  cpSync(join(scratch, 'git'), join(mn2.root, 'usr/local'), { recursive: true, verbatimSymlinks: true });

  for (const node of [mn1, mn2]) {
    for (const command of ['xcatha-setup', 'xcatha-failover', 'xcatha-install']) {
      t.equal(await node.run([command, '--version']), `${command} ${release}\n`);
    }
    const generate = ['xcatha-setup', 'generate', '-v', site.lab.vip, '-p', site.directory, '-i', 'eth0'];
    t.match(await node.run([...generate, '--format', 'crm']), 'ocf:xcat:xcat-vip');
    t.match(await node.exec(site.setupCommand), { code: 2, stderr: /run xcatha-install first/ });
  }
});

test('xcatha-install puts the agents and units in place, and the pair is set up', async (t) => {
  for (const node of [mn1, mn2]) t.match(await node.run(['xcatha-install']), 'run with /usr/bin/node');
  for (const node of [mn1, mn2]) await site.setUp(node.name);
  await site.waitActive(undefined, limit.timeoutMs);
  await site.waitServed(limit.timeoutMs);
  for (const node of [mn1, mn2]) {
    t.strictSame(await problemsOf(node), []);
    t.equal((await node.exec(['systemctl', 'is-active', 'xcatha-retry.timer'])).code, 0);
  }
});

test('the management node moves to mn2, and fails over to mn1 after a power cut', async (t) => {
  await mn2.run(['xcatha-failover', '--activate'], limit);
  await site.xcat(mn2, 'chtab', 'key=written', 'site.value=on-mn2');
  // The agents do not depend on npm's files.
  await mn1.run([...npmGlobal, 'uninstall', 'xcatha'], limit);
  await mn2.powerCut();
  await site.waitActive('mn1', limit.timeoutMs);
  await site.waitServed(limit.timeoutMs);
  t.match(await site.xcat(mn1, 'tabdump', 'site'), 'on-mn2');
  await mn2.boot();
  await site.lab.cluster.waitQuorate(limit);
});

test('the commands run the version that the agents have, until xcatha-install replaces it', async (t) => {
  await mn1.run(installTarball, limit);
  await mn1.writeFile('/root/other', `${await mn1.readFile(program)}\nconsole.error('another version');\n`, 0o755);
  await mn1.run(['mv', '/root/other', program]);
  t.match((await mn1.exec(['xcatha-setup', '--version'])).stderr, /run xcatha-install[\s\S]*another version/);
  await mn1.run(['xcatha-install']);
  t.match(await mn1.exec(['xcatha-setup', '--version']), { code: 0, stderr: /^$/ });
  t.equal((await site.waitActive()).name, 'mn1');
});

test('xcatha-install --remove is refused until the set-up is removed, and then leaves no files', async (t) => {
  t.match(await mn1.exec(['xcatha-install', '--remove']), { code: 2, stderr: /run xcatha-setup remove first/ });
  for (const node of [mn1, mn2]) await node.run(['xcatha-setup', 'remove', '--yes'], limit);
  for (const node of [mn1, mn2]) {
    await node.run(['xcatha-install', '--remove']);
    await node.run([...npmGlobal, 'uninstall', 'xcatha'], limit);
    // This one is the lab's own.
    await node.run(['rm', backupDropIn]);
    await node.run(['rmdir', dirname(backupDropIn)]);
    const ours = [
      '-iname',
      '*xcatha*',
      '-o',
      '-name',
      'ocf_xcat*',
      '-o',
      '-name',
      'xcat-mn',
      '-o',
      '-path',
      '*.d/xcat',
    ];
    t.equal(await node.run(['find', '/usr', '-xdev', ...ours]), '');
  }
});

/** Gives a node this machine's npm; the lab has given it Node. */
async function installNpm(node: LabNode): Promise<void> {
  const npm = join(realpathSync((await run('which', ['npm'])).trim()), '../..');
  cpSync(npm, join(node.root, 'usr/local/lib/node_modules/npm'), { recursive: true, dereference: true });
  await node.run(['ln', '-s', '../lib/node_modules/npm/bin/npm-cli.js', '/usr/local/bin/npm']);
}
