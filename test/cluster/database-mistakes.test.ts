import { test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { check } from './support/check-results';
import { Site } from './support/site';
import { statusOn } from './support/status-text';

// Mistakes with xCAT's database server that the other node would share.

const limitMs = 240_000;
const file = '/etc/postgresql/15/main/conf.d/site.conf';

let site: Site;
let active: LabNode;

const status = async (node = active) => (await statusOn(node)).stdout;
const reports = (said: RegExp, node = active) =>
  waitUntil(async () => said.test(await status(node)), limitMs, `status says ${said}`);
const deactivate = () => active.exec(['xcatha-failover', '--deactivate'], { timeoutMs: limitMs });
const runOf = (unit: string) => active.run(['systemctl', 'show', '--property=InvocationID', unit]);

test('a pair is set up on PostgreSQL', async (t) => {
  site = await Site.fresh('db-mistakes', (line) => t.comment(line), { engine: 'postgresql', movedBy: 'setup' });
  for (const node of ['mn1', 'mn2']) await site.setUp(node);
  active = await site.waitActive();
  await t.resolves(site.waitServed());
});

test("while the database rejects xCAT's password, no node is ready and a move is refused", async (t) => {
  await active.run(['runuser', '-u', 'postgres', '--', 'psql', '-c', "ALTER ROLE xcatadm PASSWORD 'another'"]);
  t.match(await deactivate(), { code: 2, stderr: /no start can succeed: .*password authentication failed/ });
  await reports(/no start can succeed: \[db-access\]/, site.other(active));
  t.match(await status(), /a takeover by mn\d is blocked/);
  const finding = async () => (await check(active)).find(({ id }) => id === 'database-answers');
  t.match(await finding(), {
    state: 'problem',
    advice: /write the new one into \/etc\/xcat\/cfgloc .* after the second \|/,
  });
  const [restart = 'false'] = /(?<=run there: )[^;]*/.exec((await finding())?.advice ?? '') ?? [];
  await active.run(['sed', '-i', 's/|[^|]*$/|another/', '/etc/xcat/cfgloc']);
  await active.run(['sh', '-c', restart], { timeoutMs: limitMs });
  t.match(await finding(), { state: 'ok' });
  await waitUntil(async () => !(await status()).includes('db-access'), limitMs, 'the monitor has seen the repair');
});

test('a PostgreSQL configuration error causes no failover, also when Pacemaker or the retry timer restarts the server', async (t) => {
  const dns = await runOf(site.names.named);
  await active.writeFile(file, 'max_connections = 1,000\n');
  t.match(await deactivate(), { code: 2, stderr: /no start can succeed: .*site\.conf:1: syntax error/ });

  await active.exec(['systemctl', 'restart', 'postgresql@15-main']);
  await reports(/site\.conf:1: syntax error; PostgreSQL is down/);
  t.notMatch(await active.run(['cibadmin', '--query']), /fail-count-/);

  await active.exec(['crm_resource', '--restart', '--resource', 'xcat-db', '--timeout', '30s'], { timeoutMs: limitMs });
  await reports(/start of xcat-db on \w+: \[db-config\] \S+site\.conf:1: /);
  const retries = async () =>
    (await active.run(['journalctl', '-u', 'xcatha-retry'])).split('clearing the fail').length - 1;
  // The second retry is the one that lets a group try the other node.
  await waitUntil(async () => (await retries()) >= 2, limitMs, 'two retries');
  await active.run(['crm_resource', '--wait'], { timeoutMs: limitMs });

  await active.run(['rm', file]);
  t.equal((await site.waitActive()).name, active.name);
  await site.waitServed();
  t.equal(await runOf(site.names.named), dns, 'DNS was never interrupted');
});
