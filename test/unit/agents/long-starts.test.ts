import { mkdirSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-services';
import { agent as sharedData } from '../../../agents/xcat-shareddata';
import { actionWaitTexts } from '../../../lib/host/action-waits';
import { awaitedChildren, runChild } from '../../../lib/host/programs/child';
import { recordChildStall, rememberStuckChild } from '../../../lib/host/storage/stuck-child';
import { serviceFacts } from '../../../lib/inspection/facts/service-states';
import { Deadline, raceTimeout } from '../../../lib/ocf/deadline';
import { openSavedState } from '../../../lib/resources/saved-state/saved-state';
import { awaitStartBriefly, shortWaitMs } from '../../../lib/resources/services/actions/unfinished-start';
import { saveTimeConfig, timeConfigFiles } from '../../../lib/resources/services/ntp/time-config';
import { abortOnHungStorage } from '../../../lib/xcat/attached-data';
import { awaitAnswer } from '../../../lib/xcat/await-answer';
import { inAction } from '../in-action';
import { machine, type Program } from './machine';

// Starts of xcat-services in which a unit or the storage hangs.

const manifest = { layout: 1, set: 'our-set', database: 'sqlite', xcatVersion: '2.17', paths: ['/etc/xcat'] };
const files = {
  '/etc/hosts': '127.0.0.1 localhost\n',
  '/lib/systemd/system/resource-agents-deps.target': '',
  '/var/lib/xcatha/set.json': '{"set":"our-set"}',
  '/shared/.xcatha/manifest.json': JSON.stringify(manifest),
  '/shared/etc/xcat/site.sqlite': '',
};
const units = {
  apache2: { processes: ['/usr/sbin/apache2'], ports: [80] },
  chrony: { processes: ['/usr/sbin/chronyd'] },
};
const parameters = { except: 'xcatd,consoles', stall_timeout: '2s' };
const success = { code: 0, reason: '' };

/** A node on which chrony gets a process, but does not finish starting while `chrony.hangs`. */
async function node(t: Test) {
  const chrony = { hangs: true };
  const systemctl: Program = (args, input) => {
    const answer = mn1.systemd.systemctl(args, input);
    if (!args.includes('chrony.service')) return answer;
    if (args[0] === 'start' && chrony.hangs) return null;
    if (args[0] !== 'show' || !mn1.systemd.running().includes('chrony')) return answer;
    return chrony.hangs ? 'ActiveState=activating\nJob=42\n' : 'ActiveState=active\nJob=\n';
  };
  const mn1 = machine(t, { files, units, programs: { systemctl }, simulatedTime: true });
  t.strictSame(await mn1.run(sharedData, 'start', { directory: '/shared', links: '/etc/xcat' }), success);
  /** A monitor has left a child behind that has waited for the storage for so long. Returns its pid. */
  const storageStandsStill = (seconds: number) => {
    const pid = mn1.systemd.begin('dd', 4_999_999);
    rememberStuckChild('/shared', pid);
    recordChildStall('/shared', pid);
    writeFileSync('/proc/uptime', `${1000 + seconds}.00 0\n`);
    recordChildStall('/shared', pid);
    return pid;
  };
  return { mn1, chrony, storageStandsStill };
}

const faultyInStatus = async () => (await serviceFacts()).flatMap(({ name, problem }) => (problem ? name : []));

test('a service that is not critical does not hold up the start, and is degraded until it is up', async (t) => {
  const { mn1, chrony } = await node(t);
  const degraded = { code: 190, reason: /^\[service-waits\] ntp has not finished starting/ };
  // The time service is never stopped, so the second start finds it with a process.
  for (const term of ['first', 'second']) {
    await mn1.run(agent, 'stop', parameters);
    t.strictSame(await mn1.run(agent, 'start', parameters), success, term);
    t.ok(mn1.changes().includes('systemctl cancel 42'), 'later units no longer wait for it');
    for (const depth of [0, 10, 0] as const) t.match(await mn1.run(agent, 'monitor', parameters, depth), degraded);
    t.strictSame(await faultyInStatus(), ['ntp']);
  }
  chrony.hangs = false;
  t.strictSame(await mn1.run(agent, 'monitor', parameters), success);
  t.strictSame(await faultyInStatus(), []);
});

test('if systemd gives that start up, the deep monitor repeats it', async (t) => {
  const { mn1, chrony } = await node(t);
  await mn1.run(agent, 'start', parameters);
  mn1.systemd.end('chrony');
  chrony.hangs = false;
  t.match(await mn1.run(agent, 'monitor', parameters), { code: 190 });
  await mn1.run(agent, 'monitor', parameters, 10);
  t.strictSame(await mn1.run(agent, 'monitor', parameters), success);
});

test('a time service that came up too late for the configuration of makentp leaves the resource degraded', async (t) => {
  const { mn1, chrony } = await node(t);
  const savedState = await openSavedState('mn1', Deadline.in(60_000));
  await savedState.write('time-config', { daemon: 'chronyd', text: 'allow all\n' });
  t.strictSame(await mn1.run(agent, 'start', parameters), success);
  chrony.hangs = false;
  t.match(await mn1.run(agent, 'monitor', parameters), { code: 190, reason: /^\[luggage-lost\].*makentp/ });

  const newer = '# generated by xCAT\nallow 10/8\n';
  mkdirSync('/etc/chrony', { recursive: true });
  for (const path of Object.values(timeConfigFiles)) writeFileSync(path, newer);
  await saveTimeConfig(savedState);
  t.match(await savedState.read('time-config'), { text: newer }, 'a later makentp is saved');
});

test('a pause of the storage extends the short wait, by at most stall_timeout', async (t) => {
  const { storageStandsStill } = await node(t);
  storageStandsStill(0);
  const start = () => awaitStartBriefly({ name: 'ntp', units: ['chrony'] }, new Promise(() => {}), Deadline.in(60_000));
  await t.rejects(inAction('start', start, { stallMs: 1000 }), { message: /has not finished starting in 2 s/ });
});

test("NFS is waited for longer than other services, for the sake of its clients' locks", async (t) => {
  t.equal(shortWaitMs({ name: 'nfs', units: [] }), 120_000);
  t.equal(shortWaitMs({ name: 'http', units: [] }), 30_000);
});

test('a start waits for an answer during a pause of the storage, but only a monitor does after stall_timeout', async (t) => {
  const { storageStandsStill } = await node(t);
  const sample = () => ({ progress: '', isWorking: false });
  const daemon = { name: 'named', reasons: { waits: 'service-waits', hung: 'dns-silent' }, sample } as const;
  const ask = () => awaitAnswer(daemon, () => new Promise(() => {}), Deadline.in(100));
  storageStandsStill(120);
  await t.rejects(inAction('start', ask, { stallMs: 121_000 }), { id: 'service-waits' });
  await t.rejects(inAction('start', ask), { id: 'storage-hung' });
  await t.rejects(inAction('monitor', ask), { id: 'service-waits' });
});

test('a critical service is waited for, status says so, and the start fails when the storage dies', async (t) => {
  const { mn1, storageStandsStill } = await node(t);
  const start = mn1.run(agent, 'start', { ...parameters, critical: 'ntp' });
  while (actionWaitTexts().length === 0 && (await raceTimeout(start, 200, 'waits')) === 'waits');
  t.strictSame(actionWaitTexts(), ['xcat-services is waiting for the start of ntp']);
  t.strictSame(await faultyInStatus(), ['ntp']);
  storageStandsStill(2);
  t.match(await start, { code: 1, reason: /^\[storage-hung\] the storage under \/shared/ });
});

test('a start that gives up on the storage leaves no request behind that could write later', async (t) => {
  // A real child, started before the machine is simulated.
  const request = runChild(['sleep', '600'], undefined, 600_000);
  while (awaitedChildren().length === 0) await new Promise(setImmediate);
  const [pid] = awaitedChildren();
  const reallyKill = process.kill;
  t.teardown(() => reallyKill(pid));
  const { storageStandsStill } = await node(t);
  storageStandsStill(120);
  const kills = t.capture(process, 'kill');
  const start = () => abortOnHungStorage(request, Deadline.in(600_000));
  await t.rejects(inAction('start', start), { id: 'storage-hung' });
  t.strictSame(kills.args(), [[pid, 'SIGKILL']]);
});
