import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { layOutCommand } from '../../../lib/findings/command-layout';
import { onlyIf } from '../../../lib/findings/remedy';
import { remedyLines } from '../../../lib/findings/render';
import { shellWord } from '../../../lib/host/programs/shell-word';
import { passiveJobFindings } from '../../../lib/readiness/comparison/state-findings';
import { sourceTree } from '../support';
import { sampleCommands } from './samples';
import { commandTexts, sourceFiles } from './scan';

/** The widest margin, which is that of `check`. */
const label = '           to do: ';
const printed = (command: string) => remedyLines({ command }, { label }).slice(1);

/** Types a text into an interactive shell, which has history expansion and goes on after an error. */
function typeIn(text: string): string {
  const env = { PATH: '/usr/bin:/bin', HISTFILE: '/dev/null' };
  const shell = ['bash', '--norc', '--noediting', '-i'];
  return spawnSync('setsid', ['--wait', ...shell], { input: `${text}\n`, env, encoding: 'utf8' }).stdout;
}

/** How the shell understands each command. None of them runs. */
function parsed(commands: readonly string[]): string[] {
  const definitions = commands.map((command, at) => `f${at}() {\n${command}\n}\ndeclare -f f${at}`);
  return typeIn(definitions.join('\n'))
    .split(/^f\d+ \(\)/m)
    .slice(1);
}

test('no line of a command is over 100 characters, and the lines mean the same as the one line of JSON', async (t) => {
  const commands = await sampleCommands();
  t.ok(commands.length > 80, `${commands.length} commands were seen`);
  t.strictSame(
    commands.flatMap(printed).filter((line) => line.length > 100),
    [],
  );
  const expected = parsed(commands);
  t.equal(expected.length, commands.length, 'the shell accepts each');
  for (const width of [10, 40, 80])
    t.strictSame(
      parsed(commands.map((command) => layOutCommand(command, width).join('\n'))),
      expected,
      `at ${width} columns`,
    );
});

test('no text in the source has a quoted argument that is too long for a line, apart from its paths', async (t) => {
  const tooLong = sourceFiles
    .filter((file) => file.startsWith('lib/'))
    .flatMap((file) => {
      const source = readFileSync(join(sourceTree, file), 'utf8');
      const texts = source.includes('findings/') ? commandTexts(source) : [];
      const quoted = texts.flatMap((text) => text.match(/(?<=^|[ =])('[^']*'|"[^"]*")(?= |$)/g) ?? []);
      return quoted.filter((word) => word.replace(/ \/[\w./-]+/g, ' ').length > 70).map((word) => `${file}: ${word}`);
    });
  t.strictSame(tooLong, []);
});

test('a guard has one condition on each line, and a short command stays as it is', async (t) => {
  t.strictSame(layOutCommand(onlyIf('[ -e a ] && ! b | grep c', 'd && e', 'it is late').command, 80), [
    'if [ -e a ] &&',
    '   ! b | grep c',
    'then d \\',
    '     && e',
    "else echo 'not done: it is late'; false",
    'fi',
  ]);
  t.strictSame(layOutCommand('a && b | c', 80), ['a && b | c']);
});

test('odd names arrive unchanged at any width', async (t) => {
  const names = ['a && b', 'x; then y;', 'fi', `it's "$(x)"`, 'two  blanks', '(', 'a\\', '!!', '# ä', '|', '*'];
  const print = `printf '%s\\n' ${names.map(shellWord).join(' ')} "$(echo "a  (" 'b  )')"`;
  for (const command of [print, onlyIf('true', print, 'no').command])
    for (const width of [1, 30, 60])
      t.equal(typeIn(layOutCommand(command, width).join('\n')), `${names.join('\n')}\na  ( b  )\n`);
});

test('a program that reads its input does not get the rest of a pasted command', async (t) => {
  const list = 'cat >/dev/null && echo done';
  for (const command of [list, onlyIf('cat >/dev/null && true', list, 'no').command])
    t.equal(typeIn(layOutCommand(command, 20).join('\n')), 'done\n');
});

test('a guarded command does not run if its first or last lines were not pasted', async (t) => {
  const lines = printed(onlyIf('true && true', 'true && echo done', 'no').command);
  t.equal(typeIn(lines.join('\n')), 'done\n');
  for (let at = 1; at < lines.length; at++)
    for (const part of [lines.slice(0, at), lines.slice(at)]) t.equal(typeIn(part.join('\n')), '');
});

test('a line for a crontab is never broken', async (t) => {
  const line = `0 3 * * * root /usr/sbin/xcatha-failover --is-active && ${'/a/long/path'.repeat(8)} -d 90`;
  const [{ remedy }] = passiveJobFindings([{ place: 'a job', does: 'runs', guarding: { where: 'write', line } }]);
  t.strictSame(remedyLines(remedy, {}), ['write:', `  ${line}`]);
});
