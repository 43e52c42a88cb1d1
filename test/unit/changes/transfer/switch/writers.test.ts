import { test } from 'tap';
import {
  listWriters,
  requireNoWriters,
  unmanagedWriters,
  writerProblems,
} from '../../../../../lib/changes/transfer/switch/writers';
import { startWriter, switchedPath, withoutWaiting } from './support';

for (const [title, script, place] of [
  ['a download', 'exec 3>install/iso', '/iso'],
  ['a shell whose working directory is in the path', 'cd install', ''],
] as const) {
  test(`${title} makes the plan refuse the switch, and the run wait`, async (t) => {
    const { top, path, io } = switchedPath(t);
    withoutWaiting(t);
    const { pid, finish } = await startWriter(t, top, script);
    const named = `sh (${pid}) uses ${path}${place}`;
    const find = () => listWriters([path]);
    t.match(await writerProblems(() => unmanagedWriters([path], { units: [], database: 'sqlite' })), [named]);
    await t.rejects(requireNoWriters(find, 0, io), { message: named });
    const progress = t.captureFn(finish);
    await requireNoWriters(find, 120_000, { progress });
    t.match(progress.args(), [[named]]);
  });
}

test('a reader does not hinder a switch', async (t) => {
  const { top, path } = switchedPath(t);
  await startWriter(t, top, ': >install/iso; exec 3<install/iso');
  t.strictSame(listWriters([path]), []);
});

test("the command's own shell and pipeline do not hinder a switch, but that shell's background job does", async (t) => {
  const { path, shell } = switchedPath(t);
  const module = require.resolve('../../../../../lib/changes/transfer/switch/writers');
  const script = `require("${module}").listWriters([process.cwd()]).map((one) => one.program).join()`;
  t.equal(shell(`sleep 600 & '${process.execPath}' -p '${script}' | cat | cat; kill $!`, path), 'sleep\n');
});
