import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { askFirewalld } from '../../../../lib/host/network/firewalld';
import { Deadline } from '../../../../lib/ocf/deadline';
import { servicePorts } from '../../../../lib/readiness/requirements';
import { serviceNames } from '../../../../lib/resources/services/catalogue';
import { unknownSite } from '../../../../lib/xcat/client';
import { machine, type Program } from '../../agents/machine';
import { sourceTree } from '../../support';

const definition = readFileSync(join(sourceTree, 'packaging/firewalld/xcatha.xml'), 'utf8');
const shipped = [...definition.matchAll(/protocol="(\w+)" port="(.*?)"/g)].map(([, kind, port]) => `${port}/${kind}`);
const known = {
  ssh: 'ports: 22/tcp',
  dns: 'ports: 53/tcp 53/udp',
  site: 'ports: \n  includes: dns',
  xcatha: `ports: ${shipped.join(' ')}`,
};
const usual = [
  { protocol: 'udp', port: 53 },
  { protocol: 'tcp', port: 3001 },
] as const;

const zone = (name: string, ...lines: string[]) => `${name}\n  ${[...lines, 'source-ports: 53/udp'].join('\n  ')}\n\n`;
const rich = (...rules: string[]) => zone('public', `rich rules: \n\trule ${rules.join('\n\trule ')}`);

function verdict(t: Test, zones: string, ports: Parameters<typeof askFirewalld>[1] = usual, services: object = known) {
  const program: Program = (args) => {
    const [option, name] = args.at(-1).split('=');
    if (option === '--list-all-zones') return zone('trusted', 'target: ACCEPT', 'interfaces: eth1') + zones;
    if (option === '--get-default-zone') return 'public\n';
    return name in services ? `${name}\n  ${services[name]}\n` : { code: 101, stderr: 'INVALID_SERVICE' };
  };
  machine(t, { programs: { 'firewall-cmd': program } });
  return askFirewalld({ nic: 'eth0', ip: '10.0.0.1', prefix: 24 }, ports, Deadline.in(60_000));
}

test('blocked ports are determined from the firewalld zone that applies to the network', async (t) => {
  const closed = zone('public (default, active)', 'target: default', 'services: ssh');
  const cases: readonly [zones: string, blocked: number[], zone?: string][] = [
    [closed, [53, 3001]],
    [zone('public', 'services: ssh site'), [3001]],
    [zone('public', 'ports: 53/tcp 3000-3010/tcp'), [53]],
    [zone('public', 'protocols: udp'), [3001]],
    [zone('public', 'services: dns') + zone('work (active)', 'interfaces: eth2 eth0'), [53, 3001], 'work'],
    [closed + zone('nodes', 'target: ACCEPT', 'interfaces: eth0'), [], 'nodes'],
    [closed + zone('nodes', 'sources: 10.0.0.0/255.255.0.0', 'services: dns'), [3001], 'nodes'],
    [closed + zone('nodes', 'sources: ipset:nodes', 'services: dns'), [3001]],
    [closed + zone('peer', 'target: ACCEPT', 'sources: 10.0.0.2 10.0.0.3/32 10.1.0.0/24'), [53, 3001]],
    [rich('service name="dns" accept', 'port port="3001" protocol="tcp" reject'), [3001]],
    [rich('port port="3001" protocol="tcp" accept', 'icmp-type name="echo-request" accept'), [53]],
    [rich('family="ipv4" source address="10.0.0.128/25" accept'), []],
    [rich('family="ipv4" source address="10.0.0.2" accept', 'protocol value="icmp" accept'), [53, 3001]],
  ];
  for (const [index, [zones, blocked, name = 'public']] of cases.entries()) {
    await t.test(`case ${index} gives the zone ${name} and its blocked ports`, async (t) => {
      const found = await verdict(t, zones);
      t.strictSame([found.blocked.map(({ port }) => port), found.zone], [blocked, name]);
    });
  }
});

const add = 'firewall-cmd --permanent --zone=public --add-';

test('the shipped firewalld service covers the default ports, and other ports are added separately', async (t) => {
  const ports = serviceNames.flatMap((name) => servicePorts(name, unknownSite));
  const { commands } = await verdict(t, zone('public'), [...ports, { protocol: 'tcp', port: 5432 }]);
  t.strictSame(commands, [`${add}service=xcatha`, `${add}port=5432/tcp`, 'firewall-cmd --reload']);
});

test('a service that firewalld does not know is not advised', async (t) => {
  const { commands } = await verdict(t, zone('public'), usual, {});
  t.strictSame(commands, [`${add}port=53/udp`, `${add}port=3001/tcp`, 'firewall-cmd --reload']);
});
