import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-services';
import { agent as sharedData } from '../../../agents/xcat-shareddata';
import { saveChanges } from '../../../lib/resources/services/data/save-state';
import { xcatdPsTitles } from '../../../lib/resources/services/xcatd/service';
import { clientEnvironment, siteOf } from '../../../lib/xcat/client';
import { machine } from './machine';

const success = { code: 0, reason: '' };
const savedSite = '/shared/.xcatha/luggage/site.json';
const manifest = { layout: 1, set: 'our-set', database: 'sqlite', xcatVersion: '2.17', paths: ['/etc/xcat'] };

/** A node with the data, on which another program holds xCAT's usual ports. `settings` is the site table, and may be changed. */
async function node(t: Test, settings: Record<string, string>) {
  const rows = () => Object.entries({ master: '10.0.0.1', xcatdport: '4001', xcatiport: '4002', ...settings });
  const mn1 = machine(t, {
    files: {
      '/etc/hosts': '',
      '/var/lib/xcatha/set.json': '{"set":"our-set"}',
      '/shared/.xcatha/manifest.json': JSON.stringify(manifest),
      '/shared/etc/xcat/site.sqlite': '',
      [savedSite]: JSON.stringify(siteOf(rows().map(([key, value]) => ({ key, value })))),
    },
    units: {
      xcatd: { processes: [...xcatdPsTitles], ports: [4001, 4002] },
      grafana: { processes: ['/usr/sbin/grafana'], ports: [3001, 3002] },
    },
    programs: {
      lsxcatd: () => 'dbengine=SQLite\n',
      tabdump: ([table]) => (table === 'site' ? ['#key,value', ...rows()].join('\n') : ''),
      makehosts: () => '',
    },
  });
  mn1.systemd.systemctl(['start', 'grafana'], '');
  t.strictSame(await mn1.run(sharedData, 'start', { directory: '/shared', links: '/etc/xcat' }), success);
  return mn1;
}

test('xcatd starts on the ports of the site table, and its clients are sent there', async (t) => {
  const mn1 = await node(t, {});
  t.strictSame(clientEnvironment(), {});
  t.strictSame(await mn1.run(agent, 'start'), success);
  t.strictSame(clientEnvironment(), { XCATHOST: 'localhost:4001' });
  t.strictSame(await mn1.run(agent, 'monitor', {}, 10), success);
});

test('a changed site setting is saved once for the next active node', async (t) => {
  const settings: Record<string, string> = {};
  const mn1 = await node(t, settings);
  await mn1.run(agent, 'start');
  const savesAfterMonitor = async () => {
    mn1.changes();
    t.strictSame(await mn1.run(agent, 'monitor', {}, 10), success);
    return mn1.changes().includes('systemctl start --no-block xcatha-carry.service');
  };
  await saveChanges(t.fail);
  t.notOk(await savesAfterMonitor());
  settings.httpport = '8080';
  t.ok(await savesAfterMonitor());
  await saveChanges(t.fail);
  t.match(JSON.parse(readFileSync(savedSite, 'utf8')), { httpPort: 8080 });
  t.notOk(await savesAfterMonitor());
});

test("root's key is looked up below site.installdir", async (t) => {
  const mn1 = await node(t, { installdir: '/srv/install/' });
  for (const directory of ['/root/.ssh', '/srv/install/postscripts/_ssh']) mkdirSync(directory, { recursive: true });
  writeFileSync('/root/.ssh/id_rsa', 'private');
  for (const file of ['/root/.ssh/id_rsa.pub', '/srv/install/postscripts/_ssh/authorized_keys'])
    writeFileSync(file, 'ssh-rsa KEY root\n');
  t.strictSame(await mn1.run(agent, 'start'), success);
  t.match(mn1.files()['/shared/.xcatha/luggage/root-keys.json'], 'KEY');
});

test('disabled rows and relative paths are ignored', async (t) => {
  const rows = [
    { key: 'xcatdport', value: '4001', disable: '1' },
    { key: 'binddir', value: 'zones' },
    { key: 'bindzones', value: '/srv/zones/' },
  ];
  t.hasStrict(siteOf(rows), { xcatdPort: 3001, zoneDirectories: ['/srv/zones'] });
});
