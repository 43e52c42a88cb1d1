import { mkdirSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { stateDirectory } from '../../../../lib/readiness/cache';
import { noticeChanges } from '../../../../lib/readiness/comparison/changes';
import { machine } from '../../agents/machine';
import { minute } from './hosts';

const tables = {
  sources: ['/srv/sync/*.conf', '/install/site.conf'],
  named: [],
  users: [],
  networks: [],
  connected: [],
};
const scope = { directory: '/shared', shared: ['/install'], following: ['/etc/hosts'], setUpAt: 0, tables };

/** A passive host. `world` has what its programs print. */
async function host(t: Test) {
  const world = { newer: '', rules: 'table inet site {\n}\n', searches: [] as string[][] };
  const find = (args: string[]) => world.searches.push(args) && world.newer;
  machine(t, {
    files: { '/proc/net/route': 'none', '/usr/sbin/nft': '' },
    programs: { find, nft: () => world.rules, ss: () => '' },
  });
  mkdirSync(stateDirectory, { recursive: true });
  const look = async () => JSON.stringify(await noticeChanges(scope, false, true, minute()));
  let last = await look();
  const hasChanged = async () => {
    const former = last;
    last = await look();
    return last !== former;
  };
  return { world, hasChanged };
}

test('a newer file, a route and a firewall rule are each noticed once', async (t) => {
  const { world, hasChanged } = await host(t);
  t.equal(await hasChanged(), false);
  world.newer = '/etc/rsyslog.conf\n';
  t.equal(await hasChanged(), true, 'a file');
  world.newer = '';
  t.equal(await hasChanged(), false);
  writeFileSync('/proc/net/route', 'another');
  t.equal(await hasChanged(), true, 'a route');
  world.rules = '';
  t.strictSame([await hasChanged(), await hasChanged()], [true, false], 'a rule');
});

test("the readiness test's own rules are no change", async (t) => {
  const { world, hasChanged } = await host(t);
  world.rules += 'table ip xcatha_probe {\n\tchain last {\n\t}\n}\n';
  t.equal(await hasChanged(), false);
});

test("the search covers the synclists' sources, and never enters the shared paths", async (t) => {
  const { world, hasChanged } = await host(t);
  await hasChanged();
  t.match(world.searches[0].join(' '), /^-H \/etc \/opt\/xcat \/srv\/sync -path .*-path \/install -prune/);
});
