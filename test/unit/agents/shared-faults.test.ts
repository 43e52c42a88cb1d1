import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, unlinkSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-services';
import { agent as sharedData } from '../../../agents/xcat-shareddata';
import { findProcesses } from '../../../lib/host/programs/process-search';
import { rememberStuckChild } from '../../../lib/host/storage/stuck-child';
import { serviceFacts } from '../../../lib/inspection/facts/service-states';
import { Deadline } from '../../../lib/ocf/deadline';
import { Failure } from '../../../lib/ocf/failure';
import { parseCib } from '../../../lib/pacemaker/cib';
import { savedStateIn } from '../../../lib/resources/saved-state/saved-state';
import { execStartPostHook } from '../../../lib/resources/services/actions/review-config';
import { catalogue } from '../../../lib/resources/services/catalogue';
import { saveChanges } from '../../../lib/resources/services/data/save-state';
import { hasStoppedService } from '../../../lib/resources/services/faults/diagnosis-cache';
import { sharedFault } from '../../../lib/resources/services/faults/shared-fault';
import { xcatdPsTitles } from '../../../lib/resources/services/xcatd/service';
import { siteOf } from '../../../lib/xcat/client';
import { type Machine, machine, type Program, unshareFor } from './machine';

// Faults of the shared data and of the host. The console server stands for every service that has a configuration.

const file = '/etc/conserver.cf';
const good = 'console node1 {\n}\n# by hand\n';
const bad = `${good}typo\n`;
const luggage = '/shared/.xcatha/luggage';
const acceptedFile = `${luggage}/accepted-conserver.json`;
const manifest = { layout: 1, set: 'our-set', database: 'sqlite', xcatVersion: '2.17', paths: ['/etc/xcat'] };
const success = { code: 0, reason: '' };
const rejected = { code: 190, reason: /^\[config-rejected\] conserver is down: \/etc\/conserver\.cf:4: / };
const denial = { code: 1, stderr: 'Error: Permission denied for request' };

/** A node with the started resource. `world` is what a test may change. */
async function node(t: Test, programs: Readonly<Record<string, Program>> = {}) {
  const world = {
    isHostBroken: false,
    unitState: '',
    rule: 'allow',
    site: '',
    lsxcatd: 'dbengine=SQLite\n' as ReturnType<Program>,
    checks: 0,
    restarts: 0,
  };
  const text = () => readFileSync(file, 'utf8');
  const conserver = () => {
    world.checks++;
    return text().includes('typo') ? { code: 1, stderr: `ERROR: unknown keyword [${file}:4]` } : undefined;
  };
  const mn1: Machine = machine(t, {
    files: {
      '/usr/sbin/conserver': '',
      [file]: good,
      '/etc/hosts': '',
      '/var/lib/xcatha/set.json': '{"set":"our-set"}',
      '/shared/.xcatha/manifest.json': JSON.stringify(manifest),
      '/shared/etc/xcat/site.sqlite': '',
    },
    units: {
      xcatd: { processes: xcatdPsTitles, ports: [3001, 3002] },
      conserver: { processes: ['/usr/sbin/conserver'], ports: [782] },
      apache2: { processes: ['/usr/sbin/apache2'], ports: [80] },
    },
    programs: {
      ...Object.fromEntries(['makehosts', 'makeconservercf', 'mkdir', 'cp'].map((name) => [name, () => ''])),
      ...programs,
      lsxcatd: () => world.lsxcatd,
      tabdump: ([table]) =>
        table === 'policy'
          ? `#priority,name,rule\n1,root,${world.rule}\n`
          : `#key,value\nmaster,10.0.0.1\nxcatdport,3001\nxcatiport,3002\n${world.site}`,
      conserver,
      unshare: unshareFor({ conserver }),
      systemctl: (args, input) => {
        if (args[0] === 'show') return world.unitState.replace('COUNT', () => String(world.restarts++));
        const fails = args.join(' ') === 'start conserver.service' && (world.isHostBroken || text().includes('typo'));
        return fails ? { code: 1, stderr: 'failed' } : mn1.systemd.systemctl(args, input);
      },
    },
  });
  const run = (action: 'start' | 'stop' | 'monitor', depth: 0 | 10 = 0) =>
    mn1.run(agent, action, { critical: 'xcatd,conserver,http' }, depth);
  const probe = () => mn1.run(agent, 'monitor', { critical: 'xcatd,conserver,http', CRM_meta_interval: '0' });
  const restart = () => run('stop').then(() => run('start'));
  const takeOver = () => {
    writeFileSync(acceptedFile, readFileSync(acceptedFile, 'utf8').replace('this-boot', 'other-boot'));
    return restart();
  };
  const edit = (edited: string) => {
    writeFileSync(file, edited);
    return saveChanges();
  };
  await mn1.run(sharedData, 'start', { directory: '/shared', links: '/etc/xcat' });
  t.strictSame(await run('start'), success);
  writeFileSync('/proc/uptime', '3000.00 900.00\n');
  mn1.changes();
  return { mn1, world, run, probe, restart, takeOver, edit, text };
}

test('a configuration error keeps only its own service down, and a restart in place does not revert the edit', async (t) => {
  const { mn1, run, restart, edit, text } = await node(t);
  await edit(bad);
  mn1.systemd.end('conserver');
  t.match(await run('monitor'), rejected);
  t.strictSame(await restart(), success);
  t.match(await run('monitor', 10), rejected);
  t.strictSame([mn1.systemd.running(), text()], [['xcatd', 'apache2'], bad]);
  t.notOk(mn1.changes().includes('makeconservercf'));
  await edit(good);
  t.strictSame(
    [await run('monitor', 10), await run('monitor')],
    [success, success],
    'the deep monitor starts it once repaired',
  );
  mn1.systemd.end('conserver');
  t.match(await run('monitor'), { code: 1 }, 'a later crash is a failure');
});

test('a known configuration error stays degraded while the storage pauses, but an unexplained crash fails', async (t) => {
  const { mn1, run, edit } = await node(t);
  await edit(bad);
  mn1.systemd.end('conserver');
  t.match(await run('monitor'), rejected);
  // A process of xcatd plays the child that waits for the storage.
  rememberStuckChild('/shared', findProcesses((words) => words.startsWith('xcatd: '))[0]);
  t.match(await run('monitor', 10), { code: 190 });
  mn1.systemd.end('apache2');
  t.match(await run('monitor', 10), { code: 1, reason: /http/ });
});

test('a known configuration error is checked and logged once, and hides no failure of another service', async (t) => {
  const { mn1, world, run, edit } = await node(t);
  await edit(bad);
  mn1.systemd.end('conserver');
  world.unitState = 'ActiveState=activating\nSubState=auto-restart\n';
  await run('monitor');
  t.ok(mn1.changes().includes('systemctl stop conserver.service'), "systemd's restart loop is ended");
  const before = [world.checks, mn1.log(), []];
  t.match(await run('monitor'), rejected);
  t.strictSame([world.checks, mn1.log(), mn1.changes()], before);
  mn1.systemd.end('apache2');
  t.match(await run('monitor'), { code: 1, reason: /^\[service-down\] http/ });
});

test('a crashed service fails the monitor even if the search for a cause times out', async (t) => {
  const { mn1, world, run } = await node(t);
  t.intercept(require('../../../lib/resources/services/faults/shared-fault'), 'sharedFault', {
    value: (_service, _problem, _site, { deadline }) => deadline.reserving(2900).sleep(60_000),
  });
  mn1.systemd.end('apache2');
  world.unitState = 'ActiveState=activating\nSubState=auto-restart\n';
  t.match(await run('monitor'), { code: 1, reason: /^\[service-down\] http/ });
});

test('status and the deep monitor report an error in a configuration that is not loaded yet', async (t) => {
  const { run, edit } = await node(t);
  await edit(bad);
  const reason = /conserver would not start: \/etc\/conserver\.cf:4/;
  t.match((await serviceFacts()).find(({ name }) => name === 'conserver')?.problem, reason);
  t.match(await run('monitor', 10), { code: 190, reason });
});

test('a takeover replaces an invalid configuration with the last one that started, and keeps a copy of the edit', async (t) => {
  const { mn1, run, takeOver, edit, text } = await node(t);
  await edit(`${good}# later\n`);
  mn1.systemd.kill(process.pid);
  await execStartPostHook('conserver');
  mn1.systemd.begin('agent', process.pid);
  await edit(bad);
  t.strictSame(await takeOver(), success);
  const [, kept] = /^\[config-replaced\] .* kept in (\S+);/.exec((await run('monitor', 10)).reason) ?? [];
  t.strictSame([text(), mn1.files()[kept + file]], [`${good}# later\n`, bad]);
});

test('a reverted edit is no longer reported once its saved copy is deleted', async (t) => {
  const { run, takeOver, edit } = await node(t);
  await edit(bad);
  await takeOver();
  t.match(await run('monitor', 10), { code: 190 });
  rmSync('/shared/.xcatha/kept', { recursive: true });
  t.strictSame(await run('monitor', 10), success);
});

test('a takeover on a broken host fails, and leaves a valid edit in place', async (t) => {
  const { mn1, world, takeOver, edit, text } = await node(t);
  await edit(`${good}# valid\n`);
  world.isHostBroken = true;
  t.match(await takeOver(), { code: 1, reason: /^\[services-failed\]/ });
  t.equal(text(), `${good}# valid\n`);
  t.match(mn1.files()[`${luggage}/service-conserver.json`], '# valid');
});

test('after an upgrade, a rejected file without an accepted copy is not regenerated, and a good one is saved', async (t) => {
  const { mn1, run, restart, edit } = await node(t);
  rmSync(acceptedFile);
  await edit(bad);
  t.strictSame(await restart(), success);
  t.match(await run('monitor', 10), rejected);
  t.notOk(mn1.changes().includes('makeconservercf') || existsSync(acceptedFile));
  await edit(good);
  await run('monitor', 10);
  t.match(mn1.files()[acceptedFile], '# by hand');
});

test('a start failure with unknown cause fails over once, and again only after the service has run', async (t) => {
  const { mn1, world, run, restart } = await node(t);
  world.isHostBroken = true;
  for (const turn of ['first', 'second']) t.match(await restart(), { code: 1 }, `${turn} failure on one node`);
  writeFileSync(`${luggage}/failed-conserver.json`, '["mn2"]');
  t.strictSame(await restart(), success);
  const reason = /^\[fails-everywhere\] conserver failed on mn2 and mn1/;
  for (const depth of [0, 10] as const) t.match(await run('monitor', depth), { code: 190, reason });
  world.isHostBroken = false;
  t.strictSame(await run('monitor', 10), success);
  mn1.systemd.end('conserver');
  t.match(await run('monitor'), { code: 1 });
});

test("xcatd's denial is degraded if the policy table explains it, and a failure if not", async (t) => {
  const { world, run, restart } = await node(t);
  Object.assign(world, { lsxcatd: denial, rule: 'deny' });
  t.strictSame(await restart(), success);
  t.match(await run('monitor', 10), { code: 190, reason: /^\[policy-denies\] rule 1 / });
  world.rule = 'allow';
  t.match(await run('monitor', 10), { code: 1, reason: /^\[xcatd-denies\]/ });
});

test('bad certificates fail over once, and then xcatd keeps running', async (t) => {
  const { world, run, restart } = await node(t);
  world.lsxcatd = { code: 255 };
  t.match(await restart(), { code: 1, reason: /^\[xcatd-certificates\]/ });
  writeFileSync(`${luggage}/failed-xcatd.json`, '["mn2"]');
  t.strictSame(await restart(), success);
  t.match(await run('monitor', 10), { code: 190, reason: /^\[fails-everywhere\] .*different authorities/ });
});

test('a certificate that is missing on the shared directory is named, and causes no failover', async (t) => {
  const { world, run, restart } = await node(t);
  mkdirSync('/shared/root/.xcat', { recursive: true });
  writeFileSync('/shared/root/.xcat/ca.pem', '');
  world.lsxcatd = { ...denial, stdout: 'Warning: the client certificates under /root/.xcat/ are not setup' };
  t.match(await run('monitor', 10), { code: 190, reason: /^\[certificate-missing\] \S+client-cred\.pem/ });
  t.strictSame(await restart(), success);
});

test('a unit that was stopped by hand is started by the deep monitor, and fails if it does not start', async (t) => {
  const { mn1, world, run } = await node(t);
  world.unitState = 'ActiveState=inactive\n';
  for (const code of [0, 1]) {
    mn1.systemd.end('apache2');
    t.match(await run('monitor'), { code: 190, reason: /^\[service-stopped\] http/ });
    t.match(await run('monitor', 10), { code });
    mn1.refuse('systemctl start apache2.service');
  }
});

test('status does not repeat the result of a failed request while no monitor can withdraw it', async (t) => {
  const { world, run } = await node(t);
  world.lsxcatd = denial;
  world.rule = 'deny';
  t.match(await run('monitor', 10), { code: 190, reason: /^\[policy-denies\]/ });
  const cib = await parseCib('<cib><configuration><resources/></configuration><status/></cib>');
  const problemOfXcatd = async (maintenanceMode: boolean) => {
    const situation = { maintenanceMode, resources: [{ id: 'xcat-services', managed: !maintenanceMode }] };
    return (await serviceFacts({ cib, situation })).find(({ name }) => name === 'xcatd').problem;
  };
  t.match(await problemOfXcatd(false), 'policy');
  t.equal(await problemOfXcatd(true), undefined);
});

test('a probe judges a unit that was stopped by hand as a recurring monitor does', async (t) => {
  const { mn1, world, run, probe } = await node(t);
  world.unitState = 'ActiveState=inactive\n';
  mn1.systemd.end('apache2');
  t.match(await probe(), { code: 190, reason: /^\[service-stopped\] http/ });
  t.ok(hasStoppedService('xcat-services'), 'xcatha-failover --activate has something to start');
  t.strictSame(await run('monitor', 10), success);
  t.notOk(hasStoppedService('xcat-services'));
});

test('a probe fails for an xcatd that has exited by itself', async (t) => {
  const { probe } = await withoutXcatd(t, 'xcatd.service: Deactivated successfully.');
  t.match(await probe(), { code: 1, reason: /^\[service-down\] xcatd/ });
});

test('a unit that was stopped by hand does not fail while Pacemaker is silent, and is started afterwards', async (t) => {
  let answer: ReturnType<Program> = { code: 102, stderr: 'Could not connect to the CIB' };
  const { mn1, world, run } = await node(t, { crm_mon: () => answer });
  mn1.systemd.begin('/usr/sbin/pacemakerd', 4_900_000);
  world.unitState = 'ActiveState=inactive\n';
  mn1.systemd.end('apache2');
  for (const depth of [0, 10] as const)
    t.match(await run('monitor', depth), { code: 190, reason: /^\[service-stopped\] http/ });
  answer = '<resources><resource id="xcat-services" managed="true"/></resources>';
  t.strictSame(await run('monitor', 10), success);
});

test('a unit that was stopped by hand stays down while its resource is unmanaged', async (t) => {
  let isManaged = false;
  const { mn1, world, run } = await node(t, {
    crm_mon: () => `<resources><resource id="xcat-services" managed="${isManaged}"/></resources>`,
  });
  world.unitState = 'ActiveState=inactive\n';
  mn1.systemd.end('apache2');
  await run('monitor');
  await run('monitor', 10);
  t.notOk(mn1.systemd.running().includes('apache2'));
  isManaged = true;
  t.strictSame(await run('monitor', 10), success);
});

test('a missing zone file is a fault of the shared data only if its directory is shared', async (t) => {
  const stdout =
    'zone lab/IN: loading from master file failed: file not found\nzone lab/IN: not loaded due to errors.\n';
  await node(t, { 'named-checkconf': ([option]) => (option === '-z' ? { code: 1, stdout } : undefined) });
  const faultWith = async (zoneFile: string) => {
    writeFileSync('/etc/named.conf', `zone "lab" { type master; file "${zoneFile}"; };`);
    const problem = new Failure('dns-silent', 'why').withDetails({ symptom: 'servfail' });
    const site = siteOf([
      { key: 'master', value: '10.0.0.1' },
      { key: 'domain', value: 'lab' },
    ]);
    const savedState = savedStateIn('/shared', Deadline.in(60_000));
    return (await sharedFault({ name: 'named', units: ['named'] }, problem, site, savedState))?.id;
  };
  t.equal(await faultWith('/var/named/db.lab'), 'zone-rejected');
  t.equal(await faultWith('/srv/zones/db.lab'), undefined);
});

test('a port in the site table that its server does not use yet only degrades the resource', async (t) => {
  const { world, run } = await node(t);
  const [installMonitor] = findProcesses((words) => words === 'xcatd: install monitor');
  symlinkSync('socket:[3002]', `/proc/${installMonitor}/fd/3`);
  world.site = 'xcatdport,4001\nxcatiport,4002\nhttpport,8080\n';
  await saveChanges();
  t.match(await run('monitor'), { code: 190, reason: /^\[site-changed\] http runs, but not on tcp port 8080[^;]*$/ });
});

for (const [what, unitState, request] of [
  ['a restart', 'ActiveState=deactivating\nJob=7\n', 'lsdef'],
  ["xCAT's command", 'ActiveState=inactive\n', 'makeconservercf'],
] as const) {
  test(`a service that stays down during ${what} is degraded at first, and fails after minutes`, async (t) => {
    const { mn1, world, run } = await node(t);
    mn1.systemd.end('conserver');
    mn1.systemd.begin(`xcatd SSL: ${request} for root@localhost`, 6_000_000);
    world.unitState = unitState;
    t.match(await run('monitor'), { code: 190, reason: /^\[service-restarting\]/ });
    writeFileSync('/proc/uptime', '3400.00 900.00\n');
    t.match(await run('monitor'), { code: 1, reason: /^\[service-down\]/ });
  });
}

test('a unit that systemd restarts has no start limit, and the monitor ends its crash loop and fails', async (t) => {
  const { mn1, world, run } = await node(t);
  t.match(readFileSync('/run/systemd/system/apache2.service.d/50-xcatha.conf', 'utf8'), /^StartLimitInterval=0$/m);
  mn1.systemd.end('apache2');
  world.unitState = 'ActiveState=activating\nSubState=auto-restart\nNRestarts=COUNT\n';
  t.match(await run('monitor'), { code: 1, reason: /^\[service-down\] http/ });
  t.ok(mn1.changes().includes('systemctl stop apache2.service'));
});

/** A node whose xcatd has exited with 0, after which systemd has logged `message`. */
async function withoutXcatd(t: Test, message: string) {
  const lines = ['Stopped xcatd.', 'Started xcatd.', message].map((MESSAGE) => JSON.stringify({ _PID: '1', MESSAGE }));
  const started = await node(t, { journalctl: () => lines.join('\n') });
  started.world.unitState = 'ActiveState=inactive\n';
  started.mn1.systemd.end('xcatd');
  return started;
}

test('an xcatd that was stopped with systemctl is degraded, and started by the deep monitor', async (t) => {
  const { run } = await withoutXcatd(t, 'Stopped xcatd.');
  t.match(await run('monitor'), { code: 190, reason: /^\[service-stopped\] xcatd/ });
  t.strictSame(await run('monitor', 10), success);
});

test('an xcatd that exits cleanly on a signal fails the next monitor', async (t) => {
  const { run } = await withoutXcatd(t, 'xcatd.service: Deactivated successfully.');
  t.match(await run('monitor'), { code: 1, reason: /^\[service-down\] xcatd/ });
});

test('a stopped xcatd is not started while the shared data is detached', async (t) => {
  const { mn1, run } = await withoutXcatd(t, 'Stopped xcatd.');
  t.match(await run('monitor'), { code: 190 });
  unlinkSync('/etc/xcat');
  t.match(await run('monitor', 10), { code: 1 });
  t.notOk(mn1.systemd.running().includes('xcatd'));
});

test('status names the bad line of a stopped server before any monitor, and the reverted edit after a takeover', async (t) => {
  const { mn1, takeOver, edit } = await node(t);
  const facts = async () => (await serviceFacts()).find(({ name }) => name === 'conserver');
  await edit(bad);
  mn1.systemd.end('conserver');
  t.match((await facts())?.problem, /has no process.*conserver\.cf:4/);
  await takeOver();
  t.match((await facts())?.notice, /conserver\.cf:4.*kept in \/shared\//);
});

test('a service whose restart leaves the monitor no time to query it is reported as service-unchecked', async (t) => {
  const { mn1, world, run } = await node(t);
  mn1.systemd.end('apache2');
  let polls = 0;
  // The restart takes 36 s of the monitor's time.
  t.intercept(world, 'unitState', {
    get: () => {
      if (++polls < 120) return 'ActiveState=deactivating\nJob=7\n';
      mn1.systemd.systemctl(['start', 'apache2'], '');
      return '';
    },
  });
  const slow = { ...agent, definition: { ...agent.definition, actions: [{ name: 'monitor', timeout: 60 }] } };
  t.match(await mn1.run(slow, 'monitor', {}, 10), { code: 190, reason: /^\[service-unchecked\] http/ });
  t.strictSame(await run('monitor', 10), success);
});

test("an error of the monitor itself is no failure of a critical service, but the service's error is", async (t) => {
  const { mn1 } = await node(t);
  let error = new Error('EMFILE: too many open files');
  t.intercept(catalogue.http, 'ask', { value: () => Promise.reject(error) });
  const monitor = () => mn1.run(agent, 'monitor', { critical: 'http' }, 10);
  t.match(await monitor(), { code: 190, reason: /^\[service-unchecked\] http .*EMFILE/ });
  error = new Failure('http-install', 'status 500');
  t.match(await monitor(), { code: 1, reason: /^\[http-install\]/ });
});

test('status shows a failed request to a service until a later request succeeds', async (t) => {
  const { world, run } = await node(t);
  const problem = async () => (await serviceFacts()).find(({ name }) => name === 'xcatd')?.problem;
  Object.assign(world, { lsxcatd: denial, rule: 'deny' });
  for (const depth of [10, 0] as const) await run('monitor', depth);
  t.match(await problem(), /^rule 1 /);
  world.lsxcatd = { code: null };
  t.match(await run('monitor', 10), { code: 190, reason: /^\[service-unchecked\] xcatd .*was killed/ });
  t.match(await problem(), /^rule 1 /, 'a request that could not be sent changes nothing');
  world.lsxcatd = 'dbengine=SQLite\n';
  await run('monitor', 10);
  t.equal(await problem(), undefined);
});
