import { type Test, test } from 'tap';
import type { RunOptions } from '../../../lib/host/programs/run';
import { Deadline } from '../../../lib/ocf/deadline';
import { fakeClock } from '../fake-clock';

/** Returns the exit reason of a request that xcatd does not answer, while it works on eleven others. */
async function unanswered(t: Test, { site = '', journal = '', isClientRunnable = false }): Promise<string> {
  fakeClock(t);
  const deadline = Deadline.in(55_000);
  const timers = t.capture(globalThis, 'setInterval');
  const run = async (program: string, _args: readonly string[], { stop }: RunOptions) => {
    if (program !== 'lsxcatd') return { code: 0, stdout: program === 'tabdump' ? `#key,value\n${site}` : journal };
    const tick = timers()[0]?.args[0] as () => void;
    while (!deadline.passed() && !stop?.aborted) {
      await deadline.sleep(1000);
      tick();
      await new Promise(setImmediate);
    }
    return { timedOut: true };
  };
  const { databaseInUse } = t.mockRequire('../../../lib/xcat/client', {
    '../../../lib/host/programs/run': { run },
    '../../../lib/xcat/attached': { attachedSet: () => undefined },
    '../../../lib/host/network/ports': { listenersAmong: () => [] },
    '../../../lib/host/programs/processes': {
      findProcesses: () => [...Array(11).keys()],
      parentOf: () => process.pid,
      isRunnable: () => isClientRunnable,
    },
  });
  return databaseInUse(deadline).catch(({ id }: { id: string }) => id);
}

for (const [condition, world, id] of [
  ['it has free slots', {}, 'xcatd-hung'],
  ['site.xcatmaxconnections is reached', { site: 'xcatmaxconnections,10' }, 'xcatd-busy'],
  ['it logs a lower limit than the table has by now', { journal: 'being throttled ... allowed (10)' }, 'xcatd-busy'],
  ['the client is waiting for a processor', { isClientRunnable: true }, 'xcatd-busy'],
] as const) {
  test(`an xcatd that does not answer is ${id} if ${condition}`, async (t) => {
    t.equal(await unanswered(t, world), id);
  });
}
