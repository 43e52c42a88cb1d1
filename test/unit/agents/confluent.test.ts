import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-services';
import { agent as sharedData } from '../../../agents/xcat-shareddata';
import { goconserver } from '../../../lib/resources/services/consoles';
import { xcatdPsTitles } from '../../../lib/resources/services/xcatd/service';
import { siteOf } from '../../../lib/xcat/client';
import { machine } from './machine';

// xcat-services at a site whose consoles are served by confluent.

const units = {
  xcatd: { processes: xcatdPsTitles, ports: [3001, 3002] },
  conserver: { processes: ['/usr/sbin/conserver'], ports: [782] },
};
const manifest = { layout: 1, set: 'our-set', database: 'sqlite', xcatVersion: '2.17', paths: ['/etc/xcat'] };
const files = {
  '/etc/hosts': '127.0.0.1 localhost\n',
  '/etc/conserver.cf': 'console node1 {\n}\n',
  '/var/lib/xcatha/set.json': '{"set":"our-set"}',
  '/shared/.xcatha/manifest.json': JSON.stringify(manifest),
  '/shared/etc/xcat/site.sqlite': '',
};
const success = { code: 0, reason: '' };

/** A node that has the data and conserver. The test may change `site.consoleservice`. */
async function node(t: Test, consoleservice: string) {
  const site = { consoleservice };
  const siteTable = () =>
    `#key,value,comments,disable\n"master","10.0.0.1",,\n"xcatdport","3001",,\n"xcatiport","3002",,\n"consoleservice","${site.consoleservice}",,\n`;
  const programs = {
    lsxcatd: () => 'dbengine=SQLite\n',
    tabdump: ([table]: readonly string[]) => (table === 'site' ? siteTable() : '#node,groups\n'),
    ...Object.fromEntries(['makehosts', 'makeconservercf', 'sync', 'mkdir', 'cp'].map((name) => [name, () => ''])),
  };
  const mn1 = machine(t, { files, units, programs });
  t.strictSame(await mn1.run(sharedData, 'start', { directory: '/shared', links: '/etc/xcat' }), success);
  return { mn1, site };
}

for (const parameters of [{}, { regenerate: 'never' }, { services: 'conserver' }]) {
  test(`conserver is neither started nor missed, with ${JSON.stringify(parameters)}`, async (t) => {
    const { mn1 } = await node(t, 'confluent');
    for (const round of ['first', 'next']) {
      t.strictSame(await mn1.run(agent, 'start', parameters), success, round);
      t.strictSame(mn1.systemd.running(), ['xcatd']);
      for (const depth of [0, 10] as const) t.strictSame(await mn1.run(agent, 'monitor', parameters, depth), success);
      t.strictSame(await mn1.run(agent, 'stop', parameters), success);
    }
    t.notMatch(mn1.changes().join('\n'), /makeconservercf|\.xcatha\/kept/, 'nothing is generated or backed up');
  });
}

test('the same setting replaces goconserver', async (t) => {
  const reason = (value: string) => goconserver.externalReason?.(siteOf([{ key: 'consoleservice', value }]));
  t.strictSame([reason('confluent'), reason('goconserver')], ['site.consoleservice is confluent', undefined]);
});

for (const value of ['conserver', '']) {
  test(`with site.consoleservice="${value}" the console server runs`, async (t) => {
    const { mn1 } = await node(t, value);
    t.strictSame(await mn1.run(agent, 'start'), success);
    t.strictSame(mn1.systemd.running(), ['xcatd', 'conserver']);
  });
}

test('settings that were saved without confluent, as by an earlier release, leave no console server running', async (t) => {
  const { mn1, site } = await node(t, '');
  t.strictSame([await mn1.run(agent, 'start'), await mn1.run(agent, 'stop')], [success, success]);
  site.consoleservice = 'confluent';
  t.strictSame(await mn1.run(agent, 'start'), success);
  t.strictSame(mn1.systemd.running(), ['xcatd']);
  t.strictSame(await mn1.run(agent, 'monitor', {}, 10), success);
});
