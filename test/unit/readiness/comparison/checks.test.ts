import { test } from 'tap';
import type { CheckFacts } from '../../../../lib/check/inspect';
import { localStateChecks } from '../../../../lib/readiness/comparison/checks';
import { comparison } from '../../check/reports';
import { checked, goodFacts } from '../../check/samples';

async function synclists(reports: CheckFacts['comparison']): Promise<string> {
  const found = checked(await goodFacts({ comparison: reports })).find(({ id }) => id === 'nodes-synclists');
  return `${found?.state}: ${found?.evidence}`;
}

test('a verdict gives the age of the report, and an old report does not count as agreement', async (t) => {
  const at = Date.parse('2026-11-24') / 1000;
  t.equal(await synclists(comparison()), 'ok: 1 compared with mn1 (its report is 60 s old)');
  t.equal(await synclists(comparison({ at })), 'unknown: 1 compared with mn1 (its report is 24 h old)');
  t.match(await synclists(comparison({ at }, { synclists: {} })), /^warning: .* 24 h old/);
});

test('a report for other synclists or an earlier boot gives no verdict', async (t) => {
  t.match(await synclists(comparison({ version: 0 }, { synclists: {} })), /^skipped: mn1 has not compared them yet/);
  t.match(await synclists(comparison({ digests: {} })), /^skipped: mn1 has not compared them yet/);
  t.match(await synclists({ known: { ...comparison().known, others: [] } }), /^skipped: no other node has reported/);
});

test('sources that do not fit into a report are a warning', async (t) => {
  const { known } = comparison();
  const own = { ...known.own, scope: { ...known.own.scope, omitted: 7 } };
  const results = checked(await goodFacts({ comparison: { known: { ...known, own } } }));
  t.match(
    results.find(({ id }) => id === 'nodes-reporting'),
    { state: 'warning', evidence: /^7 sources of the synclists, those after \/etc\/passwd, are not compared/ },
  );
});

test('the advice distinguishes a file missing on the active node from one missing after a failover', async (t) => {
  const remedy = async (credentials: Record<string, string>) => {
    const facts = await goodFacts({ comparison: comparison({}, { credentials }) });
    return localStateChecks.find(({ id }) => id === 'nodes-credentials')?.judge(facts).remedy;
  };
  t.match(await remedy({ alice: 'c', bob: 'd' }), /^while mn2 is active, [^;]*: give the user/);
  t.match(await remedy({}), /^after a failover, xcatd may refuse that user: give the user/);
  t.match(await remedy({ bob: 'd' }), /^while mn2 is active, .*; after a failover, /);
});
