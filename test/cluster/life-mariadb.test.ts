import { interruptsOnHungServer, refusesExistingAccount, rollsBackFailedCopy } from './scenarios/failed-database-setup';
import { lifecycleTests } from './scenarios/lifecycle';
import { clearSharedData, removeAndServeAlone, setUpAgain, setUpWithAKill, tablesOf } from './scenarios/removal';

lifecycleTests({
  engine: 'mariadb',
  attach: 'bind',
  movedBy: 'setup',
  without: ['certificates', 'set-up again', 'poweroff'],
  before: {
    "the set-up refuses a server that already has xCAT's account": refusesExistingAccount,
    'the set-up can be interrupted while the server hangs during the migration': interruptsOnHungServer,
    'a killed set-up of the first node can be resumed, removed and repeated': async (t, site) => {
      const node = site.lab.node('mn1');
      await site.xcat(node, 'chtab', 'node=cn1', 'nodelist.comments=Küche 机房');
      const tables = await tablesOf(site, node);
      t.match(tables, 'Küche 机房');
      await setUpWithAKill(site, node);
      await removeAndServeAlone(t, site, node, tables);
      const accounts = ['mariadb', '-BNe', "SELECT host FROM mysql.user WHERE user = 'xcatadmin'"];
      t.equal(await node.run(accounts), 'localhost\n', 'only the local account is left');
      await clearSharedData(site, node);
      await t.test('a failed copy is rolled back', (t) => rollsBackFailedCopy(t, site));
      await setUpAgain(t, site, node);
    },
  },
});
