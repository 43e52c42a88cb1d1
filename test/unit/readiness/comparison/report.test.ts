import { randomBytes } from 'node:crypto';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { findingText } from '../../../../lib/findings/finding';
import { render } from '../../../../lib/findings/render';
import { stateDirectory } from '../../../../lib/readiness/cache';
import { readReports } from '../../../../lib/readiness/comparison/facts';
import { comparisonForPlan } from '../../../../lib/readiness/comparison/plan';
import { refreshReport } from '../../../../lib/readiness/comparison/refresh';
import { keyedDigest, publishHeader, publishListing, reportKey } from '../../../../lib/readiness/comparison/report';
import { machine } from '../../agents/machine';
import { listing } from '../../commands/check/reports';
import { attributeStore, key, minute, onHost } from './hosts';

const cluster = { node: 'mn2', clusterNodes: ['mn1', 'mn2'] };
const authkey = { '/etc/corosync/authkey': 'of the cluster' };
const setUp = {
  '/var/lib/xcatha/set.json': '{"set":"a"}',
  '/var/lib/xcatha/journal.json': JSON.stringify({
    ...{ layout: 1, state: 'complete', entries: [], past: [] },
    options: { directory: '/shared', database: 'sqlite' },
  }),
};

/** Publishes a listing as mn1, and returns the attributes. */
async function published(t: Test, sent: ReturnType<typeof listing>) {
  const { values, on } = attributeStore();
  machine(t, { programs: { attrd_updater: on('mn1') } });
  await publishListing(sent, 'id', key, minute());
  await publishHeader({ boot: 'b', at: 1, id: 'id', scopeId: '', stateId: '', isActive: false }, key, minute());
  return values;
}

function withFiles(count: number, nameOf: (at: number) => string) {
  const files = Array.from({ length: count }, (_, at) => [nameOf(at), randomBytes(6).toString('base64url')]);
  return listing({}, { synclists: Object.fromEntries(files) });
}

test("a listing of 50,000 files is published completely, in attributes below Pacemaker's size limit", async (t) => {
  const sent = withFiles(50_000, (at) => `/srv/sync/${at >> 6}/${randomBytes(4).toString('hex')}.conf`);
  const values = await published(t, sent);
  t.ok([...values.values()].every((byNode) => byNode.get('mn1').length <= 40_000));
  t.equal(
    JSON.stringify(await readReports(['mn1'], key, minute())),
    JSON.stringify([{ node: 'mn1', at: 1, listing: sent }]),
  );
});

test('the pages of a listing are read again only when its digest has changed', async (t) => {
  const [first, second] = [withFiles(1, () => '/srv/first'), withFiles(1, () => '/srv/second')];
  const values = await published(t, first);
  mkdirSync(stateDirectory, { recursive: true });
  t.teardown(() => rmSync(stateDirectory, { recursive: true, force: true }));
  const sources = async () =>
    (await readReports(['mn1'], key, minute())).map((peer) => Object.keys(peer.listing.sections.synclists.files));
  t.strictSame(await sources(), [['/srv/first']]);
  values.delete('xcatha-listing-body');
  t.strictSame(await sources(), [['/srv/first']]);
  await publishListing(second, 'new', key, minute());
  await publishHeader({ boot: 'b', at: 2, id: 'new', scopeId: '', stateId: '', isActive: false }, key, minute());
  t.strictSame(await sources(), [['/srv/second']]);
});

test('a listing above the size limit reports which section it omits', async (t) => {
  await published(
    t,
    withFiles(10_000, () => `/${randomBytes(150).toString('hex')}`),
  );
  const [{ listing: received }] = await readReports(['mn1'], key, minute());
  t.same(received.sections.synclists, { files: {}, gap: 'the names of 10000 files exceed the limit of 1920 kB' });
  t.same(received.sections.xcat, listing().sections.xcat);
});

test('a listing above the size limit first omits the files that give only notes', async (t) => {
  const [{ synclists }, { synclists: other }] = [6000, 5000].map(
    (count) => withFiles(count, () => `/${randomBytes(150).toString('hex')}`).sections,
  );
  await published(t, listing({ sections: { ...listing().sections, synclists, other } }));
  const [{ listing: received }] = await readReports(['mn1'], key, minute());
  t.same([received.sections.synclists.gap, received.sections.other.files], [undefined, {}]);
});

test("a host omits the files that the other host's ignore file names, until that line is removed", async (t) => {
  const { on } = attributeStore();
  const files = { ...setUp, ...authkey, '/etc/big/a': '' };
  const ignoreOnFirst = (ignored: string[]) =>
    onHost(
      t,
      'mn1',
      {
        files: { ...files, '/etc/xcatha.ignore': ignored.join(), '/proc/sys/kernel/random/boot_id': 'other' },
        programs: { attrd_updater: on('mn1') },
      },
      () => refreshReport('timer'),
    );
  const isListed = () =>
    onHost(
      t,
      'mn2',
      { files, programs: { attrd_updater: on('mn2') } },
      async () => '/etc/big/a' in (await refreshReport('timer')).sections.other.files,
    );
  await ignoreOnFirst(['/etc/big']);
  t.equal(await isListed(), false);
  await ignoreOnFirst([]);
  t.equal(await isListed(), true);
});

test('a report cannot be read with another key, and a modified one is rejected as damaged', async (t) => {
  const values = await published(t, listing());
  t.same(await readReports(['mn1'], Buffer.alloc(32, 2), minute()), [{ node: 'mn1', obstacle: 'other-key' }]);
  const page = values.get('xcatha-listing-body');
  page.set('mn1', page.get('mn1').slice(0, -4));
  t.same(await readReports(['mn1'], key, minute()), [{ node: 'mn1', obstacle: 'damaged' }]);
  await publishListing(listing(), 'a later id', key, minute());
  t.same(await readReports(['mn1'], key, minute()), [{ node: 'mn1', obstacle: 'damaged' }]);
});

test('the timer publishes the listing only when it has changed, and at once on request', async (t) => {
  const { values, on } = attributeStore();
  machine(t, { files: { ...setUp, ...authkey }, programs: { attrd_updater: on('mn1'), ip: () => '[]' } });
  const texts = () => ['xcatha-listing', 'xcatha-listing-body'].map((name) => values.get(name).get('mn1'));
  await refreshReport('timer');
  const before = texts();
  await refreshReport('move');
  t.same(texts(), before);
  writeFileSync('/etc/motd', 'new');
  await refreshReport('move');
  const [peer] = await readReports(['mn1'], reportKey(), minute());
  t.ok('/etc/motd' in peer.listing.sections.other.files);
});

test("a host that has booted during a takeover lists the management node's files afterwards", async (t) => {
  const { on } = attributeStore();
  let node = 'mn1';
  machine(t, {
    files: { ...setUp, ...authkey },
    programs: { attrd_updater: (args) => on(node)(args, ''), ip: () => '[]' },
  });
  // The takeover changes no file, so the scope stays the same.
  const scope = { ...listing().scope, filesId: 'of the saved files' };
  const listAfter = async (id: string, changes: { isActive: boolean; savedFiles?: object }) => {
    const head = {
      boot: 'b',
      at: 1,
      id,
      scopeId: keyedDigest(scope, reportKey()),
      stateId: id,
      isActive: changes.isActive,
    };
    node = 'mn1';
    await publishListing(listing({ ...changes, scope }), id, reportKey(), minute());
    await publishHeader(head, reportKey(), minute());
    node = 'mn2';
    return refreshReport('timer');
  };
  const early = await listAfter('passive', { isActive: false });
  t.strictSame([early.scope.tables, early.ownFiles], [scope.tables, undefined]);
  const active = { isActive: true, savedFiles: { origin: 'o', used: [], files: {}, unsettled: [], distributed: [] } };
  t.strictSame((await listAfter('active', active))?.ownFiles, { files: {}, unreachable: [] });
  t.equal(await listAfter('active', active), undefined, 'and only once');
});

/** The plan of mn2, after mn1 has reported. Both have `secret`. */
async function planWith(t: Test, secret: object) {
  const { on } = attributeStore();
  const files = { ...setUp, ...secret, '/etc/rsyslog.conf': '', '/etc/motd': '' };
  await onHost(t, 'mn1', { files, programs: { attrd_updater: on('mn1') } }, () => refreshReport('timer'));
  return onHost(t, 'mn2', { files: secret, programs: { attrd_updater: on('mn2') } }, () =>
    comparisonForPlan({ ...cluster, directory: '/shared', shared: ['/install'], isLater: true }).then(
      ({ warnings, notes }) => ({
        warnings: warnings.map((one) => render(one).join('\n')),
        notes: notes.map(findingText),
      }),
    ),
  );
}

test("the second host's plan shows the differences if corosync's key or the shared data is available", async (t) => {
  for (const secret of [authkey, { '/shared/etc/xcat/ca/private/ca-key.pem': 'of xCAT' }])
    t.match(await planWith(t, secret), {
      warnings: [/^\/etc\/rsyslog\.conf is missing on mn2\n.*\n +xcatha-setup sync\n/s],
      notes: [/^files only on mn1: \/etc\/motd/, /tables name is not compared yet/],
    });
});

test("without corosync's key and the shared data, the hosts are not compared, and the plan advises corosync-keygen", async (t) => {
  t.match(await planWith(t, {}), {
    warnings: { length: 0 },
    notes: [/^the hosts are not compared: .* corosync-keygen/],
  });
});
