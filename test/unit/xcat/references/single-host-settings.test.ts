import { test } from 'tap';
import type { TableRows } from '../../../../lib/xcat/references/rows';
import { oneHostWarnings } from '../../../../lib/xcat/references/single-host-settings';
import { vip } from './samples';

/** mn2 is not set up yet, and known only from /etc/hosts. */
const placement = {
  hosts: [
    { node: 'mn1', addresses: [{ nic: 'eth0', ip: '10.88.0.1', prefix: 24 }] },
    { node: 'mn2', addresses: [] },
  ],
  virtual: [{ nic: 'eth0', ip: vip, prefix: 24, label: 'eth0:0' }],
  hostname: 'xcatmn',
} as const;
const reported = (tables: TableRows) => oneHostWarnings(tables, placement, new Map([['mn2', '10.88.0.2']]));

test('a list in the site table that names only one host is reported', async (t) => {
  const site = (key: string, value: string) => ({ site: [{ key, value }] });
  t.same(reported(site('dnsupdaters', '10.88.0.9, 10.88.0.1')), ['site.dnsupdaters names mn1 but not mn2']);
  t.same(reported(site('extntpservers', 'mn2.xl.test')), ['site.extntpservers names mn2 but not mn1']);
  for (const value of ['10.88.0.1,10.88.0.2', '10.88.0.11', vip, ''])
    t.same(reported(site('forwarders', value)), [], value);
});

test('a policy rule for one host needs the same rule for the other', async (t) => {
  const rule = { priority: '6.1', name: 'alice', host: 'mn1', commands: 'rpower', rule: 'allow' };
  const twin = { ...rule, priority: '6.2', host: 'mn2' };
  const alone = ['policy.host of rule 6.1 names mn1 but not mn2'];
  t.same(reported({ policy: [rule, { ...twin, disable: '1' }] }), alone);
  t.equal(reported({ policy: [rule, { ...twin, name: 'bob' }] }).length, 2);
  t.same(reported({ policy: [rule, twin, { priority: '7', host: '*' }, { priority: '8', host: 'login1' }] }), []);
});

test('a servicenode setting that applies to only one host is reported', async (t) => {
  const servicenode = [{ node: '__mgmtnode', tftpserver: 'yes', ftpserver: 'no', ipforward: '1' }];
  const members = (...names: string[]) => ({
    servicenode,
    nodelist: names.map((node) => ({ node, groups: '__mgmtnode' })),
  });
  t.same(reported(members('mn1')), ['servicenode.ipforward names mn1 but not mn2']);
  t.same(reported(members('mn1', 'mn2')), []);
  t.same(reported(members('xcatmn')), []);
});
