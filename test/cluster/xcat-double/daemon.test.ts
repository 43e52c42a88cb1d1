import { test } from 'tap';
import type { Lab, LabNode } from '../../lab';
import { waitFor, waitUntil } from '../../lab/processes';
import { bringUpRecordedNode, xcat } from './support';

// The stand-in's daemon starts, stops and fails like the real one (recordings 10-*-systemctl-show, 14, 17, 18, 19, 79).
let lab: Lab;
let node: LabNode;

const main = 'xcatd: SSL listener';
const installMonitor = 'xcatd: install monitor';
const children = [
  'xcatd: Command log writer',
  'xcatd: DB Access',
  'xcatd: Discovery worker',
  'xcatd: UDP listener',
  installMonitor,
];

test('the unit has the same essential settings as the real one', async (t) => {
  ({ lab, node } = await bringUpRecordedNode('double-daemon', t));
  t.strictSame(
    await show('Type', 'Restart', 'RestartUSec', 'PIDFile', 'TimeoutStartUSec', 'TimeoutStopUSec', 'KillMode'),
    {
      Type: 'forking',
      Restart: 'on-failure',
      RestartUSec: '5s',
      PIDFile: '/run/xcatd.pid',
      TimeoutStartUSec: '10min',
      TimeoutStopUSec: '30s',
      KillMode: 'mixed',
    },
  );
  t.strictSame(await show('FragmentPath', 'UnitFileState', 'ActiveState'), {
    FragmentPath: '/lib/systemd/system/xcatd.service',
    UnitFileState: 'enabled',
    ActiveState: 'active',
  });
});

test('stop ends all processes, and start returns once xcatd listens', async (t) => {
  await node.run(['systemctl', 'stop', 'xcatd']);
  t.same(await processes(), []);
  t.same(await ports(), []);
  t.equal((await node.exec(['ls', '/run/xcat', '/run/xcatd.pid'])).stdout, '');
  await node.run(['systemctl', 'start', 'xcatd']);
  t.same(await ports(), [
    'tcp 0.0.0.0:3001',
    'tcp 0.0.0.0:3002',
    'tcp 127.0.0.1:3003',
    'udp 0.0.0.0:3001',
    'udp 0.0.0.0:69',
  ]);
  t.same(await processes(), [main, ...children].sort());
  t.equal((await node.readFile('/run/xcatd.pid')).trim(), await pidOf(main));
  t.equal((await node.readFile(`/proc/${await pidOf(main)}/comm`)).trim(), 'xcatd: SSL list');
});

test('a dead install monitor is replaced', async (t) => {
  const [before, first] = [await pidOf(main), await pidOf(installMonitor)];
  await node.run(['kill', '-9', first]);
  const hasPort = async () => (await ports()).includes('tcp 0.0.0.0:3002');
  await waitUntil(async () => !(await hasPort()), 120_000, 'its port is closed');
  await waitUntil(hasPort, 120_000, 'its port is open again');
  t.not(await pidOf(installMonitor), first);
  t.equal(await pidOf(main), before);
});

for (const child of children.filter((title) => title !== installMonitor)) {
  test(`if ${child} dies, it is not restarted and the unit stays active`, async (t) => {
    await node.run(['kill', '-9', await pidOf(child)]);
    const gone = child === 'xcatd: UDP listener' ? [child, 'xcatd: Discovery worker'] : [child];
    const left = [main, ...children].filter((title) => !gone.includes(title)).sort();
    await waitUntil(async () => (await processes()).length <= left.length, 120_000, 'they are gone');
    t.same(await processes(), left);
    t.equal((await show('ActiveState')).ActiveState, 'active');
    t.match(await xcat(node, ['lsxcatd', '-d']), { code: 0, stdout: 'dbengine=SQLite\n' });
    t.ok((await ports()).includes('tcp 0.0.0.0:3002'));
    t.equal((await ports()).includes('tcp 127.0.0.1:3003'), child !== 'xcatd: Command log writer');
    if (child === 'xcatd: Discovery worker')
      await t.resolves(
        waitUntil(async () => (await cpuOf('xcatd: UDP listener')) > 5, 120_000, 'the UDP listener spins'),
      );
    await node.run(['systemctl', 'restart', 'xcatd']);
  });
}

test('systemd restarts a killed main process', async (t) => {
  await node.run(['kill', '-9', await pidOf(main)]);
  await waitUntil(async () => (await show('SubState')).SubState === 'auto-restart', 120_000, 'it will be restarted');
  t.same(await processes(), []);
  t.equal((await xcat(node, ['lsxcatd', '-d'])).code, 111);
  await waitUntil(async () => (await show('SubState')).SubState === 'running', 120_000, 'it is back');
});

test('with Restart=no, a killed main process fails the unit and leaves no process, and a new start works', async (t) => {
  await node.writeFile('/run/systemd/system/xcatd.service.d/50-test.conf', '[Service]\nRestart=no\n');
  await node.run(['systemctl', 'daemon-reload']);
  await node.run(['kill', '-9', await pidOf(main)]);
  await waitUntil(async () => (await show('ActiveState')).ActiveState === 'failed', 120_000, 'it has failed');
  t.same(await processes(), []);
  t.not((await node.exec(['pgrep', 'in.tftpd'])).code, 0);
  await node.run(['systemctl', 'start', 'xcatd']);
});

test('SIGTERM stops xcatd cleanly', async (t) => {
  await node.run(['kill', '-TERM', await pidOf(main)]);
  await waitUntil(async () => (await show('ActiveState')).ActiveState === 'inactive', 120_000, 'it has ended');
  t.same(await show('SubState', 'Result'), { SubState: 'dead', Result: 'success' });
  await node.run(['systemctl', 'start', 'xcatd']);
});

test('if the main process is suspended, clients hang while the ports stay open and the unit active', async (t) => {
  const pid = await pidOf(main);
  await node.run(['kill', '-STOP', pid]);
  t.equal((await node.exec(['bash', '-c', ': < /dev/tcp/127.0.0.1/3001'])).code, 0);
  t.equal((await xcat(node, ['timeout', '3', 'lsxcatd', '-d'])).code, 124);
  t.equal((await show('ActiveState')).ActiveState, 'active');
  await node.run(['kill', '-CONT', pid]);
  t.equal((await xcat(node, ['lsxcatd', '-d'])).code, 0);
});

test('if all processes are suspended, systemctl stop waits for its whole timeout', async (t) => {
  await node.run(['pkill', '-STOP', '-f', '^xcatd: ']);
  await node.run(['systemctl', 'stop', 'xcatd']);
  t.same(await show('ActiveState', 'Result'), { ActiveState: 'failed', Result: 'timeout' });
  await node.run(['systemctl', 'start', 'xcatd']);
});

test('a stop waits for the running command', async (t) => {
  const client = xcat(node, ['makedns', '-n']);
  await waitUntil(async () => (await pidOf('xcatd SSL: makedns for root@localhost')) !== '', 120_000, 'it runs');
  await node.run(['systemctl', 'stop', 'xcatd']);
  t.match(await client, { code: 0, stdout: /DNS setup is completed\n$/ });
  await node.run(['systemctl', 'start', 'xcatd']);
});

test('a command keeps running if its client is killed, and ends if its client is interrupted', async (t) => {
  await xcat(node, ['mkdef', '-t', 'node', 'silent', 'groups=all', 'mgt=ipmi', 'bmc=10.88.0.61']);
  const requests = async () =>
    (await node.exec(['pgrep', '-f', '^xcatd SSL: rpower'])).stdout.split('\n').filter(Boolean);
  const begin = async (signal: string, count: number) => {
    const client = xcat(node, ['rpower', 'silent', 'stat']);
    const pids = await waitFor(requests, ({ length }) => length === count, 'the request is under way');
    await node.run(['pkill', `-${signal}`, '-x', 'rpower']);
    await client;
    return pids;
  };
  // Left alone, the older request would end first.
  const older = await begin('KILL', 1);
  await begin('TERM', 2);
  t.same(await waitFor(requests, ({ length }) => length < 2, 'one of them has ended'), older);
  await waitFor(requests, ({ length }) => length === 0, 'the other one ends by itself');
});

test('xcatd runs site.xcatmaxconnections + 1 requests at once, and the rest wait', async (t) => {
  // This shortens the timeout of a BMC query from 14 s to 7 s.
  await node.writeFile('/etc/xcat-double.conf', 'pauses=0.5\n');
  await xcat(node, ['mkdef', '-t', 'node', 'cn[1-6]', 'groups=all', 'mgt=ipmi', 'bmc=10.88.0.61']);
  await xcat(node, ['chdef', '-t', 'site', 'xcatmaxconnections=3']);
  await node.run(['systemctl', 'restart', 'xcatd']);
  const underWay = async () => (await node.exec(['pgrep', '-c', '-f', '^xcatd SSL: rpower'])).stdout.trim();
  const clients = xcat(node, ['sh', '-c', 'for n in 1 2 3 4 5 6; do rpower cn$n stat & done; wait']);
  await waitUntil(async () => (await underWay()) === '4', 120_000, 'four are under way');
  t.equal((await xcat(node, ['lsxcatd', '-d'])).code, 0, 'a further client is served eventually');
  t.match(
    await node.run(['journalctl', '-u', 'xcatd', '-n', '20']),
    /Current client count \(\d\) is greater than allowed \(3\)/,
  );
  await node.run(['systemctl', 'stop', 'xcatd']);
  await clients;
  await node.run(['systemctl', 'start', 'xcatd']);
  await xcat(node, ['chtab', '-d', 'key=xcatmaxconnections', 'site']);
  await node.run(['systemctl', 'restart', 'xcatd']);
});

test('a package upgrade starts the stopped services, and enables none', async (t) => {
  const units = ['xcatd', 'apache2'];
  const states = async (verb: string) => (await node.exec(['systemctl', verb, ...units])).stdout.trim().split('\n');
  await node.run(['systemctl', 'disable', '--now', '--quiet', ...units]);
  t.same(await states('is-active'), ['inactive', 'inactive']);
  t.equal((await xcat(node, ['upgrade-xcat-double'])).code, 0);
  t.same(await states('is-active'), ['active', 'active']);
  t.same(await states('is-enabled'), ['disabled', 'disabled']);
});

test('the lab is taken down', () => lab.down());

async function show(...properties: readonly string[]): Promise<Record<string, string>> {
  const text = await node.run(['systemctl', 'show', 'xcatd', '-p', properties.join(',')]);
  return Object.fromEntries(
    text
      .trim()
      .split('\n')
      .map((line) => line.split('=', 2)),
  );
}

/** The titles of the daemon's processes, sorted. */
async function processes(): Promise<string[]> {
  const all = await node.run(['ps', 'axo', 'args']);
  return all
    .split('\n')
    .filter((line) => line.startsWith('xcatd: '))
    .sort();
}

async function pidOf(title: string): Promise<string> {
  return (await node.exec(['pgrep', '-f', `^${title}$`])).stdout.trim();
}

async function cpuOf(title: string): Promise<number> {
  const top = await node.run(['top', '-b', '-n', '2', '-d', '1', '-p', await pidOf(title)]);
  return Number(top.trim().split('\n').at(-1)?.trim().split(/\s+/)[8]);
}

/** xCAT's listening ports, each with its protocol and address. */
async function ports(): Promise<string[]> {
  const listening = await node.run(['ss', '-H', '-l', '-t', '-u', '-n', '-4']);
  const places = listening
    .trim()
    .split('\n')
    .map((line) => line.split(/\s+/));
  return places
    .map(([protocol = '', , , , place = '']) => `${protocol} ${place}`)
    .filter((line) => /:(?:3001|3002|3003|69)$/.test(line))
    .sort();
}
