import { appendFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { Deadline, sleep } from '../../../lib/ocf/deadline';
import { keyFrom, publishRecord, sealedRecord } from '../../../lib/pacemaker/attribute-records';
import { nodeAttributes } from '../../../lib/pacemaker/node-attributes';
import { answerQuestions, ask, askNodes, isQuestionWaiting } from '../../../lib/readiness/questions';
import { machine } from '../agents/machine';
import { attributeStore, minute } from './comparison/hosts';

/** The header of a host with release 0.12.0 and the key below. */
const headerOfLastRelease =
  'hsDO0iCGzvO3S6MgYp3Q7NmxnFsZNr4aoGVt8wp6LO1CeOWU18qImlcK7iwtcOc2V2oCu7sUZF-_UNX1eTYqackhDFMKYN3tDlp_44mLrGMzPQ';

const answer = { at: 7, isListed: true };

/** The node mn1, which asks itself. `asked` has the details of each question that reached its handler. */
function node(t: Test, handle = async (_details) => answer) {
  const { values, on } = attributeStore();
  const files = { '/etc/corosync/authkey': 'of the cluster' };
  machine(t, { files, programs: { attrd_updater: on('mn1'), crm_node: () => 'mn1' } });
  const asked: unknown[] = [];
  const respond = () => answerQuestions({ requirements: (details) => asked.push(details) && handle(details) } as never);
  /** Starts the responder again whenever it has ended, as xcatha-answer.path would, until the asker is done. */
  const respondDuring = async <T>(asking: Promise<T>): Promise<T> => {
    let isDone = false;
    void Promise.allSettled([asking]).then(() => {
      isDone = true;
    });
    while (!isDone) await respond();
    return asking;
  };
  return { values, asked, respond, respondDuring };
}

const question = { id: 'a', to: ['mn1'], name: 'requirements', details: { occasion: 'move' } };

test('a node gets the answer, or the error, of the handler', async (t) => {
  const { asked, respondDuring } = node(t, async ({ address }) =>
    address ? Promise.reject(new Error('no\nroute')) : answer,
  );
  t.strictSame(await respondDuring(ask('mn1', 'requirements', { occasion: 'move' }, minute())), answer);
  const failing = ask('mn1', 'requirements', { occasion: 'move', address: '10.0.0.2' }, minute());
  await t.rejects(respondDuring(failing), /^on mn1: no; route$/);
  t.equal(asked.length, 2);
});

test('a question is answered once, and only by the nodes that it names', async (t) => {
  const { asked, respond } = node(t);
  await publishRecord(nodeAttributes.question, { ...question, to: ['mn2'] }, minute());
  t.equal(await isQuestionWaiting(), false);
  await publishRecord(nodeAttributes.question, question, minute());
  t.equal(await isQuestionWaiting(), true);
  await respond();
  t.equal(await isQuestionWaiting(), false);
  t.strictSame(asked, [question.details]);
});

test('other lines in the log cause no query, and a line about a question does', async (t) => {
  const log = '/var/log/pacemaker/pacemaker.log';
  const { values, on } = attributeStore();
  let queries = 0;
  const attrd = (...words) => {
    queries++;
    return on('mn1')(...words);
  };
  const files = { '/etc/corosync/authkey': 'of the cluster', [log]: 'Setting xcatha-question[mn2], long ago\n' };
  machine(t, { files, programs: { attrd_updater: attrd, crm_node: () => 'mn1' } });
  const logUntil = async (isOver: () => boolean) => {
    while (!isOver()) {
      appendFileSync(log, 'Result of start operation\n');
      await sleep(10);
    }
  };
  let hasEnded = false;
  const responding = answerQuestions({ requirements: async () => answer } as never).finally(() => {
    hasEnded = true;
  });
  const busy = Deadline.in(1200);
  await logUntil(() => queries > 0 && busy.passed());
  t.equal(queries, 1);

  values.set('xcatha-question', new Map([['mn2', sealedRecord('xcatha-question', question)]]));
  appendFileSync(log, 'Setting xcatha-question[mn2]\n');
  await logUntil(() => hasEnded);
  await responding;
  t.equal(await isQuestionWaiting(), false, 'it has answered, and has ended although the log is busy');
});

test('a question with invalid details does not reach its handler', async (t) => {
  const { asked, respondDuring } = node(t);
  const details = { occasion: 'move', address: '--help' } as const;
  await t.rejects(respondDuring(ask('mn1', 'requirements', details, minute())), /invalid field address/);
  t.strictSame(asked, []);
});

test('a question that was sealed with another key, or for another attribute, is ignored', async (t) => {
  const { values } = node(t);
  const waitsWith = (text: string) => values.set('xcatha-question', new Map([['mn2', text]])) && isQuestionWaiting();
  t.equal(await waitsWith(sealedRecord('xcatha-question', question)), true);
  t.equal(await waitsWith(sealedRecord('xcatha-question', question, keyFrom(''))), false);
  t.equal(await waitsWith(sealedRecord('xcatha-replies', question)), false);
});

test('a node with another release is not asked, and one that does not answer is named', async (t) => {
  const { values } = node(t);
  values.set('xcatha-listing', new Map([['mn2', headerOfLastRelease]]));
  await t.rejects(ask('mn2', 'target', {}, minute()), /^mn2 runs another release of xcatha$/);
  t.strictSame(
    [...(await askNodes(['mn3'], 'target', {}, Deadline.in(0)))],
    [['mn3', { why: 'mn3 has not answered' }]],
  );
});
