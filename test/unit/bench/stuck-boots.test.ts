import { test } from 'tap';
import { compareNames, namingCells } from '../../bench/stuck-boots';

const lostAt = 100_000;
const boots = [
  { name: 'n1', failure: 'DHCP: no offer' },
  { name: 'n2', connectedAt: lostAt - 100 },
  { name: 'n3', connectedAt: lostAt + 20_000 },
];
const cells = (named, at) => namingCells([compareNames(named, boots, at)]);

test('the named nodes must be those whose boot failed', async (t) => {
  t.same(cells(['n1'], lostAt), ['1', 'ok']);
  t.same(cells(['n3'], lostAt), ['1', '**not named: n1; named although booted: n3**']);
  t.same(namingCells([]), ['', '**not measured**']);
});

test('a booted node may be listed as stuck if its status report was lost with the host, but not in a planned move', async (t) => {
  t.same(cells(['n1', 'n2'], lostAt), ['2', 'ok; last report lost with the host: n2']);
  t.same(cells(['n1', 'n2'], undefined), ['2', '**named although booted: n2**']);
});
