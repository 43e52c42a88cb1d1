import { test } from 'tap';
import { describeResults } from '../../../../../lib/commands/cli/check';
import { moveLines } from '../../../../../lib/commands/cli/status';
import { Failure } from '../../../../../lib/ocf/failure';
import { checked, goodFacts } from '../samples';
import { degradedMonitor, plain, statusText } from './support';

const slow = (seconds: number) =>
  `xcatd has not answered in ${seconds} s (last progress ${seconds} s ago; load 0.${seconds})`;
const unanswered = (seconds: number) => ({ why: slow(seconds), failure: new Failure('xcatd-busy', slow(seconds)) });
const withoutTables = { tables: unanswered(31), addressing: { why: slow(31) }, stuckBoots: { why: slow(31) } };
const withoutAnswers = { ...withoutTables, xcatd: unanswered(30), missingKeaDdns: unanswered(32) };

const checkText = (facts) => describeResults(checked(facts), plain, 'found');
const mentions = (text: string) => text.match(/has\s+not\s+answered/g)?.length;
const findings = (facts) =>
  checked(facts)
    .filter(({ state }) => state !== 'ok' && state !== 'skipped')
    .map(({ id, state }) => `${id} ${state}`);

test('only xcatd-answers reports an xcatd that answers no request, or only some', async (t) => {
  t.strictSame(findings(await goodFacts(withoutAnswers)), ['xcatd-answers problem']);
  const partly = await goodFacts(withoutTables);
  t.strictSame(findings(partly), ['xcatd-answers unknown']);
  t.equal(mentions(checkText(partly)), 1);
});

test('a check that is unknown for another reason is still reported', async (t) => {
  const facts = await goodFacts({ ...withoutAnswers, backupSchedule: { why: 'EIO' } });
  t.strictSame(findings(facts), ['database-dump unknown', 'xcatd-answers problem']);
});

test('what the monitor has reported is not repeated with other measurements', async (t) => {
  const problems = [{ id: 'xcatd-busy', message: slow(41), details: { subject: 'xcatd' } }];
  const services = { known: [{ name: 'xcatd', units: ['xcatd'], problem: slow(41), reasonFacts: { problems } }] };
  const facts = await goodFacts({ ...withoutAnswers, services }, { cib: degradedMonitor(`[xcatd-busy] ${slow(40)}`) });
  t.equal(mentions(checkText(facts)), 1);
  t.equal(mentions(statusText(facts)), 1);
  t.ok(findings(facts).includes('xcatd-answers problem'), 'the check still fails');
});

test("a monitor's report of another fault does not hide that of xcatd", async (t) => {
  const facts = await goodFacts(withoutAnswers, {
    cib: degradedMonitor('[service-degraded] goconserver has no process'),
  });
  t.equal(mentions(checkText(facts)), 1);
  t.equal(mentions(statusText(facts)), 1);
});

test("a monitor's earlier report of a refusal does not hide that xcatd is slow now", async (t) => {
  const cib = degradedMonitor('[policy-denies] rule 1 of the policy table denies root');
  t.equal(mentions(checkText(await goodFacts(withoutAnswers, { cib }))), 1);
});

test('xcatd-answers does not refer to group-degraded while that shows only a worse fault', async (t) => {
  const duplicate = '<nvpair name="xcatha-degraded-xcat-vip-60000" value="[vip-duplicate] another host has it"/>';
  const busy = degradedMonitor(`[xcatd-busy] ${slow(40)}`);
  const cib = (text: string) => busy(text).replace('</node_state></status>', `${duplicate}$&`);
  const text = checkText(await goodFacts(withoutAnswers, { cib }));
  t.match(text, 'no start can succeed');
  t.equal(mentions(text), 1);
});

test('a lock on the database is named once, with its command on a line of its own', async (t) => {
  const lock = 'sqlite3 holds a lock on policy.sqlite; run: kill 4711';
  const locked = { ...withoutAnswers, databaseAnswer: { known: { problem: lock, risks: [] } } };
  for (const edits of [{}, { cib: degradedMonitor(`[db-locked] ${lock}`) }]) {
    const text = checkText(await goodFacts(locked, edits));
    t.equal(text.match(/holds a lock/g).length, 1);
    t.match(text, /^ +kill 4711$/m);
  }
});

test('a restart in place is not shown as a move', async (t) => {
  const line = (from?: string) => moveLines({ at: 0, from, to: 'mn1', why: 'why', course: [] })[0];
  t.match(line('mn1'), /\d on mn1: why$/);
  t.match(line('mn2'), /\d from mn2 to mn1: why$/);
  t.match(line(), /\d to mn1: why$/);
});
