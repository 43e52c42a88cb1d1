import { test } from 'tap';
import { installCommand, installProblem, installXcat } from '../../../lib/xcat/installation';
import { parseXcatVersion } from '../../../lib/xcat/layout';

test('the install command is split into arguments, and shell syntax is refused', async (t) => {
  t.same(installCommand(' go-xcat  --yes install '), ['go-xcat', '--yes', 'install']);
  t.equal(installProblem('/root/install-xcat --quiet'), undefined);
  t.equal(installProblem('auto'), undefined);
  for (const text of ['curl x | sh', 'go-xcat; reboot', 'sh -c "x"', '$HOME/x', '`x`', 'a && b']) {
    t.match(installProblem(text), /run without a shell/, text);
  }
  t.match(installProblem('-y'), /must be a command/);
});

test("the install command's output is shown as progress, and its failure is reported", async (t) => {
  const lines: string[] = [];
  const never = new AbortController().signal;
  const tell = (line: string) => lines.push(line);
  await installXcat(['env'], { https_proxy: 'http://proxy:3128', SECRET: 'x' }, tell, never);
  t.ok(lines.length > 0);
  await t.rejects(installXcat(['ls', '/nowhere'], {}, tell, never), /nowhere/);
  await t.rejects(installXcat(['no-such-program'], {}, tell, never), /no-such-program is not installed/);
  const stopped = new AbortController();
  setTimeout(() => stopped.abort(), 100);
  await t.rejects(installXcat(['sleep', '60'], {}, tell, stopped.signal), /was killed/);
});

test('the install command inherits only the proxy variables', async (t) => {
  const seen: string[] = [];
  const env = { https_proxy: 'http://proxy:3128', NO_PROXY: 'local', SECRET: 'x', PATH: '/mine' };
  await installXcat(['printenv', 'https_proxy'], env, (line) => seen.push(line), new AbortController().signal);
  await installXcat(['printenv', 'DEBIAN_FRONTEND'], env, (line) => seen.push(line), new AbortController().signal);
  t.same(seen, ['http://proxy:3128', 'noninteractive']);
  await t.rejects(installXcat(['printenv', 'SECRET'], env, () => {}, new AbortController().signal));
});

test("xCAT's version is read from a file, so it does not depend on the database", async (t) => {
  const built = `        $version = ''    . '2.19.0' ;\n        $version = 'Version '    . '2.19.0' . ' (git commit 7733d16)' ;\n`;
  t.equal(parseXcatVersion(built), '2.19.0');
  t.equal(
    parseXcatVersion("$version = 'Version ' #XCATVERSIONSUBHERE ;"),
    undefined,
    'unbuilt sources have no version',
  );
});
