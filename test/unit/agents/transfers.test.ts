import fs from 'node:fs';
import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-services';
import { agent as sharedData } from '../../../agents/xcat-shareddata';
import { unitProcesses } from '../../../lib/host/programs/unit-processes';
import { recordStall } from '../../../lib/host/stall';
import { Deadline } from '../../../lib/ocf/deadline';
import { ownSteps } from '../../../lib/resources/services/actions/own-steps';
import { machine, type Program, storageTools } from './machine';

const units = {
  apache2: { processes: ['/usr/sbin/apache2'], ports: [80] },
  'xcatha-tftp': { processes: ['IN.tftpd', 'IN.tftpd'] },
};
const manifest = { layout: 1, set: 'our-set', database: 'sqlite', xcatVersion: '2.17', paths: ['/etc/xcat'] };
const files = {
  '/var/lib/xcatha/set.json': '{"set":"our-set"}',
  '/shared/.xcatha/manifest.json': JSON.stringify(manifest),
  '/shared/etc/xcat/site.sqlite': '',
};
const network = { services: 'http', except: 'xcatd,consoles' };
const success = { code: 0, reason: '' };
const worker = 6_000_000;

/** Lines of /proc/net/tcp6. */
const socket = (port: string, state: string, queues: string, inode: number) =>
  `header\n 0: 0:${port} 0:C350 ${state} ${queues} 0:0 0 0 0 ${inode}`;
const sending = socket('0050', '01', '0000FFFF:00000000', 7);

/** A node on which the signals to `unit` are recorded. Only SIGKILL ends a process. */
async function node(t: Test, unit: keyof typeof units) {
  const storage = { isDead: false };
  const stat: Program = (...call) =>
    storage.isDead ? { code: 1, stderr: 'stat: Input/output error' } : storageTools.stat(...call);
  const mn1 = machine(t, { files, units, programs: { sync: () => '', stat }, simulatedTime: true });
  t.strictSame(await mn1.run(sharedData, 'start', { directory: '/shared', links: '/etc/xcat' }), success);
  t.strictSame(await mn1.run(agent, 'start', network), success);
  mn1.systemd.systemctl(['start', unit], '');
  const [server] = unitProcesses(unit);
  const signals: string[] = [];
  const kill = (pid: number, signal: string) => {
    signals.push(`${signal} ${pid === worker ? 'worker' : 'server'}`);
    if (signal === 'SIGKILL') mn1.systemd.kill(pid);
  };
  Object.assign(process, { kill });
  const forkWorker = () => {
    mn1.systemd.begin('worker', worker);
    fs.writeFileSync(
      `/proc/${worker}/stat`,
      fs.readFileSync(`/proc/${worker}/stat`, 'utf8').replace('S 1', `S ${server}`),
    );
    fs.appendFileSync(`/sys/fs/cgroup/system.slice/${unit}.service/cgroup.procs`, `\n${worker}`);
  };
  return { mn1, signals, forkWorker, storage };
}

/** How long the work takes by the simulated clock, rounded to half seconds. */
async function seconds(work: () => Promise<unknown>): Promise<number> {
  const began = performance.now();
  await work();
  return Math.round((performance.now() - began) / 500) / 2;
}

const finish = (name: 'http' | 'tftp', unit: string, site = {}) =>
  seconds(() => ownSteps[name].finishTransfers({ name, units: [unit] }, site, Deadline.in(60_000)));

test('the web server stops listening, and is waited for until the kernel has sent everything', async (t) => {
  const { signals, forkWorker } = await node(t, 'apache2');
  forkWorker();
  fs.writeFileSync('/proc/net/tcp6', sending);
  setTimeout(() => fs.writeFileSync('/proc/net/tcp6', socket('0050', '01', '0:0', 7)), 300);
  setTimeout(() => fs.writeFileSync('/proc/net/tcp6', socket('0050', '04', 'FFF:0', 0)), 600);
  setTimeout(() => fs.writeFileSync('/proc/net/tcp6', socket('0050', '06', '0:0', 0)), 1000);
  t.equal(await finish('http', 'apache2'), 1);
  t.strictSame(signals, ['SIGWINCH server', 'SIGKILL worker'], 'a request on another port does not delay the stop');
});

test('what is no transfer costs nothing', async (t) => {
  const { signals, forkWorker } = await node(t, 'apache2');
  forkWorker();
  for (const [what, table] of Object.entries({
    'an idle connection': socket('0050', '01', '0:0', 7),
    'a FIN to a peer that is gone': socket('0050', '04', '1:0', 0),
    'the backlog of the listener': socket('0050', '0A', '0:5', 7),
    'another port': socket('0016', '01', 'FFFF:0', 7),
  })) {
    fs.writeFileSync('/proc/net/tcp6', table);
    t.strictSame([await finish('http', 'apache2'), signals], [0, []], what);
  }
  t.equal(await finish('http', 'apache2', { httpPort: 22 }), 2, 'site.httpport is followed');
});

test('the TFTP servers are waited for only while one has a child', async (t) => {
  const { mn1, signals, forkWorker } = await node(t, 'xcatha-tftp');
  t.strictSame([await finish('tftp', 'xcatha-tftp'), signals], [0, []]);
  forkWorker();
  setTimeout(() => mn1.systemd.kill(worker), 500);
  t.equal(await finish('tftp', 'xcatha-tftp'), 0.5);
  t.strictSame(signals, ['SIGTERM server', 'SIGTERM server']);
});

test('a stop cuts off a transfer after 2 s', async (t) => {
  const { mn1, signals, forkWorker } = await node(t, 'apache2');
  forkWorker();
  fs.writeFileSync('/proc/net/tcp6', sending);
  t.equal(await seconds(async () => t.strictSame(await mn1.run(agent, 'stop', network), success)), 2);
  t.strictSame(signals, ['SIGWINCH server', 'SIGKILL worker']);
  t.strictSame(mn1.systemd.running(), []);
});

test('a stop that is repeated does not wait again for what the kernel has not sent', async (t) => {
  const { mn1 } = await node(t, 'apache2');
  fs.writeFileSync('/proc/net/tcp6', socket('0050', '04', 'FFF:0', 0));
  mn1.systemd.systemctl(['stop', 'apache2'], '');
  t.equal(await finish('http', 'apache2'), 0);
});

test('a web server that hangs is not waited for', async (t) => {
  const { signals } = await node(t, 'apache2');
  fs.writeFileSync('/proc/net/tcp6', socket('0050', '01', '0:FF', 7));
  recordStall('http', '', 3600);
  t.strictSame([await finish('http', 'apache2'), signals], [0, []]);
});

test('on dead storage, a stop waits for no transfer', async (t) => {
  const { mn1, signals, forkWorker, storage } = await node(t, 'apache2');
  forkWorker();
  fs.writeFileSync('/proc/net/tcp6', sending);
  storage.isDead = true;
  t.strictSame(await mn1.run(agent, 'stop', network), success);
  t.notMatch(signals.join(), 'SIGWINCH');
});

test('an error does not fail the stop', async (t) => {
  const { mn1 } = await node(t, 'apache2');
  fs.writeFileSync('/proc/net/tcp6', sending);
  Object.assign(process, { kill: () => fs.readFileSync('/') });
  t.strictSame(await mn1.run(agent, 'stop', network), success);
  t.match(mn1.log(), 'transfers may be cut off');
  t.strictSame(mn1.systemd.running(), []);
});
