import { readdirSync, statSync } from 'node:fs';
import { type Test, test } from 'tap';
import { Hosts } from './hosts';
import { type Row, rows } from './table';

function commandIn(lines: readonly string[]): string {
  const commands = lines.filter((line) => line.startsWith(' '));
  if (commands.length !== 1) throw new Error(`not one command on lines of its own: ${lines.join('\n')}`);
  return commands[0];
}

/** Pastes the command, and checks that it has lost nothing, or has changed nothing at all. Returns the files after it. */
function paste(t: Test, row: Row, hosts: Hosts, host: string, command: string, when: string) {
  const before = hosts.files();
  const { output } = hosts.paste(host, command);
  const after = hosts.files();
  t.notMatch(output, /not found|syntax error/i, `${when}: the shell can run it`);
  if (when === 'once' || row.alsoActs?.some((one) => one === when)) {
    const isLost = (name: string) => !Object.values(after).includes(before[name]);
    const lost = Object.keys(before).filter((name) => name !== 'calls' && !row.erases?.includes(name) && isLost(name));
    t.strictSame(lost, [], `${when}: nothing is lost`, { output });
  } else {
    t.strictSame(after, before, `${when}: nothing changes`, { output });
  }
  return after;
}

for (const [title, row] of Object.entries(rows)) {
  test(`${title}: the printed command works once, and is harmless if run later or on the other host`, async (t) => {
    const command = commandIn(await row.print(t));
    if (!title.startsWith('the guide')) t.notMatch(command, /^.{101}/m, 'no line is over 100 characters');
    const prepared = () => {
      const hosts = new Hosts(t);
      row.prepare(hosts);
      return hosts;
    };
    const hosts = prepared();
    const files = paste(t, row, hosts, row.on, command, 'once');
    for (const [name, expected] of Object.entries(row.effect)) {
      if (expected instanceof RegExp) t.match(files[name], expected, name);
      else t.equal(files[name], expected, name);
    }
    const [backup] = readdirSync(hosts.path('mn1/root')).filter((name) => /^xcat-before\.\d{4}-\d\d-\d\d/.test(name));
    row.afterwards?.(hosts);
    const afterTwo = paste(t, row, hosts, row.on, command, 'twice');
    for (const [name, text] of Object.entries(row.keeps ?? {})) {
      t.equal(afterTwo[`mn1/root/${backup}/${name}`], text, `${name} can be recovered`);
      t.equal(statSync(hosts.path(`mn1/root/${backup}`)).mode & 0o777, 0o700, 'only by root');
    }
    paste(t, row, prepared(), row.on === 'mn1' ? 'mn2' : 'mn1', command, 'on the other host');
    for (const [event, happen] of Object.entries({
      'a move': (one: Hosts) => one.activate('mn2'),
      ...row.outdatedBy,
    })) {
      const later = prepared();
      happen(later);
      paste(t, row, later, row.on, command, `after ${event}`);
    }
  });
}
