import type { LabNode } from './node';

/**
 * Replaces the PostgreSQL of a rhel9 node with the layout of the PGDG packages: no data yet, and no program in /usr/bin but psql.
 * The node has only one release of PostgreSQL, so only version 15 can run.
 */
export async function installPgdg(node: LabNode, versions: readonly string[]): Promise<void> {
  await node.run(['find', '/usr/bin', '-lname', '/usr/lib64/pgsql/bin/*', '!', '-name', 'psql', '-delete']);
  await node.run([
    'rm',
    '-rf',
    '/usr/bin/postgresql-setup',
    '/usr/lib/systemd/system/postgresql.service',
    '/var/lib/pgsql/data',
  ]);
  for (const version of versions) {
    const [programs, data] = [`/usr/pgsql-${version}/bin`, `/var/lib/pgsql/${version}/data/`];
    await node.run(['ln', '-s', '/usr/lib64/pgsql', `/usr/pgsql-${version}`]);
    await node.run(['runuser', '-u', 'postgres', '--', 'mkdir', '-p', '-m', '700', data]);
    const initdb = `runuser -u postgres -- ${programs}/initdb --auth-local=peer --auth-host=scram-sha-256 -D ${data}`;
    await node.writeFile(
      `${programs}/postgresql-${version}-setup`,
      `#!/bin/sh\ntest "$1" = initdb && ${initdb}\n`,
      0o755,
    );
    const service = [
      'Type=notify',
      'User=postgres',
      `Environment=PGDATA=${data}`,
      `ExecStart=${programs}/postmaster -D \${PGDATA}`,
    ];
    const unit = [
      '[Service]',
      ...service,
      'KillMode=mixed',
      'KillSignal=SIGINT',
      '[Install]',
      'WantedBy=multi-user.target',
      '',
    ];
    await node.writeFile(`/usr/lib/systemd/system/postgresql-${version}.service`, unit.join('\n'));
  }
  await node.run(['systemctl', 'daemon-reload']);
}
