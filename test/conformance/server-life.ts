import { test } from 'tap';
import { agentNode, type Runtime, sharedDirectory, succeeds } from './agent-node';
import { testersOn } from './ocf-tester';
import { access } from './servers/access';
import { data } from './servers/data';
import { life } from './servers/life';
import { attach, call, detach, isGone, type ServerUnderTest, vip } from './servers/stage';
import { waits } from './servers/waits';

/** Runs all cases for a server, with the address up and the data attached. They take minutes, so each server uses only one runtime. */
export function testServer(server: ServerUnderTest, runtime: Runtime): void {
  const lab = agentNode(`db-${server.engine}`, { setUp: true, engine: server.engine });
  const chosen = process.env.CONFORMANCE_CASE ?? '';
  const cases = { ...life, ...access, ...waits, ...data, ...server.cases };
  test(`xcat-db with ${server.engine}, built for ${runtime}`, async (t) => {
    const agents = await lab;
    await agents.install(runtime);
    succeeds(t, await agents.call('xcat-vip', 'start', vip(agents)), 'the address is up');
    for (const [name, run] of Object.entries(cases)) {
      if (!name.includes(chosen)) continue;
      await t.test(name, async (t) => {
        await attach(t, agents, server);
        await run(t, agents, server);
        succeeds(t, await call(agents, server, 'stop'), 'stop');
        await isGone(t, agents, server);
        await detach(t, agents, server);
      });
    }
    succeeds(t, await agents.call('xcat-vip', 'stop', vip(agents)), 'the address is stopped');
  });
  test(`ocf-tester with ${server.engine}`, async (t) => {
    const deployment = { engine: server.engine, attach: 'symlink', directory: sharedDirectory } as const;
    await testersOn(t, await lab, deployment, ['xcat-db']);
  });
}
