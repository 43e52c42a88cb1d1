import { test } from 'tap';
import { cases, commandsOf, liveSubcommands } from '../versions/shells/cases';
import { manualCommands } from '../versions/shells/manual';

// Only `make test-versions` runs the manual's commands of crm and pcs. These tests tell at once when an edit has outdated its cases.

const inManual = manualCommands();

test('every command of the manual has a case', async (t) => {
  const onFile = cases.flatMap((one) => commandsOf(one, inManual));
  const elsewhere = [...liveSubcommands, 'crm status', 'pcs status', 'pcs cluster setup'];
  // The manual also names some commands without their arguments.
  const isRun = (command: string) => onFile.some((whole) => whole.startsWith(command.replace('…', '')));
  const untested = inManual.filter((command) => !isRun(command) && !elsewhere.some((one) => command.startsWith(one)));
  t.strictSame(untested, []);
});

test('every case has a command', async (t) => {
  const unused = cases.filter((one) => commandsOf(one, inManual).length === 0);
  t.strictSame(unused, []);
});

test('every case gives its action all values', async (t) => {
  const commands = cases.flatMap((one) => commandsOf(one, inManual));
  const incomplete = commands.filter((command) => command.includes('undefined'));
  t.strictSame(incomplete, []);
});
