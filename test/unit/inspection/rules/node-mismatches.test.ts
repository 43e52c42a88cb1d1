import { test } from 'tap';
import {
  clockProblems,
  databaseProblem,
  hostnameProblem,
  joinProblems,
  nodeListProblem,
  versionProblems,
  withoutRemovedNodes,
} from '../../../../lib/inspection/rules/node-mismatches';
import type { Manifest } from '../../../../lib/xcat/records/manifest';
import { options, record } from '../../commands/setup/samples';
import { printed } from '../../support';

const manifest: Manifest = {
  layout: 1,
  set: 'set-1',
  database: 'sqlite',
  xcatVersion: '2.16.5',
  paths: ['/install', '/etc/xcat', '/root/.xcat', '/tftpboot'],
};

/** The versions of a node with this xCAT. */
const of = (xcatVersion: string) => ({ xcatVersion, distribution: 'debian 12' });

test('--nodes may add nodes, but may not omit one that is set up', async (t) => {
  const [one, both] = [
    { ...record, nodes: ['mn1'] },
    { ...record, node: 'mn2', nodes: ['mn1', 'mn2'] },
  ];
  t.equal(
    printed(nodeListProblem)('mn2', ['mn1'], [one]),
    '--nodes was mn1 when the others were set up, without mn2: give --nodes mn1,mn2 to add it',
  );
  t.equal(printed(nodeListProblem)('mn2', ['mn2', 'mn1'], [one]), undefined);
  t.equal(
    printed(nodeListProblem)('mn1', ['mn1'], [one, both]),
    '--nodes mn1 leaves out mn2, where xcatha-setup has run: give --nodes mn1,mn2',
  );
  const withoutList = [record, { ...record, node: 'mn2' }];
  t.equal(printed(nodeListProblem)('mn1', ['mn1', 'mn2'], withoutList), undefined, 'the list may be given later');
  t.match(printed(nodeListProblem)('mn1', ['mn1'], withoutList), /leaves out mn2/);
  const withThird = { ...record, nodes: ['mn1', 'mn2', 'q3'] };
  t.equal(printed(nodeListProblem)('mn1', ['mn1', 'mn2'], [withThird]), undefined, 'a node that has not joined may go');
  t.equal(printed(nodeListProblem)('mn1', undefined, [record]), undefined);
});

test("the virtual host name must not be a cluster node's name or localhost", async (t) => {
  const of = (name: string) => printed(hostnameProblem)(name, '10.88.0.100', ['mn1', 'mn2'], '');
  t.equal(of('xcatmn'), undefined);
  t.match(of('mn2'), /is the name of the cluster node mn2/);
  t.match(of('MN1.cluster.example'), /cluster node mn1/);
  t.match(of('localhost'), /of the loopback address/);
});

test('a name that /etc/hosts gives another address is refused', async (t) => {
  const of = (hosts: string) => printed(hostnameProblem)('xcatmn', '10.88.0.100', ['mn1'], hosts);
  t.equal(of('10.88.0.100 xcatmn.cluster.example xcatmn\n'), undefined);
  t.equal(
    of('# 10.88.0.7 xcatmn\n10.88.0.100 xcatmn\nfd00::7 xcatmn\n'),
    undefined,
    'an IPv6 address for the name is not a conflict',
  );
  t.match(of('10.88.0.100 xcatmn\n10.88.0.7 xcatmn\n'), /the address 10\.88\.0\.7/, 'the resolver gives all of them');
  t.equal(
    of('10.88.0.100 mn1.example mn1\n'),
    '10.88.0.100 is the address of the cluster node mn1 in /etc/hosts: the management node needs one of its own',
  );
  t.equal(
    of('10.88.0.7 old xcatmn\n10.88.0.100 xcatmn\n'),
    '/etc/hosts gives xcatmn the address 10.88.0.7, not 10.88.0.100: correct that line, or give another name with --hostname',
  );
});

test('a node with another xCAT version than the joined nodes is refused, whatever the manifest says', async (t) => {
  t.same(printed(joinProblems)(options, manifest, of('2.16.5'), []), []);
  t.match(printed(joinProblems)(options, manifest, of('2.17.0'), []), [/has xCAT 2\.16\.5, this node 2\.17\.0/]);
  t.same(printed(joinProblems)(options, manifest, of('2.17.0'), [record]), []);
});

test('a joining node is compared with a record only if no host describes itself', async (t) => {
  const recorded = { node: 'mn1', xcatVersion: '2.16.5', isRecorded: true };
  const described = { node: 'mn3', xcatVersion: '2.17.0', isRecorded: false };
  t.same(printed(joinProblems)(options, manifest, of('2.17.0'), [recorded, described]), []);
  t.match(printed(joinProblems)(options, manifest, of('2.17.0'), [recorded]), [
    /^mn1 had xCAT 2\.16\.5 at its last set-up/,
  ]);
});

test('another database or layout is refused', async (t) => {
  const other = { ...manifest, database: 'postgresql' as 'sqlite' };
  t.match(
    printed(databaseProblem)(options, other),
    /holds a postgresql data set, not sqlite: give --database postgresql; to change it, /,
  );
  t.equal(printed(databaseProblem)(options, manifest), undefined);
  t.match(printed(joinProblems)(options, { ...manifest, paths: ['/install'] }, of('2.16.5'), []), [
    /use the same version of xcatha/,
  ]);
});

test('another release of the distribution, or of the database server, is refused by name', async (t) => {
  const here = { xcatVersion: '2.17.0', distribution: 'debian 12', databaseVersion: '15' };
  t.same(printed(versionProblems)(here, { ...here, node: 'mn1' }), []);
  t.same(
    printed(versionProblems)(here, { xcatVersion: '2.17.0', node: 'mn1' }),
    [],
    'an older xcatha did not record these versions',
  );
  t.same(printed(versionProblems)(here, { ...here, distribution: 'debian 13', databaseVersion: '17', node: 'mn1' }), [
    'mn1 has the distribution debian 13, this node debian 12: install the same version on all nodes',
    'mn1 has the database server 17, this node 15: install the same version on all nodes',
  ]);
  const without = { xcatVersion: '2.17.0', distribution: 'debian 12' };
  t.match(printed(versionProblems)(without, { ...here, node: 'mn1' }), [
    /mn1 has the database server 15, this node none/,
  ]);
});

test('a join time in the future is reported as clock skew', async (t) => {
  t.same(
    printed(clockProblems)([record, { ...record, joined: 1000 }], 1000),
    [],
    'a record without a join time is accepted',
  );
  t.same(printed(clockProblems)([{ ...record, joined: 1060 }], 1000), [], 'one minute is tolerated');
  t.match(printed(clockProblems)([{ ...record, joined: 4600 }], 1000), [
    /^the clock of mn1 is at least 3600 s ahead .*chronyc makestep/,
  ]);
  const ahead = { ...record, joined: Date.now() / 1000 + 3600 };
  t.match(
    printed(joinProblems)(options, manifest, of('2.17.0'), [ahead]),
    [/ahead of this node/],
    'it keeps a node from joining',
  );
});

test('a node that the cluster has lost can be replaced by another one', async (t) => {
  const left = withoutRemovedNodes({ ...record, nodes: ['mn1', 'mn2'] }, ['mn1', 'mn3']);
  t.same(left.nodes, ['mn1']);
  t.equal(printed(nodeListProblem)('mn3', ['mn1', 'mn3'], [left]), undefined);
});
