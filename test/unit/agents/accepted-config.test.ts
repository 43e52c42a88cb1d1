import { readFileSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { agent as sharedData } from '../../../agents/xcat-shareddata';
import type { ActionContext } from '../../../lib/ocf/agent';
import { Deadline } from '../../../lib/ocf/deadline';
import { Failure } from '../../../lib/ocf/failure';
import { savedStateIn } from '../../../lib/resources/saved-state/saved-state';
import { reviewConfiguration, saveSuccessfulStart } from '../../../lib/resources/services/actions/review-config';
import { startOrFallBack } from '../../../lib/resources/services/actions/start-recovery';
import type { RetryContext } from '../../../lib/resources/services/actions/with-retries';
import { readAcceptedConfig, saveAcceptedConfig } from '../../../lib/resources/services/faults/accepted-config';
import { startedState } from '../../../lib/resources/services/started-services';
import { unknownSite as site } from '../../../lib/xcat/client';
import { machine } from './machine';

// Which configuration of named is saved for a takeover, and when a takeover uses it.

const named = { name: 'named', units: ['named'] } as const;
const good = 'zone "lab" { type master; file "/var/named/db.lab"; };\n';
const edited = `${good}options { listen-on { 10.9.9.9; }; };\n`;
const mistyped = good.replace('db.lab', 'db.typo');
const zoneErrors = 'zone lab/IN: loading failed: file not found\nzone lab/IN: not loaded due to errors.\n';
const manifest = { layout: 1, set: 'our-set', database: 'sqlite', xcatVersion: '2.17', paths: ['/etc/xcat'] };

/** A node whose named has accepted `good`. `world` is what a test may change. */
async function node(t: Test, file = '/etc/named.conf') {
  const world = { journal: '', loadedIn: 2001, isZoneBad: false, mayRead: true };
  const text = () => readFileSync(file, 'utf8');
  const lacksZone = () => world.isZoneBad || text() === mistyped;
  const mn1 = machine(t, {
    files: {
      [file]: good,
      '/var/lib/xcatha/set.json': '{"set":"our-set"}',
      '/shared/.xcatha/manifest.json': JSON.stringify(manifest),
      '/shared/etc/xcat/site.sqlite': '',
    },
    programs: {
      'named-checkconf': ([option]) => {
        if (!world.mayRead) return { code: 1, stdout: `open: ${file}: permission denied\n` };
        return option === '-z' && lacksZone() ? { code: 1, stdout: zoneErrors } : undefined;
      },
      rndc: () => `last configured: Mon, 01 Jan ${world.loadedIn} 00:00:00 GMT\n`,
      journalctl: () => world.journal,
    },
  });
  // Red Hat's unit refuses to start if any zone does not load.
  t.intercept(require('../../../lib/resources/services/actions/start-service'), 'startService', {
    value: async (_service: unknown, _site: unknown, _basis: unknown, { isFutile }: RetryContext) => {
      if (!lacksZone()) return named;
      const failure = new Failure('unit-start', '_default/lab/IN: file not found');
      await isFutile?.(failure);
      throw failure;
    },
  });
  await mn1.run(sharedData, 'start', { directory: '/shared', links: '/etc/xcat' });
  const deadline = Deadline.in(600_000);
  const savedState = savedStateIn('/shared', deadline);
  const log = { warning: (line: string) => t.comment(line) };
  const context = { instance: 'xcat-network', node: 'mn1', deadline, log } as ActionContext;
  await saveSuccessfulStart(named, site, savedState);
  return {
    world,
    text,
    edit: (content: string) => writeFileSync(file, content),
    savedState,
    acceptedAfterStart: async () => {
      await saveSuccessfulStart(named, site, savedState);
      return (await readAcceptedConfig(named, savedState))?.files[file];
    },
    acceptedAfterReview: async () => {
      const { accepted } = (await reviewConfiguration(named, site, context)) ?? {};
      if (accepted) await saveAcceptedConfig(named, accepted, savedState);
      return (await readAcceptedConfig(named, savedState))?.files[file];
    },
    takeOver: async () => {
      await savedState.write('accepted-named', {
        ...(await readAcceptedConfig(named, savedState)),
        boot: 'other-boot',
      });
      return startOrFallBack(named, { context, retry: { ...context, retries: 1 }, savedState, site });
    },
  };
}

for (const [witness, reload] of [
  ['rndc', { loadedIn: 2999 }],
  ['the journal', { journal: 'reloading configuration succeeded\n' }],
] as const) {
  test(`a valid edit becomes the accepted configuration only once ${witness} shows a reload`, async (t) => {
    const { world, edit, acceptedAfterReview } = await node(t);
    edit(edited);
    t.equal(await acceptedAfterReview(), good);
    Object.assign(world, reload);
    t.equal(await acceptedAfterReview(), edited);
  });
}

test('a mistyped zone file name is not accepted after a reload, and a takeover falls back', async (t) => {
  const { world, edit, text, acceptedAfterReview, takeOver } = await node(t);
  edit(mistyped);
  world.loadedIn = 2999;
  t.equal(await acceptedAfterReview(), good);
  await t.resolves(takeOver());
  t.equal(text(), good);
});

test('a takeover with bad zone data reports zone-rejected, and does not revert an unrelated edit', async (t) => {
  const { world, edit, text, takeOver } = await node(t);
  edit(edited);
  world.isZoneBad = true;
  await t.rejects(takeOver(), { id: 'zone-rejected' });
  t.equal(text(), edited);
});

test('local files that a lost bind mount has exposed do not become the accepted configuration', async (t) => {
  const { world, edit, acceptedAfterReview } = await node(t, '/etc/bind/named.conf');
  startedState.remember('xcat-network', {
    services: [named],
    site,
    databaseHost: undefined,
    nfsRanBefore: false,
    tftp: false,
    listeners: [],
    attachedDirectories: [{ path: '/etc/bind', source: '/shared/etc/bind' }],
  });
  edit('// as packaged\n');
  world.loadedIn = 2999;
  t.equal(await acceptedAfterReview(), good);
});

test('a start replaces the accepted configuration only with an edit that the checker has passed', async (t) => {
  const { world, edit, acceptedAfterStart } = await node(t);
  edit(edited);
  world.mayRead = false;
  t.equal(await acceptedAfterStart(), good);
  world.mayRead = true;
  t.equal(await acceptedAfterStart(), edited);
});

test('where the checker cannot tell, the first configuration and an edit that named has loaded are accepted', async (t) => {
  const { world, edit, savedState, acceptedAfterStart, acceptedAfterReview } = await node(t);
  await savedState.remove('accepted-named');
  world.mayRead = false;
  t.equal(await acceptedAfterStart(), good);
  edit(edited);
  world.loadedIn = 2999;
  t.equal(await acceptedAfterReview(), edited);
});
