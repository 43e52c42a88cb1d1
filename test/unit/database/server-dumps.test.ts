import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import * as programs from '../../../lib/host/programs/run';

for (const [client, dumper] of [
  ['mariadb', 'mariadb-dump'],
  ['mysql', 'mysqldump'],
]) {
  test(`MariaDB is dumped on a host that has only ${client} and ${dumper}`, async (t) => {
    const directory = t.testdir();
    writeFileSync(join(directory, client), '#!/bin/sh\ncat >/dev/null; echo xcatdb\n', { mode: 0o755 });
    writeFileSync(join(directory, dumper), `#!/bin/sh\necho dump of ${dumper}\n`, { mode: 0o755 });
    const { serverDumps } = t.mockRequire('../../../lib/database/server-dumps', {
      '../../../lib/host/programs/run': {
        ...programs,
        isInstalled: (name) => programs.isInstalled(join(directory, name)),
        run: (name, args, options) => programs.run(join(directory, name), args, options),
      },
    });
    await serverDumps.mariadb.dump(directory, new AbortController().signal);
    t.equal(readFileSync(join(directory, 'database.sql'), 'utf8'), `dump of ${dumper}\n`);
  });
}
