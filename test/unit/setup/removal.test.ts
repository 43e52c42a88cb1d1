import { test } from 'tap';
import { copyBack } from '../../../lib/setup/steps/copy-back';
import { isReplaced, type RemovalState, removalProblem } from '../../../lib/site/rules/removal';
import type { RemovalContext } from '../../../lib/steps/step';
import { printed } from '../support';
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

test('a removal begins where the management node runs, or ran last', async (t) => {
  t.equal(printed(removalProblem)(here), undefined);
  t.equal(printed(removalProblem)({ ...here, active: undefined }), undefined);
  t.match(printed(removalProblem)({ ...here, active: 'mn2' }), /^the management node runs on mn2: begin there/);
  t.match(
    printed(removalProblem)({ ...here, active: undefined, lastOwner: 'mn2' }),
    /^the management node ran last on mn2: /,
  );
});

test('on the other node, when the first one has taken the data home', async (t) => {
  const left = { ...here, registered: false, active: undefined };
  t.equal(printed(removalProblem)({ ...left, found: undefined, lastOwner: undefined }), undefined);
  t.equal(printed(removalProblem)({ ...left, lastOwner: 'mn2' }), undefined);
});

test('the shared directory is not mounted, or another one is', async (t) => {
  const nobody = printed(removalProblem)({ ...here, found: undefined, active: undefined, lastOwner: undefined });
  t.match(nobody, /^\/shared\/xcat holds no data set, and that of this node, set-1, should be there/);
  t.match(nobody, /where the cluster mounts it, start the management node here \(.*\), else mount it/);
  // A disk that two nodes have mounted is destroyed.
  t.match(
    printed(removalProblem)({ ...here, found: undefined, active: 'mn2' }),
    /^the management node runs on mn2: begin there/,
  );
  t.match(printed(removalProblem)({ ...here, found: 'set-2' }), /holds data set set-2, this node belongs to set-1/);
});

test('a removal that was killed after the cluster had forgotten the group needs the data still', async (t) => {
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
  const advice = /on mn2: do not mount it here too; move it \(crm_resource --move --resource fs-xcat --node mn1\)/;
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
  t.match((await copyBack.check(passive)).warnings, [/mount it and start again/]);
  const finding = await copyBack.check({ ...passive, peerMount: { resource: 'fs-xcat', node: 'mn2' } });
  t.same([finding.state, finding.warnings], ['unneeded', undefined]);
});

test('nobody was the management node yet', async (t) => {
  t.match(
    printed(removalProblem)({ ...here, active: undefined, lastOwner: undefined }),
    /^nothing in \/shared\/xcat says which node/,
  );
});

test('another set has taken the place of this one', async (t) => {
  const back = { ...here, found: 'set-2' };
  const cases: readonly (readonly [string, Partial<RemovalState>, boolean])[] = [
    ['this one runs here still', {}, false],
    ['the management node runs elsewhere on the other one', { active: 'mn2', lastOwner: 'mn2' }, true],
    ['it runs elsewhere, on what is not said', { active: 'mn2' }, false],
    ['it runs nowhere', { active: undefined }, false],
    ['it runs nowhere, this one was taken home', { active: undefined, copiedBack: 'set-1' }, true],
    ['one before this one was taken home', { active: undefined, copiedBack: 'set-0' }, false],
    ['there is no group', { active: undefined, registered: false }, true],
    ['this one is being copied back', { active: undefined, registered: false, copyingBack: true }, false],
  ];
  for (const [name, change, replaced] of cases) {
    t.equal(isReplaced({ ...back, ...change }), replaced, name);
    t.equal(printed(removalProblem)({ ...back, ...change }) === undefined, replaced, `${name}: it may leave`);
  }
  t.notOk(isReplaced(here), 'the same set');
});
