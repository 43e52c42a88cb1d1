import { test } from 'tap';
import type { LabNode } from '../lab';
import { installPgdg } from '../lab/pgdg';
import { removeAndServeAlone, tablesOf } from './scenarios/removal';
import { problemsOf } from './support/check-results';
import { Site } from './support/site';

// A Red Hat site with PostgreSQL from the PGDG packages, in two versions, and with BIND in a chroot.

const units = ['postgresql-13', 'postgresql-15'];

test('PostgreSQL from the PGDG packages is set up, moves, and stays after the removal', async (t) => {
  const choices = { profile: 'rhel9', engine: 'postgresql', movedBy: 'setup' } as const;
  const site = await Site.fresh('pgdg', (line) => t.comment(line), choices);
  t.teardown(() => site.lab.down());
  const [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  for (const node of [mn1, mn2]) await installPgdg(node, ['13', '15']);
  await mn2.run(['systemctl', 'enable', 'postgresql-15']);

  await mn1.run(['cp', '/usr/lib/systemd/system/named.service', '/usr/lib/systemd/system/named-chroot.service']);
  await mn1.run(['systemctl', 'enable', 'named-chroot']);
  await t.rejects(site.setUp('mn1'), /named-chroot is not supported.*systemctl disable --now named-chroot/s);
  t.match((await mn1.exec(['xcatha-setup', 'check'])).stdout, /problem +services-named/);
  await mn1.run(['systemctl', 'disable', '--now', 'named-chroot']);

  await site.setUp('mn1');
  await site.setUp('mn2');
  const first = await site.waitActive();
  const second = site.other(first);
  t.equal(await states(first, 'is-active'), 'inactive active');
  t.equal(await states(mn2, 'is-enabled'), 'disabled disabled');

  // What an upgrade leaves behind: older data with the same port.
  const old = '/var/lib/pgsql/13/data';
  await first.run(['runuser', '-u', 'postgres', '--', 'mkdir', `${old}/global`]);
  await first.writeFile(`${old}/PG_VERSION`, '13\n');
  await first.run(['touch', '--date=2020-01-01', `${old}/global/pg_control`]);
  await site.defineComputeNode(first, 'cn2', 12);
  const tables = await tablesOf(site, first);
  await first.run(['crm_resource', '--wait', '--timeout=240'], { timeoutMs: 250_000 });
  for (const node of site.lab.nodes) t.same(await problemsOf(node), [], node.name);

  await site.move(second.name);
  t.equal(await states(second, 'is-active'), 'inactive active');
  t.equal(await tablesOf(site, second), tables);

  await removeAndServeAlone(t, site, second, tables);
  t.equal(await states(second, 'is-enabled'), 'disabled enabled', 'only the version in use starts at boot');
});

async function states(node: LabNode, verb: string): Promise<string> {
  return (await node.exec(['systemctl', verb, ...units])).stdout.trim().replace('\n', ' ');
}
