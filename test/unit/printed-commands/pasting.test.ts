import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, readdirSync, rmSync, statSync } from 'node:fs';
import { type Test, test } from 'tap';
import { Hosts } from './hosts';
import { ownCopyLines, type Row, rows } from './table';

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

test('the command for writes on the passive node is idempotent, and refuses with a reason on either host after a move', async (t) => {
  const command = commandIn(ownCopyLines(['/install/a']));
  const hosts = new Hosts(t);
  hosts.write({ 'mn2/own/a': 'a' });
  for (const time of ['first', 'second']) t.strictSame(hosts.paste('mn2', command), { status: 0, output: '' }, time);
  hosts.activate('mn2');
  const refusal = { status: 1, output: 'not done: this is for mn2 while it is passive\n' };
  for (const host of ['mn1', 'mn2']) t.strictSame(hosts.paste(host, command), refusal, host);
});

const inNewDirectories = ["/install/repo/the site's/keys/key", '/install/repo/a.rpm'];

for (const [form, count] of [
  ['names the files', 2],
  ['reads a list', 20],
] as const) {
  const command = () => commandIn(ownCopyLines(inNewDirectories, count));
  const prepared = (t: Test) => {
    const hosts = new Hosts(t);
    for (const path of inNewDirectories) hosts.write({ [path.replace('/install', 'mn2/own')]: path });
    hosts.write({ 'shared/install/repo/old': '', 'mn2/run/xcatha-compare/written': inNewDirectories.join('\0') });
    return hosts;
  };

  test(`the command that ${form} keeps the mode of a new directory, and changes no existing one`, async (t) => {
    const hosts = prepared(t);
    const directories = ['repo', "repo/the site's", "repo/the site's/keys"];
    for (const [at, mode] of [0o700, 0o750, 0o700].entries()) chmodSync(hosts.path(`mn2/own/${directories[at]}`), mode);
    chmodSync(hosts.path('shared/install/repo'), 0o775);
    t.strictSame(hosts.paste('mn2', command()), { status: 0, output: '' });
    const modes = directories.map((name) => statSync(hosts.path(`shared/install/${name}`)).mode & 0o777);
    t.strictSame(modes, [0o775, 0o750, 0o700]);
    t.equal(hosts.files()["shared/install/repo/the site's/keys/key"], inNewDirectories[0]);
  });

  test(`the command that ${form} creates no directory on a node that is no longer active`, async (t) => {
    const hosts = prepared(t);
    hosts.activate('none');
    t.not(hosts.paste('mn2', command()).status, 0);
    t.strictSame(readdirSync(hosts.path('mn1/own')), []);
  });
}

test('the command for writes on the passive node reads a name with a newline from a file list', async (t) => {
  t.match(commandIn(ownCopyLines(['/install/a\nb'])), /^(?!.*install).* --files-from=/s);
});

test('the command for writes on the passive node changes nothing if it cannot keep a backup', async (t) => {
  const hosts = new Hosts(t);
  hosts.write({ 'shared/install/a': 'shared', 'mn2/own/a': 'own' });
  const before = hosts.files();
  for (const mktemp of ['exit 1', 'echo "$TOP/calls/no-directory"']) {
    hosts.standIn('mktemp', mktemp);
    t.not(hosts.paste('mn2', commandIn(ownCopyLines(['/install/a']))).status, 0);
    t.hasStrict(hosts.files(), before);
  }
});

const asRoot = ['/usr/bin/unshare', '--map-root-user', '--mount'];
const skip = spawnSync(asRoot[0], [...asRoot.slice(1), 'true']).status !== 0 && 'this user cannot create namespaces';

test('the command for writes on the passive node removes no shared file if a takeover happens meanwhile', {
  skip,
}, async (t) => {
  const hosts = new Hosts(t);
  for (const name of ['mn1/install', 'mn2/install']) rmSync(hosts.path(name));
  mkdirSync(hosts.path('mn1/install'));
  hosts.link('mn1/shared', 'mn1');
  hosts.write({ 'mn2/install/a': 'own', 'shared/install/a': 'shared' });
  // The other node has told rsync that it is active, and then the shared data covers this node's /install.
  const cover =
    '/usr/bin/nsenter --mount=/proc/$SHELL_PID/ns/mnt /bin/mount --bind "$TOP/shared/install" "$TOP/mn2/install"';
  hosts.standIn('unshare', 'IS_RSYNC=yes exec "$TOP/real/unshare" "$@"');
  hosts.standIn('xcatha-failover', `[ $HOST = mn1 ] || exit 1; [ -z "$IS_RSYNC" ] || ${cover}`);
  const command = `export SHELL_PID=$$; ${commandIn(ownCopyLines(['/install/a']))}; cat /install/a`;
  t.strictSame(hosts.paste('mn2', command, asRoot), { status: 0, output: 'shared' });
  t.hasStrict(hosts.files(), { 'shared/install/a': 'shared', 'mn1/install/a': 'own' });
});
