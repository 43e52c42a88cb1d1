import { teardown, test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { guideBlocks } from './support/guide-commands';
import { Site } from './support/site';

// Pacemaker restarts a resource for a changed parameter only if its history has a start, or a probe that has returned 0. A degraded result
// can take the place of that probe.

const limitMs = 240_000;
const limit = { timeoutMs: limitMs };

let site: Site;
let active: LabNode;

teardown(() => site?.lab.down());

test('a pair is set up', async (t) => {
  site = await Site.fresh('changed-parameters', (line) => t.comment(line));
  for (const node of ['mn1', 'mn2']) await site.setUp(node);
  active = await site.waitActive();
  await t.resolves(site.waitServed());
});

test('after a cleanup of a degraded resource, a changed parameter restarts it', async (t) => {
  await whileDegraded(async () => {
    await active.run(['crm', 'resource', 'cleanup'], limit);
    await settle();
  });
  t.match(await planForNewHostname(), /Restart +xcat-vip /);
});

test('a refresh just after DNS was stopped by hand starts it again, and restarts no resource', async (t) => {
  const webServer = () => active.run(['systemctl', 'show', '--property=InvocationID', site.names.http]);
  const before = await webServer();
  await active.run(['sh', '-c', `systemctl stop ${site.names.named} && crm resource refresh xcat-network`], limit);
  await settle();
  await site.waitServed();
  t.equal(await webServer(), before);
  t.notMatch(await active.run(['cibadmin', '--query', '--scope', 'status']), 'fail-count-');
});

test("after a refresh, the guide's commands change a reloadable parameter without a restart", async (t) => {
  const services = () => active.run(['systemctl', 'show', '--property=InvocationID', 'xcatd', site.names.named]);
  const before = await services();
  await active.run(['crm', 'resource', 'refresh'], limit);
  await settle();
  const resources = ['xcat-network', 'xcat-services'];
  for (const resource of resources)
    t.match(await planFor(resource, 'stall_timeout', '240s'), RegExp(`Restart +${resource} `), 'a plain change would');
  for (const command of guideBlocks('pacemaker.md', 'After a cleanup or refresh').flat())
    await active.run(['sh', '-c', command], limit);
  await settle();
  for (const resource of resources)
    t.match(await active.run(['crm_resource', '--resource', resource, '--get-parameter', 'stall_timeout']), '240s');
  t.equal(await services(), before);
});

test('the plans of --share and its retirement announce a restart only if one follows', async (t) => {
  const xcatd = () => active.run(['systemctl', 'show', '--property=InvocationID', 'xcatd']);
  const change = async (...words: string[]) => {
    const before = await xcatd();
    const { stdout, stderr } = await active.exec([...words, '--dry-run'], limit);
    const unconfirmed = await active.exec(words, { timeoutMs: 600_000 });
    const needsYes = words.includes('retire') || /warning: after a cleanup or refresh/.test(stdout + stderr);
    t.match(unconfirmed, needsYes ? { code: 2, stderr: /--yes/ } : { code: 0 }, `${words.at(-1)} without --yes`);
    if (needsYes) await active.run([...words, '--yes'], { timeoutMs: 600_000 });
    await settle();
    await site.waitServed();
    const isAnnounced = /warning: after a cleanup or refresh/.test(stdout + stderr);
    return { isAnnounced, hasRestarted: (await xcatd()) !== before };
  };
  const share = (path: string) => change(...site.setupCommand, '--share', path);
  const retire = (path: string) => change('xcatha-setup', 'retire', '--share', path);
  const refresh = () => active.run(['crm', 'resource', 'refresh', 'g-xcat'], limit).then(settle);
  const withRestart = { isAnnounced: true, hasRestarted: true };
  const withoutRestart = { isAnnounced: false, hasRestarted: false };
  const paths = ['/srv/first', '/srv/second'];
  await active.run(['mkdir', '-p', ...paths]);
  for (const path of paths) await active.writeFile(`${path}/note`, path);

  await refresh();
  t.strictSame(await share('/srv/first'), withRestart, '--share after a refresh');
  t.strictSame(await share('/srv/second'), withoutRestart, '--share after a start');
  t.strictSame(await retire('/srv/second'), withoutRestart, 'retire after a reload');
  await refresh();
  t.strictSame(await retire('/srv/first'), withRestart, 'retire after a refresh');
  for (const path of paths) t.equal(await active.readFile(`${path}/note`), path);
  t.notMatch(await active.run(['findmnt', '--list']), '/srv/');
});

test("the guide's commands change a parameter of a resource whose probe has been lost", async (t) => {
  await loseProbe();
  t.notMatch(await planForNewHostname(), /Restart/, 'Pacemaker alone would restart nothing');
  const nameServer = `nameserver ${site.lab.vip}`;
  t.match(await active.readFile('/etc/resolv.conf'), nameServer);
  for (const command of guideBlocks('pacemaker.md', 'Parameters').flat())
    await active.run(['sh', '-c', command], limit);
  await settle();
  active = await site.waitActive();
  t.notMatch(await active.readFile('/etc/resolv.conf'), nameServer);
});

test('--change-address restarts a group whose probe has been lost', async (t) => {
  await loseProbe();
  t.notMatch(await planForNewHostname(), /Restart/, 'Pacemaker alone would restart nothing');
  await active.run(['xcatha-setup', '--change-address', '-v', site.lab.vip, '-n', 'head', '--yes'], {
    timeoutMs: 600_000,
  });
  t.equal((await active.run(['hostname'])).trim(), 'head');
  t.notMatch(await active.run(['cibadmin', '--query', '--scope', 'status']), 'fail-count-');
});

/** Runs `work` after a monitor of xcat-vip has returned 190, and then repairs the fault. */
async function whileDegraded(work: () => Promise<void>): Promise<void> {
  const hostname = (await active.run(['hostname'])).trim();
  const degraded = `//node_state[@uname='${active.name}']//lrm_resource[@id='xcat-vip']/*[@rc-code='190' and @interval!='0']`;
  const isDegraded = async () => (await active.exec(['cibadmin', '--query', '--xpath', degraded])).code === 0;
  await active.run(['hostname', 'drifted']);
  await waitUntil(isDegraded, limitMs, 'xcat-vip is degraded');
  await work();
  await active.run(['hostname', hostname]);
}

/** The controller keeps a probe that finds a resource running as its last failure, and writes its history anew when a node joins. */
async function loseProbe(): Promise<void> {
  await active.run(['crm', 'resource', 'refresh', 'g-xcat'], limit);
  await settle();
  await whileDegraded(settle);
  await site.other(active).run(['systemctl', 'restart', 'pacemaker'], limit);
  await site.lab.cluster.waitQuorate();
  await settle();
}

function planForNewHostname(): Promise<string> {
  return planFor('xcat-vip', 'hostname', 'other');
}

/** What the scheduler would do if the parameter were changed now. */
async function planFor(resource: string, parameter: string, value: string): Promise<string> {
  const file = '/root/changed.xml';
  await active.writeFile(file, await active.run(['cibadmin', '--query']));
  const change = ['--resource', resource, '--set-parameter', parameter, '--parameter-value', value];
  await active.run(['crm_resource', ...change], { env: { CIB_file: file } });
  return active.run(['crm_simulate', '--run', '--xml-file', file]);
}

async function settle(): Promise<void> {
  await active.run(['crm_resource', '--wait'], limit);
}
