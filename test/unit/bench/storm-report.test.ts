import { test } from 'tap';
import { type Storm, stormReport } from '../../bench/storm-report';

const booted = { waitedMs: 3200 };
const without = { dns: 2, dhcp: 2.4, tftp: 2, http: 1 };

/** Two rounds of each takeover, in which the stock group loses a boot. */
function storms(ours: Partial<Storm> = {}): Storm[] {
  const round = (['planned move', 'power cut'] as const).flatMap((event): Storm[] => [
    { side: 'stock', event, boots: [booted, { failure: 'DHCP: no offer', waitedMs: 15_000 }], without },
    { side: 'ours', event, boots: [booted, { waitedMs: 100 }], without, ...ours },
  ]);
  return [...round, ...round];
}

test('only xcatha is judged, and a failed boot is no delay', async (t) => {
  const { text, passed } = stormReport(storms());
  t.ok(passed);
  t.match(text, '| power cut | stock agents | 2 of 4 | 3.2 s | DHCP: no offer (2) |  |');
  t.match(text, '| power cut | xcatha | 0 of 4 | 3.2 s |  | ok |');
});

test('a failed boot misses the budget; the most frequent cause comes first', async (t) => {
  const boots = ['tftp: no answer', 'http: refused', 'http: refused'].map((failure) => ({ failure, waitedMs: 0 }));
  const { text, passed } = stormReport(storms({ boots }));
  t.notOk(passed);
  t.match(text, '| 6 of 6 |  | http: refused (4); tftp: no answer (2) | **missed** |');
});

test('a transfer that is cut off is reported, and fails the benchmark only in a move', async (t) => {
  const { text, passed } = stormReport(storms({ boots: [{ failure: 'tftp: transfer cut off', waitedMs: 0 }] }));
  t.notOk(passed);
  t.match(text, /planned move \| xcatha \| 2 of 2 .* \*\*missed\*\* \|/);
  t.match(text, /power cut \| xcatha \| 2 of 2 .* missed, only by transfers under way \|/);
});

test('a service may be away half a second longer than DNS', async (t) => {
  const { text, passed } = stormReport(storms({ without: { ...without, tftp: 2.6 } }));
  t.notOk(passed);
  t.match(text, /move, without tftp .* \*\*missed\*\* \|/);
  t.match(text, /move, without DHCP .* ok \|/);
});

test('what was not measured does not pass', async (t) => {
  t.match(stormReport([]), { passed: false, text: /not measured/ });
});
