import { test } from 'tap';
import { retryableIds } from '../../../../lib/cluster/state/group';
import { dueRetry, retryFailedResources, untriedResource } from '../../../../lib/commands/daemons/retry';
import { parseClusterState } from '../../../../lib/pacemaker/crm-mon';
import { parseCrmTime } from '../../../../lib/pacemaker/time';
import { machine } from '../../agents/machine';
import { cib } from '../../cluster/sources';
import { recorded } from '../check/samples';

const ours = ['xcat-vip', 'xcat-shareddata', 'xcat-network', 'xcat-db', 'xcat-services'];
/** Neither node had a link, so the start of xcat-vip failed on both. */
const noLink = recorded('crm_mon-barred.xml');
const failedAt = parseCrmTime('Thu Dec 17 22:20:19 2026');

function edited(text: string, what: string | RegExp, by: string) {
  const result = text.replace(what, by);
  if (result === text) throw new Error(`this edit changes nothing: ${what}`);
  return result;
}

/** The recording with these resources started on mn2, and with one ban on each node: `RESOURCE [exit-reason]`. */
function stateWith(started: string[], bans: Record<string, string>) {
  let xml = noLink;
  for (const id of started) {
    const stopped = new RegExp(`(<resource id="${id}"[^>]*) role="Stopped"([^>]*)/>`);
    xml = edited(xml, stopped, '$1 role="Started"$2><node name="mn2"/></resource>');
  }
  for (const [node, ban] of Object.entries(bans)) {
    const [id, reason] = ban.split(' ');
    xml = xml
      .replace(new RegExp(`xcat-vip(_start_0" node="${node}".*?)\\[link-down\\]`), `${id}$1${reason}`)
      .replace(new RegExp(`(<node name="${node}">.*?history id=")xcat-vip(?="[^>]* fail-count)`, 's'), `$1${id}`);
  }
  return xml;
}

const allButServices = ours.slice(0, -1);
const servicesFail = stateWith(allButServices, { mn1: 'xcat-services [timeout]', mn2: 'xcat-services [timeout]' });

/** What both nodes clear `later` seconds after the failures. */
async function cleared(xml: string, later: number, earlier?: { count: number; at: number }, ids = ours) {
  const state = await parseClusterState(xml);
  return ['mn1', 'mn2'].flatMap((by) =>
    dueRetry(state, ids, by, failedAt + later, earlier).bans.map((ban) => `${ban.resource} on ${ban.node} by ${by}`),
  );
}

const clearedLocally = ['xcat-vip on mn1 by mn1', 'xcat-vip on mn2 by mn2'];

test('while the management node is down, each node clears its transient failures after a pause', async (t) => {
  t.same(await cleared(noLink, 10), []);
  t.same(await cleared(noLink, 20), clearedLocally);
  t.same(await cleared(noLink, 20, { count: 50, at: failedAt - 10 }), clearedLocally, 'however often it was retried');
  t.same(await cleared(noLink, -60), clearedLocally, 'a wrong clock delays nothing');
});

test('no failure is cleared if the cluster or an administrator prevents a start', async (t) => {
  const vip = '<resource id="xcat-vip"';
  const edits = [
    ['no quorum', 'with_quorum="true"', 'with_quorum="false"'],
    ['maintenance mode', 'maintenance-mode="false"', 'maintenance-mode="true"'],
    ['disabled', vip, `${vip} target_role="Stopped"`],
    ['a later member is unmanaged', /(<resource id="xcat-db".*) managed="true"/, '$1 managed="false"'],
  ] as const;
  for (const [name, what, by] of edits) t.same(await cleared(edited(noLink, what, by), 20), [], name);
  for (const mode of ['standby', 'maintenance']) {
    const xml = edited(noLink, new RegExp(`(<node name="mn1".*) ${mode}="false"`), `$1 ${mode}="true"`);
    t.same(await cleared(xml, 20), ['xcat-vip on mn2 by mn2'], `a node in ${mode}`);
  }
});

test('a permanent failure is not cleared', async (t) => {
  t.same(await cleared(stateWith([], { mn2: 'xcat-vip [no-hostname]' }), 20), ['xcat-vip on mn1 by mn1']);
  const killed = edited(noLink, /exitreason="[^"]*"/g, 'exitreason=""');
  t.same(await cleared(killed, 20), clearedLocally, 'a killed action has no exit reason');
});

test('a fail count is cleared even without a recorded failed action', async (t) => {
  const forgotten = edited(noLink, /<failure [^>]*>/g, '');
  t.same(await cleared(forgotten, 20), clearedLocally);
  t.same(await cleared(edited(forgotten, /fail-count="\d+"/g, 'fail-count="1"'), 20), [], 'below the threshold');
});

test('while everything runs, a ban of the passive node stays', async (t) => {
  t.same(await cleared(stateWith(ours, {}), 3000), []);
});

test('a ban of another member is cleared too when the group needs that node', async (t) => {
  const hung = stateWith(['xcat-vip'], { mn2: 'xcat-shareddata [storage-hung]' });
  t.same(await cleared(hung, 20), ['xcat-vip on mn1 by mn1', 'xcat-shareddata on mn2 by mn2']);
});

test("while DNS and DHCP run, retries are in place at growing intervals, and the second clears both nodes' fail counts, as do the fourth, eighth and so on", async (t) => {
  const after = (count: number, later: number) => cleared(servicesFail, later, { count, at: failedAt - 20 });
  const inPlace = ['xcat-services on mn2 by mn2'];
  t.same(await cleared(servicesFail, 20), inPlace);
  const onBoth = [...inPlace, 'xcat-services on mn1 by mn2'];
  t.same(await after(1, 25), []);
  t.same(await after(1, 35), onBoth);
  t.same(await after(2, 65), inPlace);
  t.same(await after(3, 115), []);
  t.same(await after(3, 125), onBoth);
  t.same(await after(30, 605), inPlace, 'ten minutes at most');
  t.same(await after(31, 605), onBoth);
  t.same(await cleared(servicesFail, 20, { count: 30, at: failedAt - 3600 }), inPlace, 'a new incident');
});

const withoutDatabase = ours.slice(0, 3);
const withMn1 = (xml: string, attribute: string, value: boolean) =>
  edited(xml, new RegExp(`(<node name="mn1".*) ${attribute}="\\w+"`), `$1 ${attribute}="${value}"`);

test('a database server that fails everywhere gets its next try on the other node after the fourth retry', async (t) => {
  const xml = stateWith(withoutDatabase, { mn1: 'xcat-db [db-down]', mn2: 'xcat-db [fails-everywhere]' });
  const after = (count: number) => cleared(xml, 605, { count, at: failedAt - 20 });
  for (const count of [0, 1, 2, 4, 30]) t.same(await after(count), ['xcat-db on mn2 by mn2']);
  for (const count of [3, 7, 31]) t.same(await after(count), ['xcat-db on mn2 by mn2', 'xcat-db on mn1 by mn2']);
});

test('the last node tries at once what it has not tried since it took over', async (t) => {
  const pair = stateWith(withoutDatabase, {});
  const alone = withMn1(pair, 'online', false);
  const ran = (resource: string, task: string, since: number, reason = '') => ({
    ...{ node: 'mn2', resource, task, since, reason },
    ...{ interval: 0, code: 0, ended: since },
  });
  const untried = async (xml: string, since: number, reason?: string) =>
    untriedResource(await parseClusterState(xml), ours, 'mn2', 2000, [
      ran('xcat-shareddata', 'start', 1000),
      ran('xcat-db', 'monitor', since, reason),
    ]);
  t.equal(await untried(alone, 900), 'xcat-db');
  t.equal(await untried(alone, 1001), undefined, 'only once');
  t.equal(await untried(alone, 900, '[db-version]'), undefined, 'not after a permanent failure');
  t.equal(await untried(pair, 900), undefined, 'not while another node is left');
  t.equal(await untried(edited(alone, 'maintenance-mode="false"', 'maintenance-mode="true"'), 900), undefined);
});

test('a failure with code 6 is also cleared on a node in standby, because it bans the resource from all nodes', async (t) => {
  const isCleared = async (reason: string, code: number, mode: string) => {
    const banned = stateWith(withoutDatabase, { mn1: `xcat-db [${reason}]` });
    const xml = banned.replace(/(xcat-db_start_0" node="mn1"[^>]*) exitcode="1"/, `$1 exitcode="${code}"`);
    return (await cleared(withMn1(xml, mode, true), 20)).includes('xcat-db on mn1 by mn2');
  };
  t.equal(await isCleared('db-config', 6, 'standby'), true);
  t.equal(await isCleared('db-config', 6, 'maintenance'), false);
  t.equal(await isCleared('bad-parameter', 6, 'standby'), false, 'a permanent failure stays');
  t.equal(await isCleared('db-down', 1, 'standby'), false, 'so does one that bans only that node');
});

test('it is also cleared on a node that has shut down', async (t) => {
  const state = await parseClusterState(withMn1(stateWith(withoutDatabase, {}), 'online', false));
  const start = { resource: 'xcat-db', node: 'mn1', reason: '[db-config]', ended: failedAt };
  const bansAfter = (code: number) =>
    dueRetry({ ...state, failCounts: [] }, ours, 'mn2', failedAt + 20, undefined, [{ ...start, code }]).bans;
  t.match(bansAfter(6), [{ resource: 'xcat-db', node: 'mn1' }]);
  t.strictSame(bansAfter(1), []);
});

test('xcat-network is retried while the whole group runs', async (t) => {
  const group = ours.filter((id) => id !== 'xcat-network');
  const xml = stateWith(group, { mn1: 'xcat-network [timeout]', mn2: 'xcat-network [timeout]' });
  t.same(await cleared(xml, 20), ['xcat-network on mn2 by mn2']);
  const later = await cleared(xml, 605, { count: 31, at: failedAt - 20 });
  t.same(later, ['xcat-network on mn2 by mn2'], 'a working xCAT is not moved again and again');
});

test('only resources that the set-up registered are retried, unless that is turned off', async (t) => {
  const meta = (id: string, value: string) =>
    `<meta_attributes id="${id}-m"><nvpair id="${id}-r" name="xcatha-retry" value="${value}"/></meta_attributes>`;
  t.same(retryableIds(await cib('<group id="g-xcat"/><primitive id="fs-xcat"/>')), ours, "a site's own fs-xcat");
  const registered = `<primitive id="fs-xcat">${meta('fs', 'true')}</primitive>`;
  t.same(retryableIds(await cib(`<group id="g-xcat"/>${registered}`)), ['fs-xcat', ...ours]);
  t.same(retryableIds(await cib(`<group id="g-xcat">${meta('g', 'no')}</group>${registered}`)), []);
  t.same(await cleared(noLink, 20, undefined, ours.slice(1)), [], 'failures of any other resource stay');
});

test('a controller that is not up yet is no failure, but another error of crm_node is', async (t) => {
  let answer = { code: 102, stderr: 'error: Could not connect to controller: Transport endpoint is not connected' };
  machine(t, { programs: { crm_mon: () => noLink, cibadmin: () => '<cib/>', crm_node: () => answer } });
  await t.resolves(retryFailedResources((line) => t.fail(line)));
  answer = { code: 4, stderr: 'error: Permission denied' };
  await t.rejects(
    retryFailedResources((line) => t.fail(line)),
    { id: 'cluster-refused', message: /Permission denied/ },
  );
});
