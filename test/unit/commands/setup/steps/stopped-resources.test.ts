import { join } from 'node:path';
import { type Test, test } from 'tap';
import * as access from '../../../../../lib/pacemaker/access';
import { cib } from '../../../cluster/sources';
import { options, sampleContext } from '../samples';

const stopped = (id: string) => `<primitive id="${id}" class="ocf" provider="heartbeat" type="Filesystem">
  <meta_attributes id="${id}-meta"><nvpair id="${id}-role" name="target-role" value="Stopped"/></meta_attributes>
</primitive>`;
const filesystem = { device: '/dev/sdb', type: 'xfs' };

function stepWith(t: Test, resources: string, changes: object) {
  const { stoppedResourcesStep: step } = t.mockRequire('../../../../../lib/commands/setup/steps/stopped-resources', {
    '../../../../../lib/pacemaker/access': { ...access, queryCib: () => cib(resources) },
  });
  return { step, context: sampleContext(join(t.testdir(), 'journal'), changes) };
}

test('a new pair is refused if its storage is stopped', async (t) => {
  for (const [id, storage] of Object.entries({ 'fs-xcat': { filesystem }, own: { after: 'own' } })) {
    const { step, context } = stepWith(t, stopped(id), storage);
    t.match(await step.check(context), { state: 'impossible', problems: [{ evidence: `has stopped ${id},` }] });
  }
});

test('an existing pair gets its changes, and then the run fails', async (t) => {
  const { step, context } = stepWith(t, stopped('fs-xcat'), { filesystem, registered: true });
  t.match(await step.check(context), { state: 'todo' });
  await t.rejects(step.run({ context }), { name: 'FollowUpFailure', message: /has stopped fs-xcat/ });
  t.notOk(step.applies({ ...context, options: { ...options, restore: {} } }), 'a restore goes ahead');
});

test('a stopped resource that the management node does not need is no obstacle', async (t) => {
  const { step, context } = stepWith(t, stopped('fs-xcat') + stopped('own'), {});
  t.match(await step.check(context), { state: 'unneeded' });
});
