import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { outputFileSync } from 'fs-extra';
import { type Test, test } from 'tap';
import { type Contents, contentsPath, programPath } from '../../../packaging/npm/contents';
import { Installation } from '../../../packaging/npm/installation';
import { chooseInterpreter } from '../../../packaging/npm/interpreter';
import { sourceTree } from '../support';

const agent = 'lib/ocf/resource.d/xcat/xcat-vip';
const unit = 'lib/systemd/system/xcatha-tidy.service';

/** A package of some version with these files beside the program, and its installation below `top`/root. */
function packageIn(top: string, version: string, files: readonly string[] = [unit]): Installation {
  const source = join(top, version);
  const contents: Contents = { files: [programPath, ...files], links: { [agent]: '../../../xcatha/xcatha' } };
  outputFileSync(join(source, contentsPath), JSON.stringify(contents));
  outputFileSync(join(source, programPath), `#!/usr/bin/node\n// ${version}\n`);
  for (const file of files) outputFileSync(join(source, file), version);
  return new Installation(source, join(top, 'root'));
}

function treeIn(t: Test): { top: string; usr: (path?: string) => string } {
  const top = t.testdir();
  return { top, usr: (path = '') => join(top, 'root/usr', path) };
}

test('an upgrade replaces the program in one step, and deletes what the new version lacks', async (t) => {
  const { top, usr } = treeIn(t);
  const [first, second] = [packageIn(top, 'first', [unit, 'share/xcatha/old']), packageIn(top, 'second')];
  t.equal(first.state(), 'absent');
  await first.install('/opt/node/bin/node');
  t.equal(readFileSync(usr(agent), 'utf8'), '#!/opt/node/bin/node\n// first\n');
  t.equal(statSync(usr(agent)).mode & 0o777, 0o755);
  t.strictSame([first.state(), second.state()], ['current', 'different']);
  const { ino } = statSync(usr(programPath));
  await second.install('/usr/bin/node');
  t.not(statSync(usr(programPath)).ino, ino);
  t.equal(readlinkSync(usr(agent)), '../../../xcatha/xcatha');
  t.equal(readFileSync(usr(unit), 'utf8'), 'second');
  t.notOk(existsSync(usr('share/xcatha')));
});

test('an alert agent stays executable for hacluster', async (t) => {
  const { top, usr } = treeIn(t);
  const alert = 'share/xcatha/mail-alert';
  const installation = packageIn(top, 'first', [unit, alert]);
  chmodSync(join(top, 'first', alert), 0o700);
  await installation.install('/usr/bin/node');
  t.same(
    [alert, unit].map((path) => statSync(usr(path)).mode & 0o777),
    [0o755, 0o644],
  );
});

test("removal is refused on a node that is set up, and leaves a site's own files", async (t) => {
  const { top, usr } = treeIn(t);
  const installation = packageIn(top, 'first');
  await installation.install('/usr/bin/node');
  outputFileSync(usr('lib/ocf/resource.d/xcat/site-agent'), '');
  t.equal(installation.remove(), true);
  t.strictSame(readdirSync(usr('lib/ocf/resource.d/xcat')), ['site-agent']);
  t.strictSame(readdirSync(usr('lib')), ['ocf', 'systemd']);
  t.equal(installation.remove(), false);

  await installation.install('/usr/bin/node');
  outputFileSync(join(top, 'root/var/lib/xcatha/set.json'), '{}');
  t.throws(() => installation.remove(), /run xcatha-setup remove first/);
  t.equal(installation.state(), 'current');
});

test("a Debian package's files are neither replaced nor removed", async (t) => {
  const { top, usr } = treeIn(t);
  const installation = packageIn(top, 'first');
  await installation.install('/usr/bin/node');
  outputFileSync(usr(programPath), 'executable');
  const status = 'Package: xcatha\nStatus: install ok installed\nVersion: 1\nArchitecture: all\n';
  outputFileSync(join(top, 'root/var/lib/dpkg/status'), status);
  outputFileSync(join(top, 'root/var/lib/dpkg/info/xcatha.list'), `/usr/${programPath}\n`);
  t.equal(installation.state(), 'foreign');
  await t.rejects(installation.install('/usr/bin/node'), /belongs to a package installed with dpkg/);
  t.throws(() => installation.remove(), /belongs to a package installed with dpkg/);
  t.equal(readFileSync(usr(programPath), 'utf8'), 'executable');
});

test('an interpreter that Pacemaker could not run is refused', async (t) => {
  const closed = join(t.testdir(), 'home/node');
  outputFileSync(closed, '#!/bin/sh\necho v22.0.0\n', { mode: 0o700 });
  t.throws(() => chooseInterpreter(closed), /cannot be run by other users/);
  t.throws(() => chooseInterpreter('node'), /not an absolute path/);
  t.throws(() => chooseInterpreter('/no/node'), /does not exist/);
  t.throws(() => chooseInterpreter('/bin/true'), /is not Node 26 or later/);
});

test('a global installation from a git URL outlives the clone, the first time and as an upgrade', async (t) => {
  const top = t.testdir();
  const { NODE_OPTIONS: _tap, MAKEFLAGS: _flags, ...inherited } = process.env;
  const env = { ...inherited, npm_config_update_notifier: 'false', npm_config_audit: 'false' };
  const run = (program: string, ...args: string[]) =>
    execFileSync(program, args, { cwd: join(top, 'sources'), env, encoding: 'utf8', stdio: 'pipe' });
  const put = (file: string, text: string) => outputFileSync(join(top, 'sources', file), text);
  const { name, scripts } = JSON.parse(readFileSync(join(sourceTree, 'package.json'), 'utf8'));
  put('package.json', JSON.stringify({ name, version: '1.0.0', scripts, bin: 'built' }));
  put('packaging/npm/prepare.sh', readFileSync(join(sourceTree, 'packaging/npm/prepare.sh'), 'utf8'));
  put('Makefile', 'npm-tree:\n\tcp source built\n');
  run('git', 'init');
  for (const version of ['first', 'second']) {
    put('source', `#!/bin/sh\necho ${version}\n`);
    run('git', 'add', '.');
    run('git', '-c', 'user.name=test', '-c', 'user.email=test@localhost', 'commit', '--message', version);
    run('npm', 'install', '--global', `--prefix=${top}/usr`, `--cache=${top}/cache`, `git+file://${top}/sources`);
    t.equal(run(join(top, 'usr/bin/xcatha')), `${version}\n`);
  }
});
