import { test } from 'tap';
import { isOneBarred, isOneLost, isOneStopped, isPingMissing } from '../../../../lib/cli/retry';
import { dueTries, type Tried } from '../../../../lib/cluster/change/retry';
import { triesBefore, unfencedNodes } from '../../../../lib/cluster/change/retryfencing';
import { secondsOf } from '../../../../lib/host/cluster/time';
import { recorded } from '../../check/samples';

/** Both nodes had no link: the start of xcat-vip failed on each. */
const barred = recorded('crm_mon-barred.xml');
const failedAt = secondsOf('2026-12-17 22:20:19Z');

/** The same with everything up to the database running on mn2, and xcat-services given up. */
const servicesBarred = ['xcat-vip', 'xcat-shareddata', 'xcat-db', 'xcat-network'].reduce(
  (text, id) =>
    edited(
      text,
      new RegExp(`(<resource id="${id}"[^>]*) role="Stopped"([^>]*)/>`),
      '$1 role="Started"$2><node name="mn2"/></resource>',
    ),
  barred
    .replaceAll('xcat-vip_start', 'xcat-services_start')
    .replaceAll('history id="xcat-vip"', 'history id="xcat-services"')
    .replaceAll('[link-down]', '[services-failed]'),
);

function edited(text: string, what: string | RegExp, by: string): string {
  const result = text.replace(what, by);
  if (result === text) throw new Error(`this edit changes nothing: ${what}`);
  return result;
}

/** What is tried `later` seconds after the failures, as `resource on nodes by node`. */
async function triesAfter(later: number, xml = barred, tried: Record<string, Tried> = {}): Promise<string[]> {
  const due = await dueTries(xml, tried, failedAt + later);
  return due.map(({ resource, failures, by }) => `${resource} on ${failures.map(({ node }) => node)} by ${by}`);
}

test('what failed for want of a link on every node is tried again there, after some seconds, by one node', async (t) => {
  t.same(await triesAfter(2), []);
  t.same(await triesAfter(10), ['xcat-vip on mn1,mn2 by mn1']);
  const often = { 'xcat-vip': { times: 50, at: failedAt - 10 } };
  t.same(await triesAfter(10, barred, often), ['xcat-vip on mn1,mn2 by mn1'], 'however often it was');
  t.same(await triesAfter(-60), ['xcat-vip on mn1,mn2 by mn1'], 'a clock that is wrong holds nothing up');
});

test('nothing is tried that the cluster or an administrator does not want to run', async (t) => {
  const vip = '<resource id="xcat-vip"';
  const edits: readonly (readonly [string, string | RegExp, string])[] = [
    ['no quorum', 'with_quorum="true"', 'with_quorum="false"'],
    ['maintenance', 'maintenance-mode="false"', 'maintenance-mode="true"'],
    ['stopped on purpose', vip, `${vip} target_role="Stopped"`],
    ['unmanaged', /(<resource id="xcat-vip".*) managed="true"/, '$1 managed="false"'],
  ];
  for (const [name, what, by] of edits) t.same(await triesAfter(10, edited(barred, what, by)), [], name);
  const standby = edited(barred, /(<node name="mn1".*) standby="false"/, '$1 standby="true"');
  t.same(await triesAfter(10, standby), ['xcat-vip on mn2 by mn2'], 'a node in standby is none to try on');
});

test('a reason that needs a hand keeps its node off', async (t) => {
  const one = edited(barred, '[link-down]', '[no-hostname]');
  t.same(await triesAfter(10, one), ['xcat-vip on mn1 by mn1']);
  t.same(await triesAfter(10, edited(one, '[link-down]', '[no-hostname]')), []);
  const killed = edited(barred, /exitreason="[^"]*"/g as RegExp, 'exitreason=""');
  t.same(await triesAfter(10, killed), ['xcat-vip on mn1,mn2 by mn1'], 'an action that was killed has no reason');
});

test('a fail count bars a node even when the failed action is no longer on record', async (t) => {
  const forgotten = edited(barred, /<failure [^>]*>/g, '');
  t.same(await triesAfter(86_400, forgotten), ['xcat-vip on mn1,mn2 by mn1']);
  const once = edited(forgotten, /fail-count="\d+"/g, 'fail-count="1"');
  t.same(await triesAfter(86_400, once), [], 'not one below the threshold');
});

test('what runs already is not disturbed: tried where it is, once everywhere, in longer and longer pauses', async (t) => {
  const after = (times: number, later: number) =>
    triesAfter(later, servicesBarred, { 'xcat-services': { times, at: failedAt - 20 } });
  const here = ['xcat-services on mn2 by mn2'];
  t.same(await triesAfter(10, servicesBarred), here);
  t.same(await after(1, 9), []);
  t.same(await after(1, 10), ['xcat-services on mn1,mn2 by mn2']);
  t.same(await after(3, 39), []);
  t.same(await after(3, 40), here);
  t.same(await after(30, 599), []);
  t.same(await after(30, 600), here, 'ten minutes at most');
  const longAgo = { 'xcat-services': { times: 30, at: failedAt - 3600 } };
  t.same(await triesAfter(10, servicesBarred, longAgo), here, 'it has run for an hour since');
});

test('a node that is not needed now is free again within a minute, later if it fails again', async (t) => {
  const running = edited(
    edited(
      servicesBarred,
      /(id="xcat-services"[^>]*) role="Stopped"([^>]*)\/>/,
      '$1 role="Started"$2><node name="mn2"/></resource>',
    ),
    /<failure [^>]*node="mn2"[^>]*>/,
    '',
  );
  const free = ['xcat-services on mn1 by mn1'];
  t.ok(isOneBarred(running));
  t.same(await triesAfter(44, running), []);
  t.same(await triesAfter(45, running), free);
  const again = { 'xcat-services beside mn2': { times: 1, at: failedAt - 100 } };
  t.same(await triesAfter(89, running, again), []);
  t.same(await triesAfter(90, running, again), free);
  t.same(await triesAfter(90, edited(running, '[services-failed]', '[db-access]')), [], 'it needs a hand');
});

test('while the data is attached nowhere, no node is kept off by what failed there before', async (t) => {
  // The address runs on mn2, whose storage hangs; mn1 had no link when it was asked to take over.
  const hung = edited(
    edited(
      barred,
      /(<resource id="xcat-vip"[^>]*) role="Stopped"([^>]*)\/>/,
      '$1 role="Started"$2><node name="mn2"/></resource>',
    ),
    /xcat-vip_start_0" node="mn2"(.*?)\[link-down\]/,
    'xcat-shareddata_start_0" node="mn2"$1[storage-hung]',
  );
  t.same(await triesAfter(2, hung), []);
  t.same(await triesAfter(10, hung), ['xcat-shareddata on mn2 by mn2', 'xcat-vip on mn1 by mn1']);
  const again = { 'xcat-vip beside mn2': { times: 2, at: failedAt - 20 } };
  t.same(
    await triesAfter(10, hung, again),
    ['xcat-shareddata on mn2 by mn2'],
    'a node that fails again has longer pauses',
  );
});

test('where the data is attached and a member fails, a node that was kept off before is free once', async (t) => {
  const failing = edited(
    servicesBarred,
    /xcat-services_start_0" node="mn1"(.*?)\[services-failed\]/,
    'xcat-vip_start_0" node="mn1"$1[link-down]',
  );
  t.same(await triesAfter(10, failing), ['xcat-services on mn2 by mn2']);
  t.same(await triesAfter(50, failing), ['xcat-services on mn2 by mn2', 'xcat-vip on mn1 by mn1']);
  const again = { 'xcat-vip beside mn2': { times: 1, at: failedAt - 20 } };
  t.same(await triesAfter(500, failing, again), ['xcat-services on mn2 by mn2']);
});

test('DNS and DHCP are tried beside the group', async (t) => {
  const stopped = edited(servicesBarred, /(id="xcat-network"[^>]*) role="Started"/, '$1 role="Stopped"');
  const counted = edited(
    stopped,
    /(<node name="mn2">.*?history id=")xcat-services(?="[^>]* fail-count)/s,
    '$1xcat-network',
  );
  const both = edited(counted, 'xcat-services_start_0" node="mn2"', 'xcat-network_start_0" node="mn2"');
  t.same(await triesAfter(10, both), ['xcat-services on mn1 by mn1', 'xcat-network on mn2 by mn2']);
});

test('a node that is lost and could not be fenced', async (t) => {
  const lost = edited(
    barred,
    /(<node name="mn2".*) online="true"(.*) unclean="false"/,
    '$1 online="false"$2 unclean="true"',
  );
  t.ok(isOneLost(lost));
  t.notOk(isOneLost(barred));
  t.notOk(isOneLost(edited(lost, 'stonith-enabled="true"', 'stonith-enabled="false"')), 'no fencing');
  t.same(await unfencedNodes(lost), ['mn2']);
  t.same(await unfencedNodes(barred), []);
  t.same(await unfencedNodes(edited(lost, 'with_quorum="true"', 'with_quorum="false"')), [], 'no quorum');
  t.same(await unfencedNodes(edited(lost, 'maintenance-mode="false"', 'maintenance-mode="true"')), [], 'maintenance');
});

test('fencing is tried at once, then in longer pauses of less than a minute', async (t) => {
  t.equal(triesBefore(undefined, 1000), 0);
  t.equal(triesBefore({ times: 1, at: 1000 }, 1009), undefined);
  t.equal(triesBefore({ times: 1, at: 1000 }, 1010), 1);
  t.equal(triesBefore({ times: 2, at: 1000 }, 1010), undefined);
  t.equal(triesBefore({ times: 99, at: 1000 }, 1049), undefined);
  t.equal(triesBefore({ times: 99, at: 1000 }, 1050), 99);
  t.equal(triesBefore({ times: 99, at: 1000 }, 1200), 0, 'that was another trouble');
});

test('that all is well is seen without reading the XML', async (t) => {
  t.ok(isOneStopped(barred));
  t.notOk(isOneStopped(recorded('crm_mon-degraded.xml')));
  t.notOk(isOneBarred(recorded('crm_mon-degraded.xml')));
});

test('a result of the network check is missing where another node has one', async (t) => {
  const checks = '<resource id="xcat-ping" resource_agent="ocf:pacemaker:ping" role="Started">'.repeat(2);
  const result = '<attribute name="xcat-ping" value="1000"/>';
  t.ok(isPingMissing(checks + result));
  t.notOk(isPingMissing(checks + result + result));
  t.notOk(isPingMissing(checks), 'the first results are written together, lest the group follow the faster node');
});
