import { execFileSync } from 'node:child_process';
import { chmodSync, closeSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { anyList, anyText } from '../../../lib/host/files/json';
import { openScratchFile, readOpenFile } from '../../../lib/host/files/scratch-file';
import { readSecretLine, withSecretFile } from '../../../lib/host/files/secret-file';
import { editLatin1 } from '../../../lib/host/names/text-block';
import { dropState, hasStateWithPrefix, PerResourceState, storeState } from '../../../lib/host/run-state';

/** A pid above the kernel's maximum, which no process can have. */
const unusedPid = 5_000_000;

function fixture(t: Test): string {
  process.env.HA_RSCTMP = t.testdir();
  storeState('value', 1);
  return join(process.env.HA_RSCTMP, 'xcatha');
}

test('forget() removes the temporary files of killed actions, and keeps those of running ones', async (t) => {
  const directory = fixture(t);
  const left = [`.secret.04f03d3c-30c5-498e-9716-dcaf8d99d6b5.${unusedPid}`, `.value.${unusedPid}`];
  const own = `.secret.04f03d3c-30c5-498e-9716-dcaf8d99d6b5.${process.pid}`;
  for (const name of [...left, own]) writeFileSync(join(directory, name), 'secret');
  dropState('value');
  t.strictSame(readdirSync(directory), [own], 'the file of a running process is kept');
});

test('each resource of an agent has its own run state', async (t) => {
  const directory = fixture(t);
  storeState('vip', { text: 'of the version before' });
  storeState('vip-other', 'of another agent');
  const memory = new PerResourceState<{ readonly text: string }>('vip', 'xcat-vip', { text: anyText });
  const texts = (exceptFor?: string) =>
    memory
      .all(exceptFor)
      .map(({ text }) => text)
      .sort();
  t.equal(
    memory.recall('xcat-vip')?.text,
    'of the version before',
    "an earlier release's per-agent state belongs to the default resource",
  );
  t.equal(memory.recall('six'), undefined, 'it never ran here');
  memory.remember('six', { text: 'v6' });
  memory.remember('a/../b=c', { text: 'odd' });
  t.strictSame(texts(), ['odd', 'of the version before', 'v6']);
  t.strictSame(texts('six'), ['odd', 'of the version before']);
  memory.forget('a/../b=c');
  memory.leave('six');
  memory.leave('six');
  t.equal(memory.recall('six')?.text, 'v6', 'a stop that was killed finds it again');
  t.strictSame(texts(), ['of the version before'], 'other resources no longer see it');
  memory.remember('six', { text: 'again' });
  t.strictSame(texts('xcat-vip'), ['again']);
  for (const resource of ['xcat-vip', 'six']) {
    memory.leave(resource);
    memory.forget(resource);
  }
  memory.leave('never');
  memory.forget('never');
  t.strictSame(readdirSync(directory).sort(), ['value.json', 'vip-other.json']);
});

test('run state with missing or mistyped fields is treated as absent', async (t) => {
  fixture(t);
  const memory = new PerResourceState<{ readonly ip: string; readonly nics: readonly string[] }>('vip', 'xcat-vip', {
    ip: anyText,
    nics: anyList,
  });
  for (const damaged of [null, 'text', [], {}, { ip: '10.0.0.1' }, { ip: 1, nics: [] }, { ip: '', nics: {} }]) {
    storeState('vip', damaged);
    t.equal(memory.recall('xcat-vip'), undefined, JSON.stringify(damaged));
  }
  memory.remember('xcat-vip', { ip: '10.0.0.1', nics: [] });
  t.strictSame(memory.recall('xcat-vip'), { ip: '10.0.0.1', nics: [] });
});

test("a secret file's directory is named after its writer's pid, and removed after use", async (t) => {
  const directory = fixture(t);
  await withSecretFile('secret', async (path) => {
    t.match(path, new RegExp(`\\.${process.pid}/secret$`));
    t.equal(readFileSync(path, 'utf8'), 'secret');
  });
  t.strictSame(readdirSync(directory), ['value.json']);
});

test('a scratch file is unlinked, even if a leftover has the same name', async (t) => {
  const directory = fixture(t);
  writeFileSync(join(directory, `.scratch.${process.pid}`), 'old');
  const file = openScratchFile('text');
  t.equal(readOpenFile(file), 'text');
  closeSync(file);
  t.strictSame(readdirSync(directory), ['value.json']);
  t.ok(hasStateWithPrefix('val'));
  t.notOk(hasStateWithPrefix('storage+'));
});

test('a secret is read only from a private regular file, and a FIFO does not block', async (t) => {
  const directory = t.testdir({ open: 'x', empty: '\n', good: 'word\nmore' });
  const at = (name: string) => join(directory, name);
  execFileSync('mkfifo', ['-m', '600', at('pipe')]);
  chmodSync(at('open'), 0o644);
  for (const name of ['empty', 'good']) chmodSync(at(name), 0o600);
  t.equal(readSecretLine(at('good')), 'word');
  t.throws(() => readSecretLine(at('pipe')), /pipe is not a regular file/);
  t.throws(() => readSecretLine(at('open')), /open can be read by others: chmod 600/);
  t.throws(() => readSecretLine(at('empty')), /empty has nothing in its first line/);
  t.throws(() => readSecretLine(at('absent')), /absent does not exist/);
});

test('editing a name service file preserves its bytes in any encoding', async (t) => {
  const path = join(t.testdir(), 'resolv.conf');
  const bytes = Buffer.from([0x23, 0x20, 0xe4, 0x0d, 0x0a, 0xc3, 0xa4, 0x0a]);
  writeFileSync(path, bytes);
  await editLatin1(path, (text) => `# ours\n${text}`);
  t.ok(readFileSync(path).equals(Buffer.concat([Buffer.from('# ours\n'), bytes])));
});
