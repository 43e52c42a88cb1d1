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

test('a move is refused while an rflash runs on the node to be stopped, and for no other request', async (t) => {
  const running = (title: string) => withAnswers(t, { count: 2, oldest: [...one.oldest, request(title)] });
  for (const title of ['rflash to cn1 for root@localhost', 'rflash: ipmi instance', 'cn1: rflash child process']) {
    await t.rejects(running(title).requireNoFlash(plan), { id: 'requests-running', message: /ruin a BMC.*--force/ });
    await t.resolves(running(title).requireNoFlash({}));
  }
  for (const title of ['rpower to rflash for root@localhost', 'xdsh to cn1 for rflash@localhost', 'rflashlog to cn1'])
    await t.resolves(running(title).requireNoFlash(plan), title);
  for (const answer of [noRequests, undefined]) await t.resolves(withAnswers(t, answer).requireNoFlash(plan));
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

test('a wait that fails refuses the move, unless it is forced', async (t) => {
  const wait = (limitMs: number, force: boolean, ...answers: unknown[]) =>
    withAnswers(t, ...answers).waitForRequests(plan, limitMs, force, () => undefined);
  await t.resolves(wait(600_000, false, one, noRequests));
  await t.rejects(wait(0, false, one), { id: 'requests-running' });
  await t.rejects(wait(0, false, { count: 1, oldest: [request('rflash to cn1')] }), { message: /ruin a BMC/ });
  await t.rejects(wait(600_000, false, undefined), { id: 'requests-unknown' });
  for (const answer of [one, undefined]) await t.resolves(wait(0, true, answer));
});
