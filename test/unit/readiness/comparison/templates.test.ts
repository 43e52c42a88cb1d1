import { type Test, test } from 'tap';
import { scanHost } from '../../../../lib/readiness/comparison/scan';
import { key, minute, onHost } from './hosts';

const lib = '../../../../lib';
const packagedTemplate = '/opt/xcat/share/xcat/install/rh/compute.tmpl';
const same = { '/srv/own.tmpl': 'old', '/srv/repo/repomd.xml': 'old', [packagedTemplate]: 'old' };
const named = [packagedTemplate, '/srv/own.pkglist', '/srv/own.tmpl', '/srv/repo', '/srv/updates'];
const tables = { sources: [], named, users: [], networks: [], connected: [] };

/** Plans a move from mn1, which has the `edited` files too, to mn2. Returns its refusal. */
async function move(t: Test, edited: Record<string, string>, ofTarget = {}): Promise<Error | undefined> {
  const scope = { directory: '/shared', shared: ['/install'], following: ['/install'], setUpAt: 0, tables };
  const list = (node: string, files: Record<string, string>) =>
    onHost(
      t,
      node,
      { files },
      async () => (await scanHost({ isActive: node === 'mn1', scope }, key, {}, minute())).listing,
    );
  const own = await list('mn1', { ...same, ...edited });
  const others = [{ node: 'mn2', at: Date.now() / 1000, listing: await list('mn2', { ...same, ...ofTarget }) }];
  const { requireSameSources } = t.mockRequire(`${lib}/commands/failover/synclist-sources`, {
    [`${lib}/inspection/facts/cluster`]: {
      queryCluster: async () => ({ node: 'mn1', situation: { activeNode: 'mn1' } }),
    },
    [`${lib}/readiness/comparison/facts`]: { staleSeconds: 1200, readComparison: async () => ({ own, others }) },
  });
  return requireSameSources().catch((error: Error) => error);
}

test('a move is refused if the target has another version of a template, also at a site without synclists', async (t) => {
  t.match(await move(t, { '/srv/own.tmpl': 'new' }), { id: 'templates-differ', message: /own\.tmpl differs on mn2/ });
});

test('a move is refused if the target lacks a list, but not if only the target has it', async (t) => {
  const list = { '/srv/own.pkglist': 'new' };
  t.match(await move(t, list), { id: 'templates-differ', message: /own\.pkglist is missing on mn2/ });
  t.equal(await move(t, {}, list), undefined);
});

for (const [what, edited] of Object.entries({
  'equal templates': {},
  'a template that an upgrade of xCAT has changed': { [packagedTemplate]: 'new' },
  'a mirror of packages': { '/srv/repo/repomd.xml': 'new' },
  'a mirror that the target lacks': { '/srv/updates/repomd.xml': 'new' },
})) {
  test(`a move goes ahead with ${what}`, async (t) => t.equal(await move(t, edited), undefined));
}
