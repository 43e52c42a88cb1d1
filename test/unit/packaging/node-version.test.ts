import { spawnSync } from 'node:child_process';
import { chmodSync, copyFileSync, cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { engines } from '../../../package.json';
import { dependencies, filesBelow } from '../../../packaging/packages/common';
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
    t.match(output, /needs Node 26 or later with npm, and this machine has v16\.20\.2.*nodejs\.org.*--channel=26/s);
    t.notMatch(output, 'npm was run');
  });
}

const outcomes = {
  'exit 127': 'this machine has none',
  'echo v8.17.0': 'this machine has v8.17.0',
  'echo v25.9.0': 'this machine has v25.9.0',
  'echo v26.0.0': 'npm was run',
  'echo v100.0.0': 'npm was run',
};
for (const [node, outcome] of Object.entries(outcomes))
  test(`if the node command runs "${node}", make prints "${outcome}"`, async (t) =>
    t.match(make(t, node, 'build').output, outcome));

const minimum = engines.node.replace('>=', '');
const interpreters = { 'v8.17.0': false, 'v20.19.0': false, 'v25.9.0': false, 'v26.0.0': true, 'v100.0.0': true };

test('an installation with RUNTIME=node requires the same version of its interpreter', async (t) => {
  const top = t.testdir({ node: '', xcatha: '' });
  const [node, program] = [join(top, 'node'), join(top, 'xcatha')];
  writeFileSync(program, `#!${node}\n`);
  for (const path of [node, program]) chmodSync(path, 0o755);
  for (const [version, isAccepted] of Object.entries(interpreters)) {
    writeFileSync(node, `#!/bin/sh\necho ${version}\n`);
    const words = ['runnable', '--assume-old=build', 'RUNTIME=node', `PROGRAM=${program}`];
    const { status, stderr } = spawnSync('make', words, {
      cwd: sourceTree,
      env: { PATH: '/usr/bin:/bin' },
      encoding: 'utf8',
    });
    t.same(
      [status === 0, stderr.includes(`${node} is not Node ${minimum} or later`)],
      [isAccepted, !isAccepted],
      version,
    );
  }
});

test('xcatha-install requires the same version', async (t) => {
  for (const [version, isAccepted] of Object.entries(interpreters)) {
    const { chooseInterpreter } = t.mockRequire('../../../packaging/npm/interpreter', {
      'node:child_process': { spawnSync: () => ({ stdout: `${version}\n` }) },
    });
    if (isAccepted) t.equal(chooseInterpreter('/bin/true'), '/bin/true', version);
    else t.throws(() => chooseInterpreter('/bin/true'), new RegExp(`is not Node ${minimum} or later`), version);
  }
});

test('the packages require that version, and the pages and scripts name no other', async (t) => {
  t.ok(dependencies('node', 'deb').includes(`nodejs (>= ${minimum})`));
  t.match(dependencies('node', 'rpm').join(), `nodejs(engine) >= ${minimum} or nodejs${minimum})`);
  const texts = ['docs', 'packaging']
    .flatMap((top) => filesBelow(join(sourceTree, top)).map((name) => join(top, name)))
    .concat('README.md', 'CONTRIBUTING.md', 'Makefile')
    .map((name) => readFileSync(join(sourceTree, name), 'utf8'));
  const named = [...texts.join().matchAll(/Node\s+(?:>= ([\d.]*\d)|([\d.]+)\s+or\s+later)/g)];
  t.strictSame([...new Set(named.map(([, one, other]) => one ?? other))], [minimum]);
});

test('packaging fails if the tree has no files', async (t) => {
  t.throws(() => filesBelow(t.testdir({ usr: {} })), /finds no files below/);
});
