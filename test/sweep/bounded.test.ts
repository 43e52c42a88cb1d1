import { test } from 'tap';
import { agentNode } from '../conformance/agent-node';
import { sweptDatabase } from './databases';
import { resultLine, summary } from './report';
import { sweepAll } from './run';
import { type Extent, modes } from './strikes';
import type { Subject } from './subjects';
import type { Result } from './sweep';

// The sweep in minutes. `make sweep` covers more points.

/** A sample of points across each action. It is smaller for xcat-services, whose start takes seconds. */
function extentOf({ agent }: Subject): Extent {
  const each = { points: 'each', atMost: 7, restartEvery: 4 } as const;
  return agent === 'xcat-services' ? { ...each, atMost: 3, restartEvery: 2 } : each;
}

test('an agent can be stopped and restarted after a kill or failure at any step of start or stop', async (t) => {
  const agents = await agentNode('sweep', { setUp: true });
  const database = sweptDatabase('sqlite');
  const results: Result[] = [];
  await sweepAll(agents, { runtime: 'bun', database, modes, extentOf, once: true }, (result) => {
    results.push(result);
    t.ok(result.reached || result.absent, `reached: ${resultLine(result)}`);
    t.strictSame(result.complaints, [], resultLine(result));
  });
  t.ok(results.filter(({ absent }) => absent).length < results.length / 10, 'few points were skipped');
  for (const line of summary(results)) t.comment(line);
});
