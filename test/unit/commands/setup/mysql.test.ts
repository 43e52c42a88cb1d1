import { type Test, test } from 'tap';
import { preflight } from '../../../../lib/commands/setup/preflight';
import { Deadline } from '../../../../lib/ocf/deadline';
import { provisionerFor } from '../../../../lib/resources/database/provisioners';
import type { DatabaseEngine } from '../../../../lib/xcat/layout';
import { machine } from '../../agents/machine';
import { recordingLog } from '../../support';
import { options } from './samples';

const mysql = '/usr/sbin/mysqld  Ver 8.0.33 for Linux on x86_64 (conda-forge)';
const oldMariadb = '/usr/libexec/mysqld  Ver 10.3.39-MariaDB for Linux on x86_64';
const refusal = 'this node has MySQL 8.0 in place of MariaDB, and xcatha does not support MySQL';

/** A node with this server, and without xCAT or a cluster. */
function installServer(t: Test, banner: string): void {
  machine(t, { files: { '/lib/systemd/system/mysql.service': '' }, programs: { mysqld: () => banner } });
}

function setupRefusal(database: DatabaseEngine): Promise<unknown> {
  return preflight({ ...options, database }, undefined, recordingLog()).catch((error) => error.message);
}

test('MySQL is refused even before xCAT is installed, unless xCAT is to use another database', async (t) => {
  installServer(t, mysql);
  t.match(await setupRefusal('mariadb'), refusal);
  for (const database of ['postgresql', 'sqlite'] as const) t.notMatch(await setupRefusal(database), /MySQL/);
});

test("the search for the database's files names MySQL, not MariaDB's option files", async (t) => {
  installServer(t, mysql);
  await t.rejects(provisionerFor('mariadb').fileLocations(Deadline.in(60_000)), new RegExp(refusal));
});

test('MariaDB under the name mysqld is not taken for MySQL', async (t) => {
  installServer(t, oldMariadb);
  t.notMatch(await setupRefusal('mariadb'), /MySQL/);
  await t.resolves(provisionerFor('mariadb').fileLocations(Deadline.in(60_000)));
});
