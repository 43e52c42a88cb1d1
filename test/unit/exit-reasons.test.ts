import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { isTransientFailure } from '../../lib/commands/daemons/retry';
import { exitReasons } from '../../lib/ocf/exit-reasons';
import { sourceTree } from './support';

function textOf(file: string): string {
  return readFileSync(join(sourceTree, file), 'utf8');
}

function sources(): string[] {
  const below = (folder: string) =>
    readdirSync(join(sourceTree, folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.ts'))
      .map((name) => join(folder, name));
  return ['xcatha.ts', ...below('agents'), ...below('lib')];
}

function cellsOf(text: string): string[][] {
  const lines = text.split('\n').filter((line) => line.startsWith('| `'));
  return lines.map((line) =>
    line
      .replaceAll('`', '')
      .split(/\s*\|\s*/)
      .slice(1, -1),
  );
}

const [ofAgents, ofCommands] = textOf('docs/exit-reasons.md').split('\n## xcatha-setup\n').map(cellsOf);
const agentRows = ofAgents.map(([id, codes, meaning, advice, again]) => ({ id, codes, meaning, advice, again }));
const rows = [...agentRows, ...ofCommands.map(([id, meaning, advice]) => ({ id, meaning, advice }))];

test("a command's reasons are listed without a code, because its exit code depends on how far it got", async (t) => {
  t.strictSame(
    ofCommands.filter((cells) => cells.length !== 3),
    [],
  );
});

test('docs/exit-reasons.md explains exactly the exit reasons of the table, each once', async (t) => {
  t.strictSame(rows.map(({ id }) => id).sort(), Object.keys(exitReasons).sort());
  for (const { id, meaning, advice } of rows) {
    t.match(meaning, /\.$/, `${id}: meaning`);
    t.match(advice, /\.$/, `${id}: what to do`);
  }
});

test('docs/exit-reasons.md and the table agree on return codes, and on which failures are retried', async (t) => {
  for (const { id, codes, again } of agentRows) {
    const { code, onlyDegrades } = exitReasons[id];
    t.match(codes, /^\d+(, \d+)*$/, `${id}: return codes`);
    t.ok(codes.split(', ').includes(String(onlyDegrades ? 190 : code)), `${id}: its code`);
    if (again) t.equal(again, codes === '190' ? '–' : isTransientFailure(`[${id}] and more`) ? 'yes' : 'no', id);
  }
});

test('the code uses every exit reason of the table', async (t) => {
  const code = sources()
    .filter((file) => file !== 'lib/ocf/exit-reasons.ts')
    .map(textOf)
    .join();
  t.strictSame(
    Object.keys(exitReasons).filter((id) => !code.includes(`'${id}'`)),
    [],
  );
});

test('exit reason ids are lower-case and hyphenated', async (t) => {
  for (const id of Object.keys(exitReasons)) t.match(id, /^[a-z]+(-[a-z]+)*$/);
});
