import { test } from 'tap';
import { Deadline } from '../../../lib/ocf/deadline';
import { readinessFactQueries } from '../../../lib/readiness/facts';
import { machine } from '../agents/machine';
import { clusterOf } from '../commands/check/samples';

const mount = `<primitive id="fs" class="ocf" provider="heartbeat" type="Filesystem"><instance_attributes id="i">
  <nvpair id="d" name="directory" value="/shared"/><nvpair id="t" name="fstype" value="xfs"/>
</instance_attributes></primitive>`;
const needs = {
  services: [{ name: 'http', units: ['httpd'], programs: [], users: [], groups: [], sockets: [] }],
  locales: ['de_DE.UTF-8'],
  web: { port: 80, addresses: [], urls: [] },
};

test('a program that times out leaves a readiness fact unknown, and one that fails gives an answer', async (t) => {
  const cluster = await clusterOf({ cib: (text) => text.replace('</resources>', `${mount}$&`) });
  let answer: { code: number; stderr: string } | null = null;
  const names = ['ldd', 'locale', 'modprobe', 'httpd'];
  machine(t, {
    files: Object.fromEntries(names.map((name) => [`/usr/sbin/${name}`, ''])),
    programs: Object.fromEntries(names.map((name) => [name, () => answer])),
  });
  const exchanged = { activeNode: 'mn2', needs, blocked: [], clockAhead: 0 };
  const settings = { directory: '/shared/xcat', attachments: [] };
  const within = (ms: number) =>
    readinessFactQueries(async () => exchanged as never, cluster, settings as never, Deadline.in(ms));
  for (const name of ['programFaults', 'missingLocales', 'mountNeeds', 'webServerError', 'webFaults'])
    t.match(await within(50)[name](), { why: /timed out/ }, name);

  answer = { code: 1, stderr: 'Cannot set LC_ALL' };
  const facts = within(60_000);
  t.strictSame(await facts.programFaults(), { known: [] });
  t.strictSame(await facts.missingLocales(), { known: ['de_DE.UTF-8'] });
  t.match(await facts.mountNeeds(), { known: { types: ['xfs'] } });
  t.match(await facts.webServerError(), { known: { command: 'httpd -t' } });
  t.strictSame(await facts.webFaults(), { known: [] });
});
