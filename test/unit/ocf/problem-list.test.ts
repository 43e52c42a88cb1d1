import { test } from 'tap';
import { parseReason, reasonWithIndex } from '../../../lib/ocf/problem-list';
import { monitorOutcome } from '../../../lib/resources/services/monitor/diagnosis';

const asJson = (value: unknown) => JSON.parse(JSON.stringify(value));
const nothingElse = { hostData: [], elsewhere: [], bootAccess: [], replaced: [], outdated: [], notRestored: [] };

test("each of a monitor's problems keeps its id and details, whatever its message", async (t) => {
  const loss = { id: 'service-down', message: 'gone; problems=timeout,4', details: { unit: 'a/b,c@d\\x2d' } };
  const services = [
    { name: 'http', isCritical: false, loss },
    { name: 'xcatd', isCritical: true, request: { id: 'site-invalid', message: '[owned] one; two' } },
  ];
  const outcome = monitorOutcome(services, { ...nothingElse, missing: ['no tftp'] });
  const { reason, problems } = parseReason(reasonWithIndex(outcome.problems));
  t.equal(reason, `[service-missing] ${outcome.reason}`);
  t.strictSame(asJson(problems), [
    { id: 'service-missing', message: 'no tftp', details: {} },
    { id: 'site-invalid', message: '[owned] one; two', details: { subject: 'xcatd' } },
    { id: 'service-degraded', message: loss.message, details: { subject: 'http', unit: loss.details.unit } },
  ]);
});

test('a reason without a valid index is one problem, whose subject is its first word', async (t) => {
  for (const index of ['', '; problems=owned,3/timeout,x', '; problems=%']) {
    t.strictSame(parseReason(`[owned] mn1 writes; more${index}`).problems, [
      { id: 'owned', message: 'mn1 writes; more', details: { subject: 'mn1' } },
    ]);
  }
});

test('a problem that only a later release knows does not hide the next one', async (t) => {
  const text = '[new-id] first; second; problems=new-id,5/site-invalid,6,xcatd,new-symptom,,new-field';
  t.strictSame(asJson(parseReason(text)), {
    reason: '[new-id] first; second',
    problems: [{ id: 'site-invalid', message: 'second', details: { subject: 'xcatd' } }],
  });
});
