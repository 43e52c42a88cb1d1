import { refusesExistingAccount, rollsBackFailedCopy } from './early';
import { lifecycleTests } from './life';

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
});
