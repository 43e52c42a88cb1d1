import { readFileSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { hasEnded } from '../../../../../lib/host/programs/processes';
import { unitProcesses } from '../../../../../lib/host/programs/unit-processes';
import { Deadline } from '../../../../../lib/ocf/deadline';
import { noLog } from '../../../../../lib/ocf/log';
import { startXcatd } from '../../../../../lib/resources/services/actions/start-xcatd';
import { stopService } from '../../../../../lib/resources/services/actions/stop-service';
import { xcatdPsTitles } from '../../../../../lib/resources/services/xcatd/service';
import { unknownSite } from '../../../../../lib/xcat/client';
import { machine, type Program } from '../../../agents/machine';
import { moveToContainer, surviveSignals } from '../../../agents/processes';
import { inAction } from '../../../in-action';

// The processes of xcatd that its start and stop end themselves.

const [main, databaseAccess] = xcatdPsTitles;
const tftp = '/usr/sbin/in.tftpd -v -l -s /tftpboot -m /etc/tftpmapfile4xcat.conf';
const request = 'xcatd SSL: rpower for root@mn1';
const context = () => ({ deadline: Deadline.in(15_000), log: noLog, retries: 1, retryDelayMs: 0 });
const events = { onUp: () => undefined, isExcused: async () => false, whyDatabaseWaits: async () => undefined };
const start = (database = 'sqlite') => inAction('start', () => startXcatd(database, unknownSite, context(), events));
const stop = () => inAction('stop', () => stopService({ name: 'xcatd', units: ['xcatd'] }, context()));

/** A node whose unit of xcatd runs with these processes. */
function node(t: Test, processes: readonly string[], ports: readonly number[] = []) {
  const mn1 = machine(t, {
    units: { xcatd: { processes, ports } },
    programs: {
      lsxcatd: () => 'dbengine=SQLite\n',
      tabdump: () => '#key,value\n"master","10.0.0.1"\nxcatdport,3001\nxcatiport,3002\n',
    },
    simulatedTime: true,
  });
  mn1.systemd.systemctl(['start', 'xcatd'], '');
  return { mn1, pids: unitProcesses('xcatd') };
}

/** The signals that a stop sends itself. systemd ends the rest of the unit. */
async function signalsOfStop(): Promise<string[]> {
  const sent = surviveSignals();
  await stop();
  return [...sent];
}

test("a stop kills a console server's request at once, but lets other requests finish", async (t) => {
  const { pids } = node(t, ['xcatd SSL: getipmicons for root@mn1', request, main, databaseAccess]);
  t.strictSame(await signalsOfStop(), [`SIGKILL ${pids[0]}`]);
});

test('a stop ends the last waits of an xcatd that has answered all requests', async (t) => {
  const { pids } = node(t, [main, databaseAccess, tftp]);
  t.strictSame(await signalsOfStop(), [`SIGTERM ${pids[0]}`, `SIGTERM ${pids[1]}`]);
});

for (const [situation, processes, ports] of [
  ['runs a request', [main, databaseAccess, request], []],
  ['accepts requests', [main, databaseAccess], [3001]],
] as const) {
  test(`a stop does not hurry an xcatd that still ${situation}`, async (t) => {
    node(t, processes, ports);
    t.strictSame(await signalsOfStop(), []);
  });
}

test("a stop sends no SIGTERM to a child of the main process that still has its parent's title", async (t) => {
  const [parent, child] = node(t, [main, main]).pids;
  const stat = `/proc/${child}/stat`;
  writeFileSync(stat, readFileSync(stat, 'utf8').replace(' S 1 ', ` S ${parent} `));
  t.strictSame(await signalsOfStop(), [`SIGTERM ${parent}`]);
});

test("a stop kills xcatd outside its unit, but not a container's or a user's process of that name", async (t) => {
  const { mn1 } = node(t, xcatdPsTitles);
  const [stray, inContainer, ofUser] = [5_000_100, 5_000_101, 5_000_102];
  for (const pid of [stray, inContainer, ofUser]) mn1.systemd.begin('xcatd: UDP listener', pid);
  moveToContainer(inContainer);
  writeFileSync(`/proc/${ofUser}/status`, 'Uid:\t54321\n');
  await stop();
  t.strictSame([stray, inContainer, ofUser].filter(hasEnded), [stray]);
});

test('a stop fails while xcatd outside its unit survives SIGKILL', async (t) => {
  const stray = node(t, []).mn1.systemd.begin('xcatd: UDP listener', 5_000_100);
  surviveSignals();
  await t.rejects(stop(), { id: 'xcatd-stays', message: `left after SIGKILL: ${stray}` });
});

for (const [situation, processes, isKilled] of [
  ['has died', [tftp], true],
  ['is only slow', [tftp, 'xcatd: plugin init'], false],
] as const) {
  test(`a start ${isKilled ? 'kills' : 'spares'} the TFTP server of an xcatd that ${situation}`, async (t) => {
    let tftpPid: number | undefined;
    const systemctl: Program = (args, input) => {
      const answer = mn1.systemd.systemctl(args, input);
      if (args[0] !== 'start') return answer;
      [tftpPid] = unitProcesses('xcatd');
      return null;
    };
    const mn1 = machine(t, { units: { xcatd: { processes } }, programs: { systemctl }, simulatedTime: true });
    const sent = surviveSignals();
    await t.rejects(start(), { message: /xcatd/ });
    t.strictSame([...sent], isKilled ? [`SIGKILL ${tftpPid}`] : []);
  });
}

test('a start replaces an xcatd that has lost a process, and keeps a complete one', async (t) => {
  const { mn1, pids } = node(t, xcatdPsTitles, [3001, 3002]);
  await start();
  t.strictSame(pids.filter(hasEnded), []);
  mn1.systemd.kill(pids[1]);
  await start();
  t.strictSame(pids.filter(hasEnded), pids);
  t.strictSame(mn1.systemd.running(), ['xcatd']);
});

test('a start stops an xcatd that uses another database engine than the cluster', async (t) => {
  const { mn1 } = node(t, xcatdPsTitles, [3001, 3002]);
  await t.rejects(start('postgresql'), { id: 'wrong-data' });
  t.strictSame(mn1.systemd.running(), []);
});
