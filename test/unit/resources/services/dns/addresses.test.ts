import { test } from 'tap';
import {
  makednsInterfaces,
  namedConfigForVips,
  parseIpRoutes,
} from '../../../../../lib/resources/services/dns/addresses';

const virtual = ['10.0.0.100', '10.1.0.100'].map((ip) => ({ ip, prefix: 24 }));
const onLink = (net: string) => ({ dst: `${net}.0/24`, prefsrc: `${net}.1` });
const routes = (...further: object[]) =>
  parseIpRoutes(JSON.stringify([...further, ...['10.0.0', '10.1.0', '10.2.0'].map(onLink)]));
const sources = (ip: string) => `notify-source ${ip}; transfer-source ${ip}; query-source address ${ip};`;
const server = (network: string, ip: string) => `server ${network} { ${sources(ip)} }; /* xcatha */\n`;
const both = server('10.0.0.0/24', '10.0.0.100') + server('10.1.0.0/24', '10.1.0.100');

function corrected(text: string, addresses = virtual, table = routes()): string {
  return namedConfigForVips(new Map([['named.conf', text]]), addresses, table).get('named.conf') ?? text;
}

test('named sends from the virtual address of the network that a peer is reached through', async (t) => {
  const text = 'options { };\n';
  t.equal(corrected(text), text + both);
  t.equal(
    corrected(text, virtual, routes({ dst: 'default', gateway: '10.2.0.254' })),
    text + both,
    'not through a public network',
  );
  const routed = routes({ dst: 'default', gateway: '10.0.0.254' }, { dst: 'default', gateway: '10.2.0.254' });
  t.equal(
    corrected(text, virtual, routed),
    text + server('0.0.0.0/0', '10.0.0.100') + both + server('10.2.0.0/24', '*') + server('127.0.0.0/8', '*'),
    'other networks are exempt from a default route',
  );
});

test("the site's server statements get the missing source options and keep their own", async (t) => {
  const own =
    'server 10.0.0.0/24 { notify-source 10.0.0.7; };\nserver 10.1.0.9 { keys { k; }; };\n// server 10.1.0.0/24 { };\n';
  const text = corrected(`options { query-source port 53; };\n${own}`).replaceAll(' /* xcatha */', '');
  t.same(text.split('\n').slice(1, -1), [
    'server 10.0.0.0/24 { transfer-source 10.0.0.100; notify-source 10.0.0.7; };',
    'server 10.1.0.9 { notify-source 10.1.0.100; transfer-source 10.1.0.100; keys { k; }; };',
    '// server 10.1.0.0/24 { };',
    'server 10.1.0.0/24 { notify-source 10.1.0.100; transfer-source 10.1.0.100; };',
  ]);
});

test('a list of addresses to listen on gets the main virtual address, and the others of its networks', async (t) => {
  const added = (list: string) => corrected(`options { ${list} };\n`, virtual, []).match(/[\d.]+(?=; \/\* xcatha)/g);
  t.same(added('listen-on { 127.0.0.1; 10.0.0.1; 10.1.0.1; };'), ['10.0.0.100', '10.1.0.100']);
  t.same(added('listen-on port 53 { 127.0.0.1; };'), ['10.0.0.100']);
  for (const list of [
    'listen-on { 10.0.0.100; };',
    'listen-on { any; };',
    'listen-on port 5353 { 10.0.0.1; };',
    'listen-on-v6 { ::1; };',
  ])
    t.equal(added(list), null, list);
});

test('named also listens on a virtual address in a new network, if site.dnsinterfaces has its interface', async (t) => {
  const files = new Map([['named.conf', 'listen-on { 10.0.0.100; };']]);
  t.equal(
    namedConfigForVips(files, virtual, [], virtual).get('named.conf'),
    'listen-on { 10.1.0.100; /* xcatha */ 10.0.0.100; };',
  );
  const interfaces = (value: string) => makednsInterfaces(value, ['10.0.0.1'], '10.0.0.1 MN1\n10.0.0.5 sn1\n');
  t.same(interfaces('eth0,eth1'), ['eth0', 'eth1']);
  t.same(interfaces('sn1|eth1;mn1|eth2;eth3'), ['eth2']);
  t.same(interfaces('10.0.0.1|eth2'), ['eth2']);
  t.same(interfaces('sn1|eth1'), []);
});

test('the correction is idempotent, and is undone when there are no virtual addresses', async (t) => {
  const text = 'options {\n\tlisten-on {\n\t\t10.0.0.1;\n\t};\n};\nserver 10.0.0.9 { keys { k; }; }; # caf\xe9\n';
  const once = corrected(text);
  t.not(once, text);
  t.equal(corrected(once), once);
  t.equal(corrected(once, []), text);
});

test('duplicates of the virtual address are removed from a listen-on list', async (t) => {
  const listening = (list: string) => corrected(`listen-on {${list} };`, virtual, []);
  t.equal(
    listening(' 10.0.0.100; /* xcatha */ 10.0.0.100; 10.0.0.1; 10.0.0.100;'),
    'listen-on { 10.0.0.100; 10.0.0.1; };',
  );
  t.equal(listening(' 10.0.0.100; # a\n10.0.0.100;'), 'listen-on { 10.0.0.100; # a\n };');
});

test("a new server statement copies the settings of the site's statement that it overrides", async (t) => {
  const own = 'SERVER 10/8 { keys k; # ours\n};\nserver 10.1.0.0/16 { keys { "l"; }; notify-source 10.1.0.7; };\n';
  const text = corrected(own);
  t.match(text, `server 10.0.0.0/24 { ${sources('10.0.0.100')} keys k; };`);
  t.match(text, /server 10.1.0.0\/24 \{ transfer-source .* keys \{ "l"; \}; notify-source 10.1.0.7; \};/);
  t.equal(corrected(text, []), own);
});

test('the main address comes first in a listen-on list that may exclude it', async (t) => {
  const isAdded = (list: string) => corrected(`listen-on { ${list} };`, virtual, []).includes('{ 10.0.0.100; /*');
  for (const list of ['!10.0.0.100; any;', '! 10/8; ANY;', '!ours; any;', '!{ 10.0.0.0/24; }; any;', '!localnets;'])
    t.ok(isAdded(list), list);
  for (const list of ['!10.0.0.2; ANY;', '10.0.0.0/24;']) t.notOk(isAdded(list), list);
});
