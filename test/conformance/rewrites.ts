import { readFileSync, writeFileSync } from 'node:fs';
import fc from 'fast-check';
import { test } from 'tap';
import { Deadline } from '../../lib/ocf/deadline';
import { noLog } from '../../lib/ocf/log';
import { checkConfiguration, checkNewConfig } from '../../lib/resources/services/data/checkers';
import { readdressDaemon } from '../../lib/resources/services/data/daemon-configs';
import { readdressIfValid } from '../../lib/resources/services/data/peer-addresses';
import { unknownSite } from '../../lib/xcat/client';
import { rewritten, servers, spellings } from '../unit/resources/services/data/rewrite-samples';

// The rewrites of the site's files, judged by the real dhcpd, kea-dhcp4 and named-checkconf.

const deadline = Deadline.in(280_000);
const paths = { dhcpd: '/etc/dhcp/dhcpd.conf', 'kea-dhcp4': '/etc/kea/kea-dhcp4.conf', named: '/etc/bind/named.conf' };

for (const server of servers) {
  const file = { server, path: paths[server] };

  test(`${server} accepts the rewritten sample in any spelling`, async (t) => {
    for (const text of await fc.sample(spellings(server), { seed: 49, numRuns: 5 })) {
      writeFileSync(file.path, rewritten(server, text), 'latin1');
      t.equal(await checkConfiguration(file, deadline), 'accepted');
    }
  });

  test(`${server} checks the new text of an included file before it is installed`, async (t) => {
    const included = `${file.path} part`;
    const valid = readFileSync(file.path, 'latin1');
    writeFileSync(file.path, server === 'kea-dhcp4' ? `<?include "${included}"?>` : `include "${included}";`);
    writeFileSync(included, 'as it was');
    const rejectionOf = (text: string) => checkNewConfig(file, new Map([[included, text]]), deadline);
    t.equal(await rejectionOf(valid), undefined);
    t.match(await rejectionOf('\n\nnonsense 1;\n'), { file: included, line: 3 });
    t.equal(readFileSync(included, 'latin1'), 'as it was');
  });
}

test('a rewrite that Kea rejects is installed neither by the set-up nor by a move', async (t) => {
  const [path, text] = [
    paths['kea-dhcp4'],
    '{ "Dhcp4": { "subnet4": [ { "subnet": "10.0.0.0/24", "next-server": "10.0.0.1" } ] } }',
  ];
  const wrong = new Map([['10.0.0.1', 'fd00::100']]);
  writeFileSync(path, text);
  await t.rejects(readdressDaemon('kea-dhcp4-server', unknownSite, wrong, deadline), /kea-dhcp4 would reject/);
  t.equal(readFileSync(path, 'latin1'), text);
  const hosts = { servers: wrong, listeners: wrong };
  t.equal(await readdressIfValid({ path, text }, hosts, 'dhcpd', { deadline, log: noLog }), text);
});

test('Kea may be told to listen on a virtual address that has not started yet', async (t) => {
  const path = paths['kea-dhcp4'];
  const text = '{ "Dhcp4": { "interfaces-config": { "interfaces": [ "lo/10.0.0.100" ] } } }';
  t.equal(await checkNewConfig({ server: 'kea-dhcp4', path }, new Map([[path, text]]), deadline), undefined);
});
