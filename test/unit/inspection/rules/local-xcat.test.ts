import { chmodSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { type Test, test } from 'tap';
import { databasePassword } from '../../../../lib/commands/setup/database-preflight';
import { inventoryText } from '../../../../lib/inspection/facts/local-xcat';
import { unsharedPaths } from '../../../../lib/inspection/facts/unshared-paths';
import { joinDirectionProblem, remoteDatabaseProblem } from '../../../../lib/inspection/rules/local-xcat';
import { Deadline } from '../../../../lib/ocf/deadline';
import { printed } from '../../support';

test('the plan summarises the adopted xCAT data in one line', async (t) => {
  const rows = { nodelist: 212, site: 40 };
  t.equal(
    inventoryText({ nodes: 212, rows, changed: '2026-12-16T17:02:11.000Z' }),
    '212 nodes defined (rows: nodelist 212, site 40); last changed 2026-12-16 17:02 UTC',
  );
  t.equal(inventoryText({ nodes: 0, rows: { site: 38 } }), 'no node defined (rows: site 38)');
  t.match(inventoryText(undefined), /contents are unknown/);
});

test('a node is refused if its own xCAT has many more nodes than the shared one', async (t) => {
  const problem = (own: number, shared: number) => printed(joinDirectionProblem)(own, shared, '/shared', 'mn2');
  for (const [own, shared] of [
    [0, 0],
    [1, 1],
    [200, 210],
    [210, 200],
    [3, 2],
  ] as const)
    t.equal(problem(own, shared), undefined, `${own} beside ${shared}`);
  t.match(
    problem(212, 0),
    /knows 212 nodes, that on \/shared, taken from mn2, none: .*set-up, on mn2.*--give-up-own-data/,
  );
  t.match(problem(1, 0), /knows 1 node, /);
  t.match(problem(212, 3), /taken from mn2, 3: /);
});

test('paths and links that lead outside the copied data are reported', async (t) => {
  const top = t.testdir({ install: { rhels9: {}, images: { own: {} }, file: '' }, data: { rhels8: {} } });
  const install = join(top, 'install');
  symlinkSync(join(top, 'data/rhels8'), join(install, 'rhels8'));
  symlinkSync('../../data/rhels8', join(install, 'images/old'));
  for (const target of ['rhels9', '/usr', '/nowhere']) symlinkSync(target, join(install, `to${basename(target)}`));
  const places = ['/data/install', `${install}/images`, '/proc/shared/more'].map((path) => ({
    namedBy: 'the site table',
    path,
    kind: 'data' as const,
  }));
  const found = await unsharedPaths(
    places,
    { directory: '/proc/shared', paths: [install], isAttached: false },
    Deadline.in(60_000),
    [install],
  );
  t.strictSame(
    found.map(({ namedBy, path }) => `${namedBy} leads to ${path}`),
    [
      'the site table leads to /data/install',
      `${install}/images/old leads to ${top}/data/rhels8`,
      `${install}/rhels8 leads to ${top}/data/rhels8`,
      `${install}/tonowhere leads to /nowhere`,
    ],
  );
});

test('a database on another host is refused', async (t) => {
  const held = [{ nic: 'eth0', ip: '10.0.0.1', prefix: 24, label: undefined }];
  const problem = (host: string) => printed(remoteDatabaseProblem)(host, { held, hosts: '' });
  t.match(problem('10.0.9.9'), /database is on 10\.0\.9\.9 .*move it to a server of this node/);
  for (const host of ['10.0.0.1', 'localhost', '127.0.0.1']) t.equal(problem(host), undefined, host);
});

function fileWith(t: Test, text: string, mode = 0o600): string {
  const file = join(t.testdir({}), 'password');
  writeFileSync(file, text);
  chmodSync(file, mode);
  return file;
}

test('the password comes from a file, else from the variable that xCAT itself reads', (t) => {
  t.intercept(process, 'env', { value: { ...process.env, XCATPGPW: 'Other2', XCATMYSQLADMIN_PW: 'Other3' } });
  t.equal(databasePassword('postgresql', fileWith(t, 'Secret1\nmore\n')), 'Secret1');
  t.equal(databasePassword('postgresql', undefined), 'Other2');
  t.equal(databasePassword('mariadb', undefined), 'Other3');
  t.end();
});

test('a missing, exposed or invalid database password is refused without being echoed', (t) => {
  const refused = (file: string | undefined, env: Record<string, string>, words: RegExp) => {
    const { restore } = t.intercept(process, 'env', { value: env });
    t.throws(() => databasePassword('postgresql', file), words);
    restore();
  };
  refused(undefined, {}, /needs a password .* --database-password-file FILE, or in the variable XCATPGPW/);
  refused(fileWith(t, '\n'), { XCATPGPW: 'Other2' }, /has nothing in its first line/);
  refused(fileWith(t, 'Secret1', 0o644), {}, /can be read by others: chmod 600/);
  refused('/nonexistent/file', {}, /does not exist/);
  refused(undefined, { XCATPGPW: "it's" }, /^(?!.*it's).*letters and digits only/);
  t.end();
});
