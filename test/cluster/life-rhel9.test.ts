import { lifecycleTests } from './scenarios/lifecycle';
import { clearSharedData, removeAndServeAlone, setUpAgain, setUpWithAKill, tablesOf } from './scenarios/removal';
import { labZone } from './sites/hand-edited';

// Red Hat's units and paths, with pcs and without crmsh. Its default pg_hba.conf allows no password login, even from localhost.

let originalTables = '';

lifecycleTests({
  profile: 'rhel9',
  engine: 'postgresql',
  attach: 'symlink',
  movedBy: 'setup',
  without: ['certificates', 'set-up again', 'kill', 'poweroff'],
  before: {
    'the site has a zone of its own in /etc/named.conf': async (t, site) => {
      const node = site.lab.node('mn1');
      await site.xcat(node, 'sh', '-ec', 'makehosts; makedns -n');
      await node.writeFile('/var/named/lab.zone', labZone);
      await node.run(['tee', '--append', '/etc/named.conf'], {
        input: 'zone "lab.test" { type master; file "lab.zone"; };\n',
      });
      t.equal((await node.exec(['named-checkconf', '-z', '/etc/named.conf'])).code, 0);
    },
    'the first set-up is killed in the middle and run again': async (_t, site) => {
      const node = site.lab.node('mn1');
      originalTables = await tablesOf(site, node);
      await setUpWithAKill(site, node);
    },
  },
  afterwards: {
    'the set-up can be repeated after its removal from both nodes': async (t, site) => {
      const [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
      if ((await site.waitActive()).name !== 'mn2') await site.move('mn2');
      await removeAndServeAlone(t, site, mn2, await tablesOf(site, mn2));
      t.equal(
        await mn2.run(['dig', '+short', `@${mn2.address}`, 'www.lab.test']),
        '10.88.0.80\n',
        "the site's zone has come along",
      );
      // PostgreSQL was not enabled before: Red Hat's package leaves that to the administrator.
      const atBoot = await mn2.exec(['systemctl', 'is-enabled', 'xcatd', 'postgresql']);
      t.equal(atBoot.stdout, 'enabled\nenabled\n', 'xCAT and its database start at boot');

      await mn1.run(['xcatha-setup', 'remove', '--yes'], { timeoutMs: 600_000 });
      t.not((await mn1.exec(['test', '-e', '/etc/xcat/cfgloc'])).code, 0, 'the first node uses its original tables');
      await mn1.run(['systemctl', 'start', 'xcatd']);
      t.match(await site.xcat(mn1, 'lsxcatd', '-d'), /dbengine=SQLite/);
      t.equal(await tablesOf(site, mn1), originalTables);
      await mn1.run(['systemctl', 'start', 'postgresql']);
      const left = 'SELECT datname FROM pg_database UNION SELECT rolname FROM pg_roles';
      const names = await mn1.run(['runuser', '-u', 'postgres', '--', 'psql', '-Atc', left]);
      t.notMatch(names, /xcat/, "xCAT's database and role are dropped");
      t.notMatch(await mn1.readFile('/var/lib/pgsql/data/pg_hba.conf'), /xcat/);

      await clearSharedData(site, mn2);
      await setUpAgain(t, site, mn2);
    },
  },
});
