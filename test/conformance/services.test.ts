import { setTimeout as setFileTimeout, test } from 'tap';
import { agentNode, casesOf, runtimes } from './agentnode';
import { bootFiles } from './services/boot-files';
import { carried } from './services/carried';
import { choice } from './services/choice';
import { knowledge } from './services/knowledge';
import { life } from './services/life';
import { nfsExports } from './services/nfs';
import { ownership } from './services/ownership';
import { onStage, perform } from './services/stage';
import { daemon } from './services/xcatd';

setFileTimeout(1_800_000);

const lab = agentNode('services', { setUp: true });
const chosen = process.env.CONFORMANCE_CASE;

for (const runtime of runtimes) {
  test(`xcat-services, built for ${runtime}`, async (t) => {
    const agents = await lab;
    await agents.install(runtime);
    const all = { ...life, ...daemon, ...bootFiles, ...ownership, ...carried, ...knowledge, ...choice, ...nfsExports };
    await onStage(t, agents, async () => {
      for (const [name, run] of casesOf(runtime, all)) {
        if (chosen && !chosen.split('|').some((words) => name.includes(words))) continue;
        await t.test(name, (t) => perform(t, agents, run));
      }
    });
  });
}
