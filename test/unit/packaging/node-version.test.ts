import { spawnSync } from 'node:child_process';
import { chmodSync, copyFileSync, cpSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { filesBelow } from '../../../packaging/packages/common';
import { sourceTree } from '../support';

/** Runs make in a new source tree. Its `node` runs the shell command given, and its `npm` only says that it was reached. */
function make(t: Test, node: string, target: string) {
  const bin = { node: `#!/bin/sh\n${node}\n`, npm: '#!/bin/sh\necho npm was run; exit 1\n' };
  const top = t.testdir({ bin, 'package-lock.json': '', docs: { 'exit-reasons.md': '' } });
  for (const name of Object.keys(bin)) chmodSync(join(top, 'bin', name), 0o755);
  for (const name of ['Makefile', 'package.json', 'tsconfig.json', 'tsconfig.build.json'])
    copyFileSync(join(sourceTree, name), join(top, name));
  cpSync(join(sourceTree, 'packaging/packages'), join(top, 'packaging/packages'), { recursive: true });
  const before = readdirSync(top);
  const env = { PATH: `${top}/bin:/usr/bin:/bin`, DESTDIR: join(top, 'root') };
  const { status, stdout, stderr } = spawnSync('make', [target], { cwd: top, env, encoding: 'utf8' });
  return { status, output: stdout + stderr, made: readdirSync(top).filter((name) => !before.includes(name)) };
}

for (const target of ['build', 'install', 'deb', 'rpm', 'npm-tree']) {
  test(`make ${target} refuses an old Node first, and says how to get a newer one`, async (t) => {
    const { status, output, made } = make(t, 'echo v16.20.2', target);
    t.same([status, made], [2, []]);
    t.match(output, /needs Node 20\.19 or later with npm, and this machine has v16\.20\.2.*dnf module.*snap.*zypper/s);
    t.notMatch(output, 'npm was run');
  });
}

const outcomes = {
  'exit 127': 'this machine has none',
  'echo v8.17.0': 'this machine has v8.17.0',
  'echo v20.9.0': 'this machine has v20.9.0',
  'echo v20.19.0': 'npm was run',
  'echo v100.0.0': 'npm was run',
};
for (const [node, outcome] of Object.entries(outcomes))
  test(`if the node command runs "${node}", make prints "${outcome}"`, async (t) =>
    t.match(make(t, node, 'build').output, outcome));

test('packaging fails if the tree has no files', async (t) => {
  t.throws(() => filesBelow(t.testdir({ usr: {} })), /finds no files below/);
});
