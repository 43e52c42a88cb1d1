import { EventEmitter } from 'node:events';
import { symlinkSync } from 'node:fs';
import { type Test, test } from 'tap';
import { parseApacheListing } from '../../../lib/host/programs/apache';
import { Deadline } from '../../../lib/ocf/deadline';
import { machine } from '../agents/machine';

const lib = '../../../lib';
const settings = { ip: '10.88.0.100', extraVips: [], directory: '/shared', attachments: [{ path: '/install' }] };
const xcat = 'Listen 80\n#  13:\nAliasMatch ^/install/(.*)$ "/install/$1"\n';

/** The findings of a passive node, given each node's Apache listing and an image with this pkgdir. */
async function faults(t: Test, pkgdir: string, active: string, passive: string): Promise<string[]> {
  const { webRequirements, webFindings } = t.mockRequire(`${lib}/readiness/web-server`, {
    [`${lib}/host/programs/apache`]: { apacheConfiguration: async () => parseApacheListing(active) },
  });
  const needs = await webRequirements(
    'apachectl',
    80,
    settings,
    { linuximage: [{ imagename: 'compute', pkgdir }] },
    Deadline.in(1000),
  );
  return webFindings(needs, parseApacheListing(passive), settings, 'mn1').map(({ evidence }) => evidence);
}

test('an Apache alias or link that only the active node has is reported', async (t) => {
  const local = t.testdir({ repos: { el9: {} }, www: {}, empty: {} });
  const alias = `${xcat}Alias "/repos" ${local}/repos\n`;
  for (const pkgdir of ['/install/el9,/repos/el9', 'http://10.88.0.100/repos/el9/']) {
    t.same(await faults(t, pkgdir, alias, xcat), [
      `the web server would not serve /repos/el9/ from ${local}/repos/el9`,
    ]);
    t.same(await faults(t, pkgdir, alias, alias), []);
  }
  t.same(await faults(t, 'http://mirror.test/repos/el9/', alias, xcat), [], 'nodes do not get it from this server');
  t.match(await faults(t, '', `${xcat}Alias /x /install/x`, xcat), [/serve \/x from \/install\/x$/], 'shared data');
  symlinkSync('/install/y', `${local}/www/y`);
  const root = (name: string) => `${xcat}<VirtualHost *:80>\n  DocumentRoot ${local}/${name}\n</VirtualHost>\n`;
  t.match(await faults(t, '', root('www'), root('empty')), [/serve \/y from \/install\/y$/]);
  t.same(await faults(t, '', root('www'), root('www')), []);
  const atOwn = `${xcat}<VirtualHost 10.88.0.2:80>\n  Alias /repos ${local}/repos\n</VirtualHost>\n`;
  t.equal((await faults(t, '/repos/el9', alias, atOwn)).length, 1, "in a virtual host of the node's own address");
});

test('a configuration that moves with the management node is not compared', async (t) => {
  t.same(await faults(t, '', `${xcat}# In file: /install/web.conf\nAlias /x /install/x\n`, xcat), []);
});

test('the web server has to listen at the virtual address', async (t) => {
  const listening = (address: string) => faults(t, '/install/el9', xcat, xcat.replace('80', address));
  for (const address of ['80', '*:80', '0.0.0.0:80', '[::]:80 http', '10.88.0.100:80'])
    t.same(await listening(address), [], address);
  for (const address of ['10.88.0.2:80', '8080', '[::1]:80'])
    t.same(await listening(address), ['the web server would not listen at 10.88.0.100, port 80'], address);
});

test('a port that only the active node listens on is reported if it is served on a virtual address', async (t) => {
  const restApi = `${xcat}Listen 443 https\n`;
  t.same(await faults(t, '', restApi, xcat), ['the web server would not listen at 10.88.0.100, port 443']);
  t.match(await faults(t, '', restApi, `${xcat}Listen 10.88.0.2:443\n`), [/port 443$/]);
  t.same(await faults(t, '', restApi, `${xcat}Listen [::]:443\n`), []);
  t.same(await faults(t, '', `${xcat}Listen 127.0.0.1:8080\n`, xcat), []);
});

/** How the active node treats a connection: it accepts it after so many ms, refuses it, or never answers. */
type Reception = number | 'refused' | 'dropped';

/** Which of its blocked ports 80 and 443 a passive node excuses. The web server's additional ports are 443 and 9443. */
function excusedPorts(t: Test, active: Record<number, Reception>, blockedBefore: number[] = []) {
  t.capture(require('node:net'), 'connect', ({ port }) => {
    const socket = Object.assign(new EventEmitter(), {
      destroy: () => {},
      setTimeout: (ms: number, expire: () => void) => setTimeout(expire, ms),
    });
    const reception = active[port];
    if (reception === 'refused') setTimeout(() => socket.emit('error', new Error('ECONNREFUSED')), 1);
    else if (reception !== 'dropped') setTimeout(() => socket.emit('connect'), reception);
    return socket;
  });
  const { portsClosedOnBoth } = require(`${lib}/readiness/web-server`);
  machine(t, { simulatedTime: true });
  const ports = (...numbers: number[]) => numbers.map((port) => ({ port }));
  const web = { port: 80, otherPorts: ports(443, 9443) };
  return portsClosedOnBoth(web, ports(80, 443), '127.0.0.1', ports(...blockedBefore));
}

for (const [title, active, expected] of [
  ['accepts', { 80: 1, 443: 1 }, { closed: [], untested: [] }],
  ['accepts after 7 s', { 80: 1, 443: 7000 }, { closed: [], untested: [] }],
  ['refuses', { 80: 'refused', 443: 'refused' }, { closed: [443], untested: [] }],
  ['drops, while its main port accepts', { 80: 1, 443: 'dropped' }, { closed: [443], untested: [] }],
  ['is silent at, as at its main port', { 80: 'dropped', 443: 'dropped' }, { closed: [443], untested: [443] }],
] as const) {
  test(`a blocked additional port that the active node ${title}`, async (t) => {
    t.strictSame(await excusedPorts(t, active), expected);
  });
}

test('a port that was a fault stays one while the active node is silent', async (t) => {
  t.strictSame(await excusedPorts(t, { 80: 'dropped', 443: 'dropped' }, [443]), { closed: [], untested: [443] });
});

test('a wildcard Listen covers a virtual address that the passive node does not know yet', async (t) => {
  const { webFindings } = require(`${lib}/readiness/web-server`);
  const needs = { port: 80, addresses: ['10.88.0.101'], urls: [] };
  t.same(webFindings(needs, parseApacheListing(xcat), settings, 'mn1'), []);
});
