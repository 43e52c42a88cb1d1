import { runRow } from './busy-day/rows';
import { refusesExistingAccount, rollsBackFailedCopy } from './scenarios/failed-database-setup';
import { lifecycleTests } from './scenarios/lifecycle';
import { undoMistake } from './scenarios/restore-tables';
import { prepareMistakes, tryMistake } from './table-mistakes/run';

lifecycleTests({
  engine: 'postgresql',
  attach: 'symlink',
  movedBy: 'setup',
  // Start on the host where the server was enabled. As the passive node, it must later not start the server at boot.
  words: ['--prefer', 'mn1'],
  without: ['certificates'],
  before: {
    "the set-up refuses a server that already has xCAT's account": refusesExistingAccount,
    'after a migration with pgsqlsetup, a failed copy is rolled back': async (t, site) => {
      await site.moveToServer(site.lab.node('mn1'));
      await rollsBackFailedCopy(t, site);
    },
  },
  afterwards: {
    'a wrong rmdef is undone with restore --tables': undoMistake,
    'a mistake in the site table stops no server, and is restored as status advises': async (t, site) => {
      const backup = await prepareMistakes(site);
      for (const name of ['site-one-row', 'xcatiport-deleted'])
        await t.test(name, (row) => tryMistake(row, site, backup, name));
    },
    'a pause of the storage on the active node causes no restart or failover': (t, site) =>
      runRow(t, 'blocked-paths', site),
    "an idle session's lock causes no restart or failover, and status says how to release it": (t, site) =>
      runRow(t, 'row-lock', site),
  },
});
