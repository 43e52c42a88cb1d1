import type { Test } from 'tap';
import { ends, succeeds } from '../agent-node';
import { agent, data, mountData, mounted, type Scene, ways } from './stage';

// The node or the agent dies during an action.

export async function powerCut(t: Test, { agents, node }: Scene): Promise<void> {
  for (const attach of ways) {
    const parameters = { ...data, attach };
    succeeds(t, await agents.call(agent, 'start', parameters));
    await agents.losePower();
    await mountData(node);
    const standing = (await node.exec(['test', '/etc/xcat', '-ef', `${mounted}/etc/xcat`])).code === 0;
    t.equal(standing, attach === 'symlink', 'links survive the boot, bind mounts do not');
    ends(t, await agents.call(agent, 'monitor', parameters), 7, undefined, `${attach}: probe`);
    succeeds(
      t,
      await agents.call(agent, 'start', parameters),
      "start does not wait for this node's record from an earlier boot",
    );
    succeeds(t, await agents.monitor(agent, parameters));
    await agents.losePower();
    await mountData(node);
    succeeds(t, await agents.call(agent, 'stop', parameters), `${attach}: stop brings the originals back`);
  }
}

/** Kills at arbitrary times. sweep/bounded.test.ts kills at specific steps. */
export async function killed(t: Test, { agents, runtime }: Scene): Promise<void> {
  const pace = runtime === 'bun' ? 1 : 5; // Node takes so much longer for the same
  for (const attach of ways) {
    const parameters = { ...data, attach };
    for (const afterMs of [30, 80, 150].map((ms) => ms * pace)) {
      await agents.kill(agent, 'start', parameters, afterMs);
      succeeds(t, await agents.call(agent, 'stop', parameters), `${attach}: start killed after ${afterMs} ms: stop`);
      succeeds(t, await agents.call(agent, 'start', parameters), 'start');
      succeeds(t, await agents.monitor(agent, parameters), 'monitor');
      await agents.kill(agent, 'stop', parameters, afterMs);
      succeeds(t, await agents.call(agent, 'start', parameters), `${attach}: stop killed after ${afterMs} ms: start`);
      succeeds(t, await agents.monitor(agent, parameters), 'monitor');
      succeeds(t, await agents.call(agent, 'stop', parameters), 'stop');
    }
  }
}
