import { test } from 'tap';
import { Deadline } from '../../../../../lib/ocf/deadline';
import {
  nsRenameUpdates,
  nsTakeoverUpdates,
  parseDnsRecords,
  updateVipRecords,
} from '../../../../../lib/resources/services/dns/vip-records';
import { unknownSite } from '../../../../../lib/xcat/client';
import { machine, type Program } from '../../../agents/machine';

function commands(soa: string, servers: readonly string[]): readonly string[] {
  const answer = [`XL.test.\t86400\tIN\tSOA\t${soa} 7 1 2 3 4`, ...servers.map((name) => `xl.test. 60 IN NS ${name}`)];
  return (
    nsTakeoverUpdates('xl.test.', parseDnsRecords(answer.join('\n')), 'xcatmn.xl.test.', ['mn1', 'mn2'])[0]?.commands ??
    []
  );
}

test('this node replaces the host that ran makedns in the SOA and NS records, and a secondary is kept', async (t) => {
  t.same(commands('old.xl.test. root.old.xl.test.', ['old.xl.test.', 'sn1.xl.test.']), [
    'update add xl.test. 86400 SOA xcatmn.xl.test. root.xcatmn.xl.test. 8 1 2 3 4',
    'update add xl.test. 86400 NS xcatmn.xl.test.',
    'update delete xl.test. NS old.xl.test.',
  ]);
});

test("in a zone with the site's own primary, only the cluster nodes are replaced", async (t) => {
  t.same(commands('ns.xl.test. admin.xl.test.', ['ns.xl.test.', 'MN2.xl.test.']), [
    'update add xl.test. 86400 NS xcatmn.xl.test.',
    'update delete xl.test. NS mn2.xl.test.',
  ]);
  t.same(commands('ns.xl.test. admin.xl.test.', ['ns.xl.test.']), []);
});

test('a cluster node that is left in the SOA record alone is replaced, but not a hidden primary', async (t) => {
  t.same(commands('mn1.xl.test. root.mn1.xl.test.', ['xcatmn.xl.test.']), [
    'update add xl.test. 86400 SOA xcatmn.xl.test. root.xcatmn.xl.test. 8 1 2 3 4',
  ]);
  t.same(commands('hidden.xl.test. root.hidden.xl.test.', ['xcatmn.xl.test.']), []);
});

test('a third member of the cluster stays a name server', async (t) => {
  const sent: string[] = [];
  const nsupdate: Program = (_args, input) => void sent.push(...input.split('\n'));
  const servers = ['ns', 'old', 'q3'].map((name) => `xl.test. 60 IN NS ${name}.xl.test.\n`);
  const dig = () => `xl.test. 60 IN SOA ns.xl.test. admin.xl.test. 7 1 2 3 4\n${servers.join('')}`;
  const files = {
    '/etc/named.conf':
      'key xcat_key { algorithm hmac-md5; secret "c2FtcGxl"; };\nzone "xl.test." { type master; allow-update { key xcat_key; }; };\n',
    '/etc/hosts': '',
    '/etc/corosync/corosync.conf': `nodelist {\n${['mn1', 'mn2', 'q3'].map((name) => `node {\nname: ${name}\n}\n`).join('')}}\n`,
  };
  machine(t, { files, programs: { dig, nsupdate } });
  await updateVipRecords({ ...unknownSite, master: '10.0.0.100', domain: 'xl.test' }, Deadline.in(60_000), ['old']);
  t.strictSame(
    sent.filter((line) => line.startsWith('update delete')),
    ['update delete xl.test. NS old.xl.test.'],
  );
});

test("the SOA records change although the node's own records raise the serials first", async (t) => {
  const zones = ['xl.test.', '0.0.10.in-addr.arpa.'].map((name) => ({ name, primary: 'old.xl.test.', serial: 7 }));
  const dig = () =>
    zones
      .map(
        ({ name, primary, serial }) =>
          `${name} 60 IN SOA ${primary} root.${primary} ${serial} 1 2 3 4\n${name} 60 IN NS ${primary}\n`,
      )
      .join('');
  // As RFC 2136 says: every update raises the serial, and an SOA record counts only if its serial is higher.
  const nsupdate: Program = (_args, input) => {
    const [, primary, serial] = / SOA (\S+) \S+ (\d+)/.exec(input) ?? [];
    for (const zone of zones.filter(({ name }) => input.includes(`\nzone ${name}\n`))) {
      if (primary && Number(serial) > zone.serial) zone.primary = primary;
      zone.serial++;
    }
    return undefined;
  };
  const declared = zones.map(({ name }) => `zone "${name}" { type master; allow-update { key xcat_key; }; };\n`);
  const key = 'key xcat_key { algorithm hmac-md5; secret "c2FtcGxl"; };\n';
  machine(t, { files: { '/etc/named.conf': key + declared.join(''), '/etc/hosts': '' }, programs: { dig, nsupdate } });
  t.same(await updateVipRecords({ ...unknownSite, master: '10.0.0.100', domain: 'xl.test' }, Deadline.in(60_000)), []);
  t.same(
    zones.map(({ primary }) => primary),
    ['mn1.xl.test.', 'mn1.xl.test.'],
  );
});

test('a zone that already names this node, in any domain, needs no update', async (t) => {
  t.same(commands('xcatmn.campus. root.xcatmn.campus.', ['xcatmn.campus.']), []);
});

test('a new name replaces the old one in the SOA and NS records, whichever still has it', async (t) => {
  const renamed = (soa: string, server: string) => {
    const records = parseDnsRecords(`xl.test. 60 IN SOA ${soa} 7 1 2 3 4\nxl.test. 60 IN NS ${server}`);
    return nsRenameUpdates('xl.test.', records, 'xcatmn', 'head.xl.test.').flatMap((update) => update.commands);
  };
  t.same(renamed('xcatmn.xl.test. root.xcatmn.xl.test.', 'head.xl.test.'), [
    'update add xl.test. 86400 SOA head.xl.test. root.head.xl.test. 8 1 2 3 4',
  ]);
  t.same(renamed('xcatmn.xl.test. admin.xl.test.', 'xcatmn.xl.test.'), [
    'update add xl.test. 86400 SOA head.xl.test. admin.xl.test. 8 1 2 3 4',
    'update add xl.test. 86400 NS head.xl.test.',
    'update delete xl.test. NS xcatmn.xl.test.',
  ]);
  t.same(renamed('ns.xl.test. root.ns.xl.test.', 'xcatmn2.xl.test.'), []);
  t.same(nsRenameUpdates('xl.test.', [], 'xcatmn', 'head.xl.test.'), []);
});
