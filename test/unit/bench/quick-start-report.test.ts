import { test } from 'tap';
import { type Incident, incidentEvents, quickStartReport } from '../../bench/quick-start-report';

/** Two equal rounds of each event. A move takes 7 s, and a lost host is confirmed to be off after 6 s. */
function incidents(withoutKilledXcatd = 9, xcatdAlone = 4): Incident[] {
  const round = (['ours', 'stock'] as const).flatMap((side) =>
    incidentEvents.map((event): Incident => {
      if (event === 'planned move') return { side, event, started: 7, dns: 2, xcat: 5, xcatdAlone };
      if (event === 'killed xcatd') return { side, event, started: 10, dns: 0, xcat: withoutKilledXcatd };
      return { side, event, started: 14, dns: side === 'ours' ? 10 : 18, xcat: 13, off: 6 };
    }),
  );
  return [...round, ...round];
}

test('the time from confirmed fencing until DNS answers is reported for a lost host, and has no limit', async (t) => {
  const { text, passed } = quickStartReport(incidents());
  t.match(text, '| host crash | xcatha | 6.0 s (6.0 to 6.0) | 4.0 s (4.0 to 4.0) | 10.0 s');
  t.match(text, '| power loss | stock agents | 6.0 s (6.0 to 6.0) | 12.0 s (12.0 to 12.0) | 18.0 s');
  t.match(text, '| planned move | xcatha |  |  | 2.0 s');
  t.ok(passed);
});

test('a killed xcatd must answer again within twice the time of a planned move', async (t) => {
  t.match(quickStartReport(incidents(14)), { passed: true, text: '| 2.00 | ± 0.00 | ≤ 2 | ok |' });
  t.match(quickStartReport(incidents(15)), { passed: false, text: '| 2.14 | ± 0.00 | ≤ 2 | **missed** |' });
});

test("xcatd's outage in a planned move may be 1.6 times its start alone", async (t) => {
  t.match(quickStartReport(incidents()), {
    passed: true,
    text: '| planned move | 4.0 s (4.0 to 4.0) | 5.0 s (5.0 to 5.0) | 1.25 | ± 0.00 | ≤ 1.6 (aim 1.2) | ok |',
  });
  t.match(quickStartReport(incidents(9, 3)), {
    passed: false,
    text: '| 1.67 | ± 0.00 | ≤ 1.6 (aim 1.2) | **missed** |',
  });
});

test('the target time for a host crash is printed, and a slow BMC has its own row', async (t) => {
  const { text, passed } = quickStartReport(incidents());
  t.match(text, 'Without DNS after a host crash: 10.0 s (10.0 to 10.0). The aim is 5 s.');
  t.match(text, '| host crash, slow BMC | xcatha | 6.0 s');
  t.ok(passed);
});

test('the stock group can be left out', async (t) => {
  const { text, passed } = quickStartReport(
    incidents().filter(({ side }) => side === 'ours'),
    ['ours'],
  );
  t.notMatch(text, 'stock');
  t.ok(passed);
});

test('a run that ended early fails', async (t) => {
  t.notOk(quickStartReport(incidents().filter(({ side }) => side === 'ours')).passed);
});
