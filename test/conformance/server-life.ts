import { comment, test } from 'tap';
import { ensureServerLayers } from '../versions/server-layer';
import type { ServerVersion } from '../versions/table';
import { agentNode, type Runtime, sharedDirectory, succeeds } from './agent-node';
import { testersOn } from './ocf-tester';
import { access } from './servers/access';
import { data } from './servers/data';
import { life } from './servers/life';
import { mariadb } from './servers/mariadb';
import { postgresql } from './servers/postgresql';
import { attach, call, detach, isGone, vip } from './servers/stage';
import { waits } from './servers/waits';

/** Runs all cases for a server, with the address up and the data attached. They take minutes, so each server uses only one runtime. */
export function testServer(installed: ServerVersion, runtime: Runtime): void {
  const { engine, version, profile } = installed;
  const server = engine === 'postgresql' ? postgresql(version) : mariadb(version);
  const lab = ensureServerLayers(installed, { log: comment }).then((layers) =>
    agentNode(`db-${engine}-${version.replace('.', '-')}`, { setUp: true, engine, profile, layers }),
  );
  const chosen = process.env.CONFORMANCE_CASE ?? '';
  const cases = { ...life, ...access, ...waits, ...data, ...server.cases };
  test(`xcat-db with ${engine} ${version}, built for ${runtime}`, async (t) => {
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
  test(`ocf-tester with ${engine} ${version}`, async (t) => {
    const deployment = { engine, attach: 'symlink', directory: sharedDirectory } as const;
    await testersOn(t, await lab, deployment, ['xcat-db']);
  });
}
