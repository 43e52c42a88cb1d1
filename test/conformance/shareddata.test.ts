import { type Test, test } from 'tap';
import { agentNode, casesOf, ends, runtimes } from './agent-node';
import {
  allOrNone,
  bindLeavesDisk,
  busyPath,
  chosenPaths,
  detachedPath,
  mountedImage,
  replacedPath,
  startAndStop,
  stopRegardless,
  twoSets,
  wrongData,
} from './shareddata/attaching';
import { killed, powerCut } from './shareddata/crash';
import { fullWithoutReserve, mountsBelow } from './shareddata/limits';
import { lostOwner, otherOwner } from './shareddata/owner';
import { agent, data, localSnapshot, mountData, type Scene, storageChildren, unmountData } from './shareddata/stage';
import { deadStorage, directoryRenamed, directoryUnmounted, readOnlyStorage } from './shareddata/storage';

/** The cases, each of which leaves the node's disk as it found it. */
const cases: Readonly<Record<string, (t: Test, scene: Scene) => Promise<void>>> = {
  'start and stop are idempotent in both attach modes': startAndStop,
  'bind mounts do not change the local disk': bindLeavesDisk,
  'links accepts custom paths, including ones that do not exist locally': chosenPaths,
  'two data sets on one node start and stop independently': twoSets,
  'all paths are attached, or none': allOrNone,
  'start fails on a missing, foreign or incomplete data set': wrongData,
  "start takes another node's data only after its release or the owner timeout": otherOwner,
  'the monitor fails if this node has lost the owner record': lostOwner,
  'the monitor fails if a path is detached': detachedPath,
  'a directory that has replaced a link is copied into the shared data': replacedPath,
  'stop succeeds with the shared directory unmounted': directoryUnmounted,
  'stop succeeds with the shared directory renamed': directoryRenamed,
  'stop succeeds while a process uses a shared path': busyPath,
  'stop unmounts a loop image whose file is in the shared data': mountedImage,
  'stop removes mounts below a path in both attach modes': mountsBelow,
  'a takeover succeeds on a full disk without a reserve': fullWithoutReserve,
  'with read-only storage, monitor fails and stop succeeds': readOnlyStorage,
  'with hung storage, monitor and start fail and stop succeeds': deadStorage,
  'after a power cut, a probe reports "not running" although the links remain': powerCut,
  'stop succeeds despite invalid parameters': stopRegardless,
  'start and stop succeed after an action was killed': killed,
};

const lab = agentNode('shareddata', { setUp: true });

for (const runtime of runtimes) {
  test(`xcat-shareddata, built for ${runtime}`, async (t) => {
    const agents = await lab;
    const { node } = agents;
    await agents.install(runtime);
    for (const [name, run] of casesOf(runtime, cases)) {
      await t.test(name, async (t) => {
        await mountData(node);
        t.teardown(() => unmountData(node));
        const before = await localSnapshot(node);
        await run(t, { agents, node, runtime });
        ends(t, await agents.call(agent, 'monitor', data), 7, undefined, 'probe');
        t.equal(await localSnapshot(node), before, "the node's own disk is as it was");
        t.equal(await storageChildren(node), 0, 'no child is left behind');
      });
    }
  });
}
