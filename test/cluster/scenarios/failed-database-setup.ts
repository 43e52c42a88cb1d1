import type { Test } from 'tap';
import { waitUntil } from '../../lab/processes';
import type { Site } from '../support/site';
import { wholeSnapshot } from '../support/snapshots';

// Set-ups with a database server that fail or are interrupted. Each must leave the node unchanged.

/** Statements that create, drop and list a site's own account with the name that xCAT uses. */
const accounts = {
  postgresql: {
    client: ['runuser', '-u', 'postgres', '--', 'psql', '-X', '-q', '-A', '-t', '-d', 'postgres', '-c'],
    make: "CREATE ROLE xcatadm LOGIN PASSWORD 'theirs'",
    drop: 'DROP ROLE xcatadm',
    look: "SELECT rolname FROM pg_roles WHERE rolname LIKE 'xcat%' UNION SELECT datname FROM pg_database WHERE datname LIKE 'xcat%'",
  },
  mariadb: {
    client: ['mariadb', '--batch', '--skip-column-names', '-e'],
    make: "CREATE USER 'xcatadmin'@'elsewhere' IDENTIFIED BY 'theirs'",
    drop: "DROP USER 'xcatadmin'@'elsewhere'",
    look: "SELECT user FROM mysql.user WHERE user LIKE 'xcat%' UNION SELECT schema_name FROM information_schema.schemata WHERE schema_name LIKE 'xcat%'",
  },
} as const;

/** The set-up refuses a server that already has xCAT's account. */
export async function refusesExistingAccount(t: Test, site: Site): Promise<void> {
  const { server, name } = site.engine;
  if (!server || name === 'sqlite') throw new Error('a site with a database server has this story');
  const { client, make, look, drop } = accounts[name];
  const node = site.lab.node('mn1');
  const asked = async () => (await node.run([...client, look])).trim();
  await node.run(['systemctl', 'start', server.unit]);
  await node.run([...client, make]);
  const [theirs, before] = [await asked(), await wholeSnapshot(node)];
  await t.rejects(site.setUp('mn1'), /already has xCAT's database or account/);
  t.equal(await asked(), theirs, 'the account still exists, and no database was created');
  t.strictSame(difference(before, await wholeSnapshot(node)), [], 'the node is unchanged');
  await node.run([...client, drop]);
}

/** The set-up can be interrupted while MariaDB hangs during the migration. */
export async function interruptsOnHungServer(t: Test, site: Site): Promise<void> {
  const node = site.lab.node('mn1');
  const before = await wholeSnapshot(node);
  const server = (signal: string) => node.exec(['systemctl', 'kill', '-s', signal, 'mariadb']);
  // A one-time wrapper for chtab, which creates the tables. It suspends the server.
  const hanging = 'rm "$0"; systemctl kill -s STOP mariadb; touch /run/hangs; exec /opt/xcat/sbin/chtab "$@"';
  await node.writeFile('/usr/local/sbin/chtab', `#!/bin/sh\n${hanging}\n`, 0o755);
  const interrupt = async () => {
    const hangs = async () => (await node.exec(['test', '-e', '/run/hangs'])).code === 0;
    await waitUntil(hangs, 120_000, 'the server hangs');
    await node.run(['pkill', '-INT', '-x', 'xcatha-setup']);
  };
  const interrupting = interrupt();
  await t.rejects(site.setUp('mn1'), /done so far: [\s\S]*undo it with:\n +xcatha-setup rollback/);
  await interrupting;
  t.equal(
    (await node.exec(['pgrep', '-f', 'chtab'])).stdout,
    '',
    'it has ended, with its children, while the server still hangs',
  );
  await server('CONT');
  await node.run(['xcatha-setup', 'rollback', '--yes'], { timeoutMs: 120_000 });
  t.strictSame(difference(before, await wholeSnapshot(node)), [], 'the node is unchanged');
}

/** The copy fails after the services have been stopped. xCAT already uses a database server that is enabled at boot. */
export async function rollsBackFailedCopy(t: Test, site: Site): Promise<void> {
  const node = site.lab.node('mn1');
  const unit = site.engine.server?.unit ?? '';
  await node.run(['systemctl', 'enable', unit]);
  const before = await wholeSnapshot(node);
  const rsync = '/usr/local/sbin/rsync';
  const failing = `#!/bin/sh\nsystemctl -q is-active xcatd && exec /usr/bin/rsync "$@"\nrm ${rsync}; echo no way >&2; exit 12\n`;
  await node.writeFile(rsync, failing, 0o755);
  await t.rejects(node.run(site.setupCommand, { timeoutMs: 300_000 }), /no way[\s\S]*the run has been rolled back/);
  t.strictSame(difference(before, await wholeSnapshot(node)), [], 'the node is unchanged, including its enabled units');
  t.equal((await node.run(['systemctl', 'is-enabled', unit])).trim(), 'enabled');
}

/** The lines that differ. Ignores database files, whose bytes change despite a rollback, and an empty state directory. */
function difference(before: string, after: string): string[] {
  const passing = /\.sqlite|xcatdb|\/root\/xcat-dbback|^\/var\/lib\/xcatha d /;
  const lines = (text: string) => text.split('\n').filter((line) => !passing.test(line));
  const [old, now] = [lines(before), lines(after)];
  return [...old.filter((line) => !now.includes(line)), ...now.filter((line) => !old.includes(line))];
}
