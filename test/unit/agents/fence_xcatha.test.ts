import { type Test, test } from 'tap';
import { agent, type ClusterView, whyNotFence } from '../../../agents/fence_xcatha';
import { Deadline } from '../../../lib/ocf/deadline';
import { fenceMetadata, runFenceAgent } from '../../../lib/ocf/fence-agent';
import { noLog } from '../../../lib/ocf/log';
import { parameterProblem } from '../../../lib/ocf/parameters';
import { fakeClock } from '../fake-clock';

/** The default view: a healthy node that has lost the passive node. */
const lost: ClusterView = {
  isFencingPending: async () => false,
  isMember: async () => false,
  whyIsolated: async () => undefined,
  isServedElsewhere: async () => false,
};
const delays = { network: 30_000, rejoin: 20_000, tie: 10_000 };

/** Returns the reason against fencing, and the milliseconds that the decision took on a fake clock. */
async function judge(t: Test, view: Partial<ClusterView>): Promise<[reason: string | undefined, ms: number]> {
  const clock = fakeClock(t);
  const reason = await whyNotFence({ ...lost, ...view }, delays, Deadline.in(120_000), noLog);
  return [reason, clock.now()];
}

/** Returns the answers in order, and then repeats the last one. */
function inSequence<T>(...answers: T[]): () => Promise<T> {
  return async () => (answers.length > 1 ? answers.shift() : answers[0]) as T;
}

test('a node that has crashed is fenced at once', async (t) => {
  const [reason, ms] = await judge(t, {});
  t.equal(reason, undefined);
  t.equal(ms, 0, 'there is no delay');
});

test('a cluster member whose stop has failed is fenced at once, even by an isolated node', async (t) => {
  const [reason, ms] = await judge(t, { isMember: async () => true, whyIsolated: async () => 'no link' });
  t.equal(reason, undefined);
  t.equal(ms, 0, 'there is no delay');
});

test('an isolated node waits for the network, and then for its peer to rejoin', async (t) => {
  const [reason, ms] = await judge(t, { whyIsolated: async () => 'no link' });
  t.equal(reason, 'no link');
  t.equal(ms, delays.network);
  const back = await judge(t, {
    whyIsolated: inSequence<string | undefined>('no link', undefined),
    isMember: inSequence(false, true),
  });
  t.equal(back[0], 'it has joined the cluster again');
  const dead = await judge(t, { whyIsolated: inSequence<string | undefined>('no link', undefined) });
  t.equal(dead[0], undefined, 'a peer that does not rejoin once the network is back is fenced');
});

test('fencing is delayed while the target still serves as the management node', async (t) => {
  const [reason, ms] = await judge(t, { isServedElsewhere: async () => true });
  t.equal(reason, undefined);
  t.equal(ms, delays.tie);
  const found = await judge(t, { isServedElsewhere: async () => true, isMember: inSequence(false, true) });
  t.equal(found[0], 'it has joined the cluster again');
});

test('a node whose own fencing is pending lets its peer fence first', async (t) => {
  const [reason, ms] = await judge(t, { isFencingPending: async () => true });
  t.equal(reason, undefined, 'if the peer does not fence this node, the peer is fenced');
  t.equal(ms, 2 * delays.tie);
  const back = await judge(t, { isFencingPending: async () => true, isMember: inSequence(false, true) });
  t.equal(back[0], 'it has joined the cluster again');
});

test('a slow answer that the peer has rejoined is heard, but slow answers never block a takeover', async (t) => {
  const isServedElsewhere = async () => true;
  const slowly = async (timeoutMs: number) => (timeoutMs > 4000 ? true : undefined);
  let queries = 0;
  const rejoining = async (timeoutMs: number) => (queries++ === 0 ? false : slowly(timeoutMs));
  t.equal((await judge(t, { isServedElsewhere, isMember: rejoining }))[0], 'it has joined the cluster again');
  t.equal((await judge(t, { isServedElsewhere, isMember: slowly }))[0], undefined, 'after a failed stop');
});

const poweredOn: string[] = [];

/** Runs the agent with options on stdin (a string), as Pacemaker does, or with command-line arguments (an array). */
async function run(
  given: string | readonly string[],
  objection = agent.objection,
  hazard: typeof agent.hazard = async () => undefined,
) {
  const said = { stdout: '', stderr: '' };
  const powerOn = async (target: string) => void poweredOn.push(target);
  const code = await runFenceAgent({ ...agent, objection, hazard, powerOn }, typeof given === 'string' ? [] : given, {
    env: {},
    stdin: () => (typeof given === 'string' ? given : ''),
    stdout: (text) => {
      said.stdout += text;
    },
    stderr: (text) => {
      said.stderr += text;
    },
  });
  return { code, ...said };
}

test('options are understood from stdin and from a command line', async (t) => {
  const asked: unknown[] = [];
  const objection: typeof agent.objection = async (target, { ip, ping, tie_delay }) => {
    asked.push([target, ip, ping, tie_delay]);
    return undefined;
  };
  await run('# Pacemaker\naction=off\nnodename=mn1\nplug=7\nip=10.0.0.100\nping=10.0.0.1 10.0.0.2\n', objection);
  await run(['-o', 'reboot', '-n', 'mn1', '--ip=10.0.0.100', '--tie-delay', '5s'], objection);
  t.same(asked, [
    ['mn1', '10.0.0.100', ['10.0.0.1', '10.0.0.2'], 10_000],
    ['mn1', '10.0.0.100', undefined, 5000],
  ]);
});

test('the agent refuses if its success alone could count as fencing, or if it cannot determine that', async (t) => {
  const consent = async () => undefined;
  const unreadable = async () => {
    throw new Error('cibadmin timed out');
  };
  for (const action of ['off', 'reboot']) {
    const input = `action=${action}\nnodename=mn1\nip=10.0.0.100\n`;
    t.match(await run(input, consent, async () => 'no level'), {
      code: 1,
      stderr: 'mn1 is not fenced from here: no level',
    });
    t.match(await run(input, consent, unreadable), { code: 1, stderr: 'cibadmin timed out' });
  }
  t.equal((await run('action=off\nnodename=mn1\nip=ten\n', consent, unreadable)).code, 1, 'also with a bad parameter');
  t.match(await run('action=off\nip=10.0.0.100\n', consent), { code: 1, stderr: 'no node to fence' });
});

test('a refusal is reported in one line; an internal error does not block fencing by a real device', async (t) => {
  const off = 'action=off\nnodename=mn1\nip=10.0.0.100\n';
  t.same(await run(off, async () => 'not now'), { code: 1, stdout: '', stderr: 'fence_xcatha: not now\n' });
  const broken = async () => {
    throw new Error('broken');
  };
  t.equal((await run(off, broken)).code, 0);
  t.equal((await run('action=off\nnodename=mn1\nip=ten\n')).code, 0, 'an invalid parameter does not block fencing');
  t.match(
    await run('action=monitor\nip=ten\n'),
    { code: 1, stderr: /parameter ip="ten"/ },
    'the monitor reports the invalid parameter',
  );
  t.equal((await run('action=monitor\nip=10.0.0.100\n')).code, 0);
  t.match(await run('action=list\n'), { code: 1, stderr: /no action "list"/ });
});

test('only "on" powers the target on', async (t) => {
  for (const action of ['off', 'reboot', 'monitor'])
    await run(`action=${action}\nnodename=mn2\n`, async () => undefined);
  t.equal((await run('action=on\n')).code, 0);
  t.equal((await run('action=on\nnodename=mn1\n')).code, 0);
  t.strictSame(poweredOn, ['mn1']);
});

test('the meta-data lists every parameter, and neither the list nor the status action', async (t) => {
  const text = (await run('action=metadata\n')).stdout;
  t.equal(text, fenceMetadata(agent.definition));
  for (const [name, row] of Object.entries(agent.definition.parameters)) {
    t.match(text, `<parameter name="${name}" unique="0" required="${name === 'ip' ? 1 : 0}">`);
    if ('default' in row) t.equal(parameterProblem(row, row.default), undefined);
  }
  t.notMatch(text, /name="(list|status)"/);
  t.notMatch(text, /vendor-url/, 'it names no vendor');
});
