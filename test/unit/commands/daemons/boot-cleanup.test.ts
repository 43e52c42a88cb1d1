import { type Test, test } from 'tap';
import { runBootCleanup } from '../../../../lib/commands/daemons/boot-cleanup';
import { machine } from '../../agents/machine';
import { recorded } from '../check/samples';

const cib = recorded('cib-fenced.xml');
const setUp = { '/var/lib/xcatha/set.json': '{"set":"our-set"}', '/var/lib/pacemaker/cib/cib.xml': cib };
const services = ['chrony', 'goconserver', 'kea-dhcp-ddns-server', 'kea-dhcp4-server'];

/** Boots a node on which these units are enabled. Returns the services that run, and those that are still enabled. */
async function boot(t: Test, files: Record<string, string>, enabled: readonly string[]) {
  const units = Object.fromEntries(services.map((unit) => [unit, { processes: [unit] }]));
  const { systemd } = machine(t, { files, units });
  for (const verb of ['enable', 'start']) systemd.systemctl([verb, ...enabled], '');
  t.equal(await runBootCleanup((line) => t.comment(line)), 0);
  return [systemd.running(), services.filter((unit) => systemd.systemctl(['is-enabled', unit], '') === 'enabled')];
}

test('units that xCAT enabled just before a crash do not start, now or at the next boot', async (t) => {
  t.strictSame(await boot(t, setUp, ['pacemaker', ...services]), [['chrony'], ['chrony']]);
});

test('a service that the site runs itself is left alone', async (t) => {
  const except = '$&<instance_attributes id="a"><nvpair id="b" name="except" value="consoles"/></instance_attributes>';
  const files = { ...setUp, '/var/lib/pacemaker/cib/cib.xml': cib.replace('type="xcat-services">', except) };
  t.strictSame(await boot(t, files, ['pacemaker', 'goconserver']), [['goconserver'], ['goconserver']]);
});

for (const [name, value, expected] of [
  ['services', 'dhcpd', ['goconserver']],
  ['services', 'dhcpd,nmaed', ['goconserver']],
  ['except', 'consoels', ['goconserver', 'kea-dhcp4-server']],
] as const) {
  test(`with ${name}=${value}, no service is stopped that the site may have excluded`, async (t) => {
    const pair = `$&<instance_attributes id="a"><nvpair id="b" name="${name}" value="${value}"/></instance_attributes>`;
    const files = { ...setUp, '/var/lib/pacemaker/cib/cib.xml': cib.replace('type="xcat-services">', pair) };
    t.strictSame(await boot(t, files, ['pacemaker', 'goconserver', 'kea-dhcp4-server']), [expected, expected]);
  });
}

test('boot cleanup changes nothing on a node that is not set up', async (t) => {
  const files = { '/var/lib/pacemaker/cib/cib.xml': cib };
  t.strictSame(await boot(t, files, ['pacemaker', ...services]), [services, services]);
});

test('boot cleanup changes nothing on a node that boots without Pacemaker', async (t) => {
  t.strictSame(await boot(t, setUp, services), [services, services]);
});

const withRecord = (name: string) => ({ ...setUp, [`/run/resource-agents/xcatha/${name}.json`]: '{}' });

// The guard of the disk runs earlier in the boot. The others remain on a passive node, where an administrator may repeat the cleanup.
for (const record of ['flagged-device+8%3A16', 'ssh-networks', 'host-file-readings', 'xcatha-reported-shared']) {
  test(`the record ${record} does not prevent the cleanup`, async (t) => {
    t.strictSame(await boot(t, withRecord(record), ['pacemaker', ...services]), [['chrony'], ['chrony']]);
  });
}

for (const record of ['vip', 'vip+xcat-vip-10.1.0.100', 'shareddata', 'db', 'services', 'services=leaving']) {
  test(`nothing is cleaned up while a resource has the record ${record}`, async (t) => {
    t.strictSame(await boot(t, withRecord(record), ['pacemaker', ...services]), [services, services]);
  });
}
