import { randomUUID } from 'node:crypto';
import {
  anyText,
  anything,
  fields,
  flag,
  listOf,
  mapOf,
  number,
  oneOf,
  optional,
  requireValid,
  type TypeOf,
  textThat,
  type Validator,
} from '../host/files/json';
import { absolutePath, matching, safeName, textLine } from '../host/files/text-validators';
import { isIPv4 } from '../host/network/ip-address';
import { type Fact, fact, valueOrSkip } from '../inspection/fact';
import { Deadline } from '../ocf/deadline';
import { errorText, succeeds } from '../ocf/failure';
import { thisNode } from '../pacemaker/access';
import { keyFromCorosync, publishRecord, readRecords } from '../pacemaker/attribute-records';
import { LogWatch } from '../pacemaker/log-watch';
import { nodeAttributes, noValue, setAttribute } from '../pacemaker/node-attributes';
import { serviceNames } from '../resources/services/catalogue';
import { readHeaders, reportKey } from './comparison/report';

// How a node asks another one, or itself. It publishes the question. Pacemaker logs that on every node, which makes xcatha-answer.path start
// the responder. If that fails, the next run of xcatha-compare.timer starts it. No agent asks, so no takeover depends on an answer.

/** Who wants a report: the timer takes what is known, a move has the tables read again, and `check` also the slow ones. */
const occasion = oneOf(['timer', 'move', 'check']);
export type Occasion = TypeOf<typeof occasion>;

/** All questions, with the shapes of their details and answers. commands/daemons/answers.ts has their handlers. */
const questions = {
  /** Publish your report again and, if you are passive, your verdict. A test also has the active node publish its report. */
  report: { details: fields({ occasion }), answer: fields({ isTested: flag, isActiveListed: optional(flag) }) },
  /** To the active node: publish your report and requirements, and send packets that test the firewall at `address`. */
  requirements: {
    details: fields({ occasion, address: optional(textThat(isIPv4)) }),
    answer: fields({ at: number, isListed: flag }),
  },
  /** To the target of a move: which services are installed, and is the disk of the shared directory mounted? */
  target: {
    details: fields({ directory: optional(absolutePath) }),
    answer: fields({
      services: listOf(fields({ name: oneOf(serviceNames), unit: textLine })),
      mountPoint: optional(anyText),
    }),
  },
  /** What would keep you from using this disk as the shared one? */
  newDisk: {
    details: fields({
      directory: textLine,
      device: matching(/^\/dev\/\S+$/),
      fstype: textLine,
      uuid: textLine,
      bytes: number,
    }),
    answer: fields({ fault: optional(textLine) }),
  },
  /** To the active node: publish these entries of the saved accounts, with the nonce. */
  accounts: { details: fields({ nonce: safeName, names: listOf(anyText) }), answer: fields({}) },
  /** To the active node: the keyed digests of these shared files, by path. */
  digests: { details: listOf(anyText), answer: mapOf(textLine) },
};

type Name = keyof typeof questions;
export type Details<N extends Name> = TypeOf<(typeof questions)[N]['details']>;
export type Answer<N extends Name> = TypeOf<(typeof questions)[N]['answer']>;
export type Handlers = {
  readonly [N in Name]: (details: Details<N>, asker: string, deadline: Deadline) => Promise<Answer<N>>;
};

const questionShape = fields({
  id: safeName,
  to: listOf(textLine),
  name: oneOf(Object.keys(questions) as Name[]),
  details: anything,
});
type Question = TypeOf<typeof questionShape>;

/** A reply without `answer` and `error` says that the node is working on the question. */
const replyShape = fields({ id: safeName, answer: anything, error: optional(anyText) });
type Reply = TypeOf<typeof replyShape>;

/** While a question is open, its attributes are queried this often even if the log does not mention them. */
const pollMs = 1000;
const toolMs = 15_000;
/** The time in which a node takes up a question, even if only its timer starts the responder. */
const takeUpMs = 35_000;
/** Another process of this node may have replaced the question, and the responder may have ended just as it came. */
const repeatMs = 2000;

/**
 * Asks the nodes, and returns each one's answer or why there is none. A node that cannot read the question is not asked.
 * @throws Failure as runOk.
 */
export async function askNodes<N extends Name>(
  nodes: readonly string[],
  name: N,
  details: Details<N>,
  deadline: Deadline,
  stop?: AbortSignal,
): Promise<Map<string, Fact<Answer<N>>>> {
  const obstacles = await unreachableNodes(Deadline.in(toolMs));
  const to = nodes.filter((node) => !obstacles.has(node));
  const question = { id: randomUUID().slice(0, 13), to, name, details };
  const replies = to.length > 0 ? await awaitReplies(question, deadline, stop) : new Map<string, Reply>();
  const answerOf = (node: string): Answer<N> => {
    const { answer, error } = replies.get(node) ?? {};
    if (error !== undefined) throw new Error(`on ${node}: ${error.replace(/\p{Cc}+/gu, ' ')}`);
    if (answer === undefined) throw new Error(obstacles.get(node) ?? `${node} has not answered`);
    return requireValid(answer, questions[name].answer as Validator<Answer<N>>, `the answer of ${node}`);
  };
  return new Map(await Promise.all(nodes.map(async (node) => [node, await fact(() => answerOf(node))()] as const)));
}

/** Asks one node. @throws Error that says why there is no answer. */
export async function ask<N extends Name>(
  node: string,
  name: N,
  details: Details<N>,
  deadline: Deadline,
): Promise<Answer<N>> {
  const [answer] = (await askNodes([node], name, details, deadline)).values();
  return valueOrSkip(answer as Fact<Answer<N>>);
}

/** The nodes that cannot read this one's records, each with the reason. @throws Failure as runToEnd. */
export async function unreachableNodes(deadline: Deadline): Promise<Map<string, string>> {
  const reasons = [...(await readHeaders(reportKey(), deadline))].flatMap(([node, header]): [string, string][] => {
    if (header === 'other-release') return [[node, `${node} runs another release of xcatha`]];
    // Two hosts without corosync's key can ask each other, although they may lack a key for their reports.
    return header === 'other-key' && keyFromCorosync() ? [[node, `${node} has another key, or none`]] : [];
  });
  return new Map(reasons);
}

async function awaitReplies(question: Question, deadline: Deadline, stop?: AbortSignal): Promise<Map<string, Reply>> {
  const takeUp = deadline.within(takeUpMs);
  const replies = new Map<string, Reply>();
  const isTakenUp = () => question.to.every((node) => replies.has(node));
  let repeat = Deadline.in(0);
  const isOver = async () => {
    if (!isTakenUp() && repeat.passed()) {
      await publishRecord(nodeAttributes.question, { ...question, sentAt: Date.now() }, Deadline.in(toolMs));
      repeat = Deadline.in(repeatMs);
    }
    for (const [node, all] of await readReplies())
      for (const reply of all.filter(({ id }) => id === question.id)) replies.set(node, reply);
    return stop?.aborted || ((isTakenUp() || takeUp.passed()) && [...replies.values()].every(isFinal));
  };
  const log = new LogWatch();
  while (!(await isOver()) && !deadline.passed())
    await log.waitFor(nodeAttributes.replies.name, pollMs, Deadline.in(pollMs));
  // A question that stays is answered late, which does no harm.
  if (isTakenUp()) await succeeds(setAttribute(nodeAttributes.question, noValue));
  return replies;
}

function isFinal({ answer, error }: Reply): boolean {
  return answer !== undefined || error !== undefined;
}

function readReplies(): Promise<Map<string, readonly Reply[]>> {
  return readRecords(nodeAttributes.replies, listOf(replyShape), Deadline.in(toolMs));
}

/** The questions of all nodes, by asker. @throws Failure as runToEnd. */
function readQuestions(): Promise<Map<string, Question>> {
  return readRecords(nodeAttributes.question, questionShape, Deadline.in(toolMs));
}

/** Whether a question waits for this node. @throws Failure as runOk. */
export async function isQuestionWaiting(): Promise<boolean> {
  const all = [...(await readQuestions()).values()];
  const own = all.length > 0 ? await Responder.open() : undefined;
  return all.some((question) => own?.isNew(question));
}

/** Every line in Pacemaker's log starts the responder. Without a question it stays until the log has been quiet for this long. */
const quietMs = 2000;
/** With `workMs`, less than the TimeoutStartSec of xcatha-answer.service. */
const acceptingMs = 120_000;
const workMs = 150_000;
/** How many replies stay published, for askers that have not read theirs yet. */
const keptReplies = 8;

/** The responder: answers the questions to this node, concurrently, until none is left. @throws Failure as runOk. */
export async function answerQuestions(handlers: Handlers): Promise<void> {
  const accepting = Deadline.in(acceptingMs);
  const working = new Set<Promise<void>>();
  const log = new LogWatch();
  let own: Responder | undefined;
  let isNeeded = true;
  let hasTakenUp = false;
  for (;;) {
    for (const [asker, question] of await readQuestions()) {
      own ??= await Responder.open();
      if (!own.isNew(question)) continue;
      await own.takeUp(question);
      const work = own.answer(question, asker, handlers).finally(() => working.delete(work));
      working.add(work);
      hasTakenUp = true;
    }
    if ((working.size === 0 && !isNeeded) || accepting.passed()) break;
    const limit = hasTakenUp ? Deadline.in(pollMs) : accepting;
    isNeeded = await log.waitFor(nodeAttributes.question.name, quietMs, limit);
  }
  await Promise.all(working);
}

/** This node's replies. They also tell which questions it has taken up before. */
class Responder {
  private publishing: Promise<unknown> = Promise.resolve();

  private constructor(
    private readonly node: string,
    private replies: readonly Reply[],
  ) {}

  static async open(): Promise<Responder> {
    const [node, replies] = await Promise.all([thisNode(), readReplies()]);
    return new Responder(node, replies.get(node) ?? []);
  }

  isNew({ id, to }: Question): boolean {
    return to.includes(this.node) && !this.replies.some((reply) => reply.id === id);
  }

  takeUp({ id }: Question): Promise<void> {
    return this.publish({ id });
  }

  /** Never throws. */
  async answer({ id, name, details }: Question, asker: string, handlers: Handlers): Promise<void> {
    try {
      const valid = requireValid<unknown>(details, questions[name].details, 'the question');
      await this.publish({ id, answer: await handlers[name](valid as never, asker, Deadline.in(workMs)) });
    } catch (error) {
      await succeeds(this.publish({ id, error: errorText(error) }));
    }
  }

  private publish(reply: Reply): Promise<void> {
    this.replies = [...this.replies.filter(({ id }) => id !== reply.id), reply].slice(-keptReplies);
    const write = () => publishRecord(nodeAttributes.replies, this.replies, Deadline.in(toolMs));
    const written = this.publishing.then(write, write);
    this.publishing = written;
    return written;
  }
}
