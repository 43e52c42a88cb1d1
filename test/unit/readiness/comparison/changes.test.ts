import { mkdirSync, writeFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { type Test, test } from 'tap';
import { uptimeSeconds } from '../../../../lib/host/clock';
import { stateDirectory } from '../../../../lib/readiness/cache';
import { lastFileChange, noticeChanges } from '../../../../lib/readiness/comparison/changes';
import { machine } from '../../agents/machine';
import { replaceMethod } from '../../replace-method';
import { minute } from './hosts';

const tables = {
  sources: ['/srv/sync/*.conf', '/install/site.conf'],
  named: [],
  users: [],
  networks: [],
  connected: [],
};
const scope = { directory: '/shared', shared: ['/install'], following: ['/etc/hosts'], setUpAt: 0, tables };

const setUptime = (seconds: number) => writeFileSync('/proc/uptime', `${seconds} 0`);

/** A passive host. `world` has what its programs print. */
async function host(t: Test) {
  const world = { newer: '', rules: 'table inet site {\n}\n', searches: [] as string[][], secondsForXcat: 0 };
  const find = (args: string[]) => {
    world.searches.push(args);
    if (args.includes('/opt/xcat')) setUptime(uptimeSeconds() + world.secondsForXcat);
    return world.newer;
  };
  machine(t, {
    files: { '/proc/net/route': 'none', '/usr/sbin/nft': '' },
    programs: { find, nft: () => world.rules, ss: () => 'Netid State' },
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
  t.match(world.searches.map((words) => words.join(' ')).sort(), [
    /^\/etc -path .*-path \/etc\/hosts -prune/,
    /^\/opt\/xcat \/srv\/sync -path .*-path \/install -prune/,
  ]);
});

test('a new program is noticed', async (t) => {
  const { hasChanged } = await host(t);
  await setTimeout(20);
  writeFileSync('/usr/sbin/named', '');
  t.strictSame([await hasChanged(), await hasChanged()], [true, false]);
});

test('slow searches of /opt/xcat pause for a few minutes at most, and do not delay those of /etc', async (t) => {
  const { world, hasChanged } = await host(t);
  /** What the timer searches `pause` seconds after searches that took these times. */
  const searchedAfter = async (durations: number[], pause: number) => {
    for (const seconds of durations) {
      setUptime(1000);
      world.secondsForXcat = seconds;
      await hasChanged();
    }
    setUptime(1000 + pause);
    world.searches = [];
    await noticeChanges(scope, false, false, minute());
    return world.searches.map((words) => words[0]).sort();
  };
  t.strictSame(await searchedAfter([0.02, 0.2], 21), ['/etc', '/opt/xcat'], 'one slow search');
  t.strictSame(await searchedAfter([0.2, 0.2], 21), ['/etc']);
  t.strictSame(await searchedAfter([0.2, 0.2], 61), ['/etc', '/opt/xcat']);
  t.strictSame(await searchedAfter([5, 5], 240), ['/etc', '/opt/xcat']);
});

test('each change counts, although a program has a time in the future', async (t) => {
  const { world, hasChanged } = await host(t);
  world.newer = '/etc/rsyslog.conf\n';
  let now = 0;
  replaceMethod(t, Date, 'now', () => now);
  const stampAfterChangeAt = async (time: number) => {
    now = time;
    await hasChanged();
    return lastFileChange();
  };
  t.not(await stampAfterChangeAt(1_000_000), await stampAfterChangeAt(2_000_000));
});
