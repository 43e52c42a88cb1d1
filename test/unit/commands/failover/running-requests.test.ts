import { test } from 'tap';
import { isFlash, requestsText } from '../../../../lib/resources/services/xcatd/requests';

const request = (title: string) => ({ pid: 1, title, began: 0 });
const noRequests = { count: 0, oldest: [] };
const one = { count: 1, oldest: [request('updatenode to cn1 for root@localhost')] };
const plan = { stops: { node: 'mn1', isHere: false } };

/** The module, with an active node that gives these answers in turn, and then the last one. */
function withAnswers(t, ...answers: unknown[]) {
  const publishedRequests = async () => (answers.length > 1 ? answers.shift() : answers[0]);
  return t.mockRequire('../../../../lib/commands/failover/running-requests', {
    '../../../../lib/resources/services/xcatd/requests': { isFlash, publishedRequests, requestsText },
  });
}

test('running xCAT requests are listed in one printable line', async (t) => {
  t.match(
    requestsText({ count: 7, oldest: [request('xdsh to a\nb'), request('rpower')] }),
    /^7 xCAT requests: xdsh to a\?b \(running for \d+ s\), rpower \(running for \d+ s\), and 5 more$/,
  );
});

test('a move warns of running requests only if there may be some, and their node will be stopped', async (t) => {
  t.match(await withAnswers(t, one).abortedRequestsWarning(plan), /^mn1 is running 1 xCAT request: updatenode to cn1/);
  t.equal(await withAnswers(t, one).abortedRequestsWarning({}), undefined);
  t.equal(await withAnswers(t, noRequests).abortedRequestsWarning(plan), undefined);
  t.match(await withAnswers(t, undefined).abortedRequestsWarning(plan), /^mn1 does not report its xCAT requests/);
});

test('the warning of a forced move names the risk of an rflash, and of no other request', async (t) => {
  const warning = (title: string) =>
    withAnswers(t, { count: 2, oldest: [...one.oldest, request(title)] }).abortedRequestsWarning(plan);
  for (const title of ['rflash to cn1 for root@localhost', 'rflash: ipmi instance', 'cn1: rflash child process'])
    t.match(await warning(title), 'ruin a BMC');
  for (const title of ['rpower to rflash for root@localhost', 'xdsh to cn1 for rflash@localhost', 'rflashlog to cn1'])
    t.notMatch(await warning(title), 'ruin a BMC', title);
});

test('a move warns of the processes that it may end on the node to be stopped', async (t) => {
  const published = new Map([
    ['mn1', ['sleep (700)']],
    ['mn2', []],
  ]);
  const { killedProcessesWarning } = t.mockRequire('../../../../lib/commands/failover/running-requests', {
    '../../../../lib/pacemaker/attribute-records': { readRecords: async () => published },
  });
  t.match(await killedProcessesWarning(plan), /^on mn1, a move may end sleep \(700\), /);
  for (const node of ['mn2', 'mn3'])
    t.equal(await killedProcessesWarning({ stops: { node, isHere: false } }), undefined);
  t.equal(await killedProcessesWarning({}), undefined);
});

/** Waits as a move does. Returns what was said, and how often the move was planned again. */
async function wait(t, options: object, answers: unknown[], stop?: AbortSignal) {
  const said: string[] = [];
  const requests = new (withAnswers(t, ...answers).RequestWait)(options, (line: string) => said.push(line), stop);
  let plans = 0;
  while (await requests.untilIdle(plan)) plans++;
  return { said, plans };
}

test('by default a move waits, also for a request that begins while it is planned again', async (t) => {
  const next = { count: 1, oldest: [{ ...request('packimage'), pid: 2 }] };
  const { said, plans } = await wait(t, {}, [one, next, noRequests, one, noRequests]);
  t.match(said, [/^waiting up to 600 s: mn1 is running .*updatenode/, /^now waiting for .*packimage/, /updatenode/]);
  t.equal(plans, 2);
});

test('an idle or forced move does not wait, nor one whose requests are unknown', async (t) => {
  for (const [options, answer] of [
    [{}, noRequests],
    [{}, undefined],
    [{ force: true }, one],
  ] as const)
    t.strictSame(await wait(t, options, [answer]), { said: [], plans: 0 });
});

test('a wait that fails refuses the move, unless it is forced', async (t) => {
  await t.rejects(wait(t, { waitForRequests: 0 }, [one]), { id: 'requests-running' });
  const flash = { count: 1, oldest: [request('rflash to cn1')] };
  await t.rejects(wait(t, { waitForRequests: 0 }, [flash]), { message: /ruin a BMC/ });
  await t.rejects(wait(t, { waitForRequests: 600_000 }, [undefined]), { id: 'requests-unknown' });
  for (const answer of [one, undefined]) await t.resolves(wait(t, { waitForRequests: 10, force: true }, [answer]));
});

test('an interruption ends the wait', async (t) => {
  t.has(await wait(t, {}, [one], AbortSignal.abort()), { plans: 0 });
});
