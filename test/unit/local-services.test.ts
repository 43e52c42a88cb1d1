import { type Test, test } from 'tap';
import { startUnit } from '../../lib/host/programs/units';
import { networkServices, servicesWritingTo, stopServices } from '../../lib/local-services';
import { Deadline } from '../../lib/ocf/deadline';
import { unknownSite } from '../../lib/xcat/client';
import { machine } from './agents/machine';

const names = ['apache2', 'named', 'isc-dhcp-server', 'xcatd'];

async function runningSite(t: Test, files: Readonly<Record<string, string>> = {}) {
  const node = machine(t, { files, units: Object.fromEntries(names.map((name) => [name, { processes: [name] }])) });
  for (const name of names) await startUnit(name, Deadline.in(60_000));
  node.changes();
  return node;
}

test('xcatd stops first, and the web server only after DHCP', async (t) => {
  const node = await runningSite(t);
  await stopServices('sqlite');
  const stopped = node.changes().flatMap((change) => /^systemctl stop (\S+)\.service$/.exec(change)?.[1] ?? []);
  t.strictSame([stopped[0], stopped.at(-1), stopped.length], ['xcatd', 'apache2', 4]);
});

test('the network services can be kept running', async (t) => {
  const node = await runningSite(t);
  await stopServices('sqlite', networkServices());
  t.strictSame(node.systemd.running(), ['apache2', 'named', 'isc-dhcp-server']);
});

test('a service writes to a path if it keeps a dynamic zone or uploads there, not if it reads a zone', async (t) => {
  await runningSite(t, {
    '/etc/bind/named.conf': `zone "a.test" { type master; file "/srv/static/db.a"; };
      zone "b.test" { type master; file "/srv/dynamic/db.b"; allow-update { key xcat_key; }; };`,
    '/srv/static/db.a': '',
    '/srv/dynamic/db.b': '',
  });
  t.strictSame(servicesWritingTo(['/tftpboot', '/srv/static'], unknownSite), []);
  for (const path of ['/srv', '/srv/dynamic', '/srv/dynamic/db.b'])
    t.strictSame(servicesWritingTo([path], unknownSite), ['named'], path);
  t.strictSame(servicesWritingTo(['/tftpboot'], { ...unknownSite, tftpFlags: '-v -lc -s /tftpboot' }), ['tftp']);
});
