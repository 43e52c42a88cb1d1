import { readFileSync } from 'node:fs';
import { test } from 'tap';
import { check } from '../cluster/support/check-results';
import { waitUntil } from '../lab/processes';
import { blankPair, setUpReplicated } from './drbd-pair';
import { assertConfined, refusalsOfData } from './support';

// PostgreSQL on DRBD, in a cluster whose only fencing is SBD with a disk.

test('SBD resets the active node while clients write to PostgreSQL', async (t) => {
  const site = await blankPair(t, 'drbd-postgresql', { engine: 'postgresql', fencedBy: 'sbd', dataDiskMb: 256 });
  const former = await setUpReplicated(site);
  const survivor = site.other(former);

  const fencing = (await check(survivor)).filter(({ id }) => id.startsWith('fencing-'));
  t.same([...new Set(fencing.map(({ state }) => state))], ['ok'], 'check accepts what --sbd registered', { fencing });

  const acknowledged: string[] = [];
  const script = 'for n in $(seq 1000); do mkdef -t node written$n groups=all >&2 && echo written$n; done';
  const writing = former.exec(['bash', '-lc', script], {
    timeoutMs: 300_000,
    onOutput: (piece) => acknowledged.push(...(piece.match(/written\d+/g) ?? [])),
  });
  await waitUntil(() => acknowledged.length > 0, 120_000, 'xCAT acknowledges writes');

  const boots = () => readFileSync(former.consoleLog, 'utf8').split('Linux version').length;
  const before = boots();
  await survivor.run(['crm_attribute', '--type=status', `--node=${former.name}`, '--name=terminate', '--update=true']);
  await waitUntil(() => boots() > before, 120_000, `${former.name} resets itself`);
  // Otherwise it would be back before SBD's msgwait has passed.
  await former.powerCut();
  t.equal((await writing).code, 137, 'the client was still writing');

  // The takeover includes SBD's msgwait.
  await site.waitActive(survivor.name, 480_000);
  const history = await survivor.run(['stonith_admin', `--history=${former.name}`, '--output-as=xml']);
  t.same([...new Set(history.match(/(?<=<fence_event .* status=")\w+/g))], ['success'], 'no attempt at fencing failed');
  t.match(await site.xcat(survivor, 'lsxcatd', '-d'), 'dbengine=Pg');
  const defined = (await site.xcat(survivor, 'nodels')).split('\n');
  t.same(
    acknowledged.filter((name) => !defined.includes(name)),
    [],
    `none of ${acknowledged.length} acknowledged writes is lost`,
  );
  t.strictSame(await refusalsOfData(site.lab), [], 'the current data was never refused');
  await assertConfined(t, site.lab);
});
