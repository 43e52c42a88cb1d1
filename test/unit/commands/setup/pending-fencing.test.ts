import { join } from 'node:path';
import { test } from 'tap';
import type { SetupContext } from '../../../../lib/changes/runner/step';
import { buildModel } from '../../../../lib/cluster/configuration/model';
import { render } from '../../../../lib/cluster/configuration/render';
import type { NodeStatus } from '../../../../lib/cluster/state/status';
import { blockingNodes } from '../../../../lib/commands/setup/pending-fencing';
import { Journal, type StepId } from '../../../../lib/journal/journal';
import type { SetupOptions } from '../../../../lib/options';
import { cib, sectionOf, templates, usual } from '../../cluster/sources';
import { options, sampleContext } from './samples';

const q3: NodeStatus = {
  name: 'q3',
  id: '3',
  online: false,
  isMember: false,
  standby: false,
  maintenance: false,
  unclean: true,
};
const running = { mode: 'join', registered: true, activeOn: 'mn1' } as const;
const former = { ip: '10.88.0.99', hostname: 'xcatmn' };
const fenceQ3 = { fences: ['q3=fence_ipmilan:ip=10.0.1.3'] };

interface Run {
  readonly context?: Partial<SetupContext>;
  readonly given?: Partial<SetupOptions>;
  /** The step in which an earlier run was interrupted. */
  readonly begun?: StepId;
}

const refused: Record<string, Run> = {
  'the first set-up': {},
  'the first set-up, with a device for another node': { given: { fences: ['mn2=fence_ipmilan:ip=10.0.1.2'] } },
  'a change of the address': { context: running, given: { former } },
  'a new share, even with the missing device': { context: { ...running, newShares: ['/srv'] }, given: fenceQ3 },
  'a new netmask': { context: { ...running, newNetmasks: ['xcat-vip'] } },
  'another way of attaching': { context: running, given: { attach: 'symlink' } },
};

const accepted: Record<string, Run> = {
  'the first set-up, with the missing device': { given: fenceQ3 },
  'the first set-up, without fencing': { given: { fencing: false } },
  'the rest of an interrupted first set-up': { begun: 'data' },
  'the rest of an interrupted change of the address': { context: running, given: { former }, begun: 'main-address' },
  'a run that adds the missing device': { context: running, given: { ...fenceQ3, attach: 'bind' } },
  'a change while the management node is down': {
    context: { ...running, activeOn: undefined },
    given: { attach: 'symlink' },
  },
  'a restore': { given: { restore: { path: '/backup' } } },
};

test('while a node awaits fencing, only a run that would leave services stopped is refused', async (t) => {
  const path = join(t.testdir(), 'journal.json');
  const registered = await cib(
    sectionOf(render(buildModel({ ...usual, attach: 'bind' }), 'cib', templates), 'resources'),
  );
  const blocking = async ({ context, given, begun }: Run) => {
    const journal = Journal.begin({ options, mode: 'create', node: 'mn1', set: 'set-1' }, undefined, path);
    if (begun) await journal.begin(begun);
    return blockingNodes(
      [q3],
      sampleContext(path, { ...context, options: { ...options, ...given }, journal }),
      registered,
    );
  };
  for (const [name, run] of Object.entries(refused)) t.strictSame(await blocking(run), [q3], name);
  for (const [name, run] of Object.entries(accepted)) t.strictSame(await blocking(run), [], name);
});
