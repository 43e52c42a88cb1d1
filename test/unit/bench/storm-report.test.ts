import { test } from 'tap';
import { crashes } from '../../bench/results';
import { explainHang, type Storm, stormReport } from '../../bench/storm-report';

const booted = { waitedMs: 3200 };
const without = { dns: 2, dhcp: 2.4, tftp: 2, http: 1 };
const naming = { named: 0, missed: [], wrong: [], unrecorded: [] };

/** Two rounds of each takeover, in which the stock group loses a boot. */
function storms(ours: Partial<Storm> = {}): Storm[] {
  const round = (['planned move', 'power cut'] as const).flatMap((event): Storm[] => [
    { side: 'stock', event, boots: [booted, { failure: 'DHCP: no offer', waitedMs: 15_000 }], without },
    { side: 'ours', event, boots: [booted, { waitedMs: 100 }], without, naming, ...ours },
  ]);
  return [...round, ...round];
}

test('only xcatha is judged, and a failed boot does not count towards the delay', async (t) => {
  const { text, passed } = stormReport(storms(), ['lab']);
  t.ok(passed);
  t.match(text, '| power cut | stock agents | 2 of 4 | 3.2 s | DHCP: no offer (2) |  |');
  t.match(text, '| power cut | xcatha | 0 of 4 | 3.2 s |  | ok |');
});

test('a failed boot misses the limit; the most frequent cause comes first', async (t) => {
  const boots = ['tftp: no answer', 'http: refused', 'http: refused'].map((failure) => ({ failure, waitedMs: 0 }));
  const { text, passed } = stormReport(storms({ boots }), ['lab']);
  t.notOk(passed);
  t.match(text, '| 6 of 6 |  | http: refused (4); tftp: no answer (2) | **missed** |');
});

test("a planned move may lose a quarter of the stock group's failed boots, and a power cut any transfer", async (t) => {
  const cutOff = (count: number) => Array(count).fill({ failure: 'tftp: transfer cut off', waitedMs: 0 });
  const losing = (count: number) => storms().map((one) => ({ ...one, boots: cutOff(one.side === 'ours' ? count : 8) }));
  t.match(stormReport(losing(2), ['lab']), { passed: true, text: /planned move \| xcatha \| 4 of 4 .* ok \|/ });
  const { text, passed } = stormReport(losing(3), ['lab']);
  t.notOk(passed);
  t.match(text, /planned move \| xcatha \| 6 of 6 .* \*\*missed\*\* \|/);
  t.match(text, /power cut \| xcatha \| 6 of 6 .* ok; aim of 0 missed \|/);
  const alone = losing(3).filter(({ side }) => side === 'ours');
  t.match(stormReport(alone, ['lab'], ['ours']), { passed: true, text: 'not judged without the stock group' });
});

test("a service's outage may exceed that of DNS by at most half a second", async (t) => {
  const { text, passed } = stormReport(storms({ without: { ...without, tftp: 2.6 } }), ['lab']);
  t.notOk(passed);
  t.match(text, /move, without tftp .* \*\*missed\*\* \|/);
  t.match(text, /move, without DHCP .* ok \|/);
});

test('the report fails if status does not name a failed boot', async (t) => {
  const report = stormReport(storms({ naming: { ...naming, missed: ['n7'] } }), ['lab']);
  t.match(report, { passed: false, text: /\*\*not named: n7/ });
});

test('the report fails if a measurement is missing', async (t) => {
  t.match(stormReport([], ['lab']), { passed: false, text: /not measured/ });
  t.match(stormReport(storms(), ['lab', 'site']), { passed: false, text: /host crash \| xcatha .*not measured/ });
});

/** A crash on the quick start's pair, in which xcatha loses boots for these reasons. */
function atSite(...failures: string[]): Storm[] {
  const boots = [booted, ...failures.map((failure) => ({ failure, waitedMs: 0 }))];
  return crashes.flatMap((event): Storm[] => [
    { event, without, side: 'stock', boots: [booted], fenced: 11.6 },
    { event, without, naming, side: 'ours', boots, fenced: 11.9 },
  ]);
}

test("a site's timings are reported beside the best case, with the steps that failed", async (t) => {
  const failures = ['DHCP of the firmware: no offer', 'tftp of the boot file: no answer'];
  const { text, passed } = stormReport([...storms(), ...atSite(...failures)], ['lab', 'site']);
  t.ok(passed);
  t.match(text, '| power cut | xcatha | 0 of 4 |');
  t.match(text, '| host crash | stock agents | 0 of 1 |');
  t.match(text, `host crash | xcatha | 2 of 3 | 3.2 s | ${failures.join(' (1); ')} (1) | aim missed: 2 timed out`);
  t.match(text, /host crash, without DHCP .* \(aim 5 s\) \| ok/);
  t.match(text, '| host crash, slow BMC | xcatha | 2 of 3 |');
  t.match(text, '| host crash, until fenced | 11.6 s | 11.9 s |');
  t.notMatch(text, 'planned move, until fenced');
});

test('a boot failure is tolerated only in firmware or boot loader', async (t) => {
  const passes = (failure: string) => stormReport(atSite('DHCP of the firmware: no offer', failure), ['site']).passed;
  t.ok(passes('DHCP of the boot loader: the offer was not confirmed'));
  t.ok(passes('http of the initrd: no answer'));
  t.ok(passes('tftp of the kernel: transfer cut off'));
  t.notOk(passes('http of the kernel: connection refused'));
  t.notOk(passes('DHCP of the initrd: no offer'));
  t.notOk(passes('http of the root image: no answer'));
  t.match(stormReport(atSite('tftp of the kernel: transfer cut off'), ['site']).text, 'aim reached: no timeout');
  const boots = [{ failure: 'DHCP of the firmware: no offer', waitedMs: 0 }];
  t.match(stormReport(storms({ boots }), ['lab']).text, /power cut \| xcatha .* ok; aim of 0 missed \|/);
});

test('a hung status report is tolerated only if its connection was opened just before the active node was lost', async (t) => {
  const lostAt = 100_000;
  const hung = (connectedAt: number) => {
    const boot = { mac: '', servers: [], waitedMs: 0, failure: 'report: the connection hangs', connectedAt };
    return explainHang(boot, lostAt).failure ?? '';
  };
  t.equal(hung(lostAt - 150), 'report: the connection was too new to be reset');
  t.ok(stormReport(atSite(hung(lostAt - 150)), ['site']).passed);
  t.notOk(stormReport(atSite(hung(lostAt - 900)), ['site']).passed, 'an older one was listed');
  t.notOk(stormReport(atSite(hung(lostAt + 9000)), ['site']).passed, 'a later one went to the new node');
  const inMove = storms({ boots: [{ failure: hung(lostAt), waitedMs: 0 }] });
  t.match(stormReport(inMove, ['lab']).text, /planned move \| xcatha .* \*\*missed\*\* \|/, 'a stop lists all');
});
