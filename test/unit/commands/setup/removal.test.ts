import { test } from 'tap';
import type { RemovalContext } from '../../../../lib/changes/runner/step';
import { copyBackStep } from '../../../../lib/commands/setup/steps/copy-back';
import { isDataSetSuperseded, type RemovalState, removalProblem } from '../../../../lib/inspection/rules/removal';
import { printed } from '../../support';
import { sampleContext } from './samples';

const here: RemovalState = {
  node: 'mn1',
  directory: '/shared/xcat',
  set: 'set-1',
  found: 'set-1',
  copiedBack: undefined,
  registered: true,
  copyingBack: false,
  active: 'mn1',
  lastOwner: 'mn1',
};

test('a removal must begin on the node that is active or was active last', async (t) => {
  t.equal(printed(removalProblem)(here), undefined);
  t.equal(printed(removalProblem)({ ...here, active: undefined }), undefined);
  t.match(printed(removalProblem)({ ...here, active: 'mn2' }), /^the management node runs on mn2: begin there/);
  t.match(
    printed(removalProblem)({ ...here, active: undefined, lastOwner: 'mn2' }),
    /^the management node ran last on mn2: /,
  );
});

test('a removal is allowed on the other node once the first has copied the data back', async (t) => {
  const left = { ...here, registered: false, active: undefined };
  t.equal(printed(removalProblem)({ ...left, found: undefined, lastOwner: undefined }), undefined);
  t.equal(printed(removalProblem)({ ...left, lastOwner: 'mn2' }), undefined);
});

test('a removal is refused if the shared directory is not mounted or holds another data set', async (t) => {
  const nobody = printed(removalProblem)({ ...here, found: undefined, active: undefined, lastOwner: undefined });
  t.match(nobody, /^\/shared\/xcat holds no data set, but this node's data set, set-1, should be there/);
  t.match(nobody, /where the cluster mounts it, start the management node here: .* g-xcat; else mount it/);
  // Mounting the disk on both nodes would corrupt it.
  t.match(
    printed(removalProblem)({ ...here, found: undefined, active: 'mn2' }),
    /^the management node runs on mn2: begin there/,
  );
  t.match(printed(removalProblem)({ ...here, found: 'set-2' }), /holds data set set-2, this node belongs to set-1/);
});

test('a removal interrupted after unregistering the group still needs the shared data', async (t) => {
  const killed = { ...here, registered: false, active: undefined, copyingBack: true };
  t.match(
    printed(removalProblem)({ ...killed, found: undefined, lastOwner: undefined }),
    /probably not mounted on mn1/,
  );
  t.equal(printed(removalProblem)(killed), undefined);
});

test('storage that the cluster has mounted on the peer is to be moved, never mounted by hand', async (t) => {
  const peerMount = { resource: 'fs-xcat', node: 'mn2' };
  const stopped = { ...here, found: undefined, active: undefined, lastOwner: undefined, peerMount };
  const advice = /on mn2: do not mount it here too; move it: crm_resource --move --resource fs-xcat --node mn1;/;
  t.match(printed(removalProblem)(stopped), advice);
  t.match(printed(removalProblem)({ ...stopped, registered: false, copyingBack: true }), advice);
  t.equal(printed(removalProblem)({ ...stopped, registered: false }), undefined, 'the passive node needs no storage');
});

test('the passive node is told to mount missing storage only if the peer does not have it', async (t) => {
  const passive: RemovalContext = {
    ...sampleContext('/nonexistent/journal.json'),
    ...{ manifest: undefined, replacedBy: undefined, claim: undefined, isElsewhere: false, takesData: false },
    virtual: [{ ip: '10.0.0.100' }],
    linked: [],
  };
  t.match((await copyBackStep.check(passive)).warnings, [/mount it and start again/]);
  const finding = await copyBackStep.check({ ...passive, peerMount: { resource: 'fs-xcat', node: 'mn2' } });
  t.same([finding.state, finding.warnings], ['unneeded', undefined]);
});

test('a removal is refused if no node has been active yet', async (t) => {
  t.match(
    printed(removalProblem)({ ...here, active: undefined, lastOwner: undefined }),
    /^nothing in \/shared\/xcat says which node/,
  );
});

test('a node whose data set was replaced can be removed only if its old data set is no longer in use', async (t) => {
  const back = { ...here, found: 'set-2' };
  const cases: readonly (readonly [string, Partial<RemovalState>, boolean])[] = [
    ['the old set still runs here', {}, false],
    ['the new set runs on the other node', { active: 'mn2', lastOwner: 'mn2' }, true],
    ['the group runs on the other node, with an unknown set', { active: 'mn2' }, false],
    ['the group is stopped', { active: undefined }, false],
    ['the group is stopped, and the old set was copied back', { active: undefined, copiedBack: 'set-1' }, true],
    ['only an even earlier set was copied back', { active: undefined, copiedBack: 'set-0' }, false],
    ['there is no group', { active: undefined, registered: false }, true],
    ['the old set is being copied back', { active: undefined, registered: false, copyingBack: true }, false],
  ];
  for (const [name, change, replaced] of cases) {
    t.equal(isDataSetSuperseded({ ...back, ...change }), replaced, name);
    t.equal(
      printed(removalProblem)({ ...back, ...change }) === undefined,
      replaced,
      `${name}: whether removal is allowed`,
    );
  }
  t.notOk(isDataSetSuperseded(here), 'the same set');
});
