import { test } from 'tap';
import { type CheckFacts, worstExitCode } from '../../../../lib/commands/check/inspect';
import { describeResults } from '../../../../lib/commands/cli/check';
import { whyComparisonPending } from '../../../../lib/readiness/comparison/checks';
import { compareSection, makePair } from '../../../../lib/readiness/comparison/pair';
import { comparison, listing } from '../../commands/check/reports';
import { checked, goodFacts } from '../../commands/check/samples';
import { unwrapped } from '../../printed';

// This node is mn2, and it is active.

const results = async (reports: CheckFacts['comparison']) => checked(await goodFacts({ comparison: reports }));

async function result(id: string, reports: CheckFacts['comparison']) {
  return (await results(reports)).find((one) => one.id === id);
}

async function alarms(reports: CheckFacts['comparison']): Promise<string[]> {
  const found = (await results(reports)).filter(({ state }) => !['ok', 'skipped'].includes(state));
  return found.map(({ id, state, evidence }) => `${id} ${state}: ${evidence.replace(/ \(its report.*/, '')}`);
}

const withSection = (section: string, value: object) => ({ sections: { ...listing().sections, [section]: value } });

test("a result gives the age of the other host's report, and is unknown instead of ok if that is old", async (t) => {
  const at = Date.parse('2026-11-24') / 1000;
  const synclists = (reports) => result('nodes-synclists', reports).then((one) => `${one?.state}: ${one?.evidence}`);
  t.equal(await synclists(comparison()), 'ok: 1 compared with mn1 (its report is 60 s old)');
  t.equal(await synclists(comparison({ at })), 'unknown: 1 compared with mn1 (its report is 24 h old)');
  const ahead = comparison({ at: at + 2 * 86_400 });
  t.equal(await synclists(ahead), 'unknown: 1 compared with mn1 (its report is dated 24 h in the future)');
  t.match(await synclists(comparison({ at }, { synclists: {} })), /^warning: .* 24 h old/);
});

test('files that were not compared are reported as such, not as equal or missing', async (t) => {
  const { scope } = listing();
  const earlier = { ...scope, tables: { ...scope.tables, sources: [] } };
  t.match(await result('nodes-synclists', comparison({ scope: earlier }, { synclists: {} })), {
    state: 'skipped',
    evidence: 'not all files were compared: mn1 has not yet listed the files that the tables now name',
  });
  const behind = comparison(withSection('services', { files: {}, isBehind: true }));
  t.match(await result('nodes-files', behind), { state: 'skipped', evidence: 'mn1 is still reading its files' });
  t.same(await alarms(comparison(withSection('services', { files: {}, gap: 'the limit is reached' }))), [
    'nodes-files unknown: not all files were compared: on mn1, the limit is reached',
  ]);
  t.match(await alarms(comparison({ routes: undefined })), [/^nodes-routes unknown: mn1 has more than the limit/]);
  t.match(await result('nodes-files', { known: { ...comparison().known, others: [] } }), { state: 'skipped' });
});

test('the readiness test is told why a comparison is incomplete', async (t) => {
  const pending = (known) => whyComparisonPending(known, 'mn2', 'mn1');
  const { scope } = listing();
  t.same(pending(comparison().known), []);
  t.same(pending({ ...comparison().known, others: [] }), ['mn1 has not listed its files']);
  const behind = withSection('xcat', { files: {}, isBehind: true });
  t.same(pending(comparison(behind).known), ['mn1 is still reading its files']);
  t.same(pending({ ...comparison().known, own: listing(behind) }), ['mn2 is still reading its files']);
  t.same(pending(comparison(withSection('other', { files: {}, isBehind: true })).known), [], 'a note is not awaited');
  const later = { ...scope, tables: { ...scope.tables, named: ['/srv/new'] } };
  t.same(pending(comparison({ isActive: true, scope: later }).known), [
    'mn2 has not yet listed the files that the tables now name',
  ]);
  const unread = { scope: { ...scope, tables: undefined } };
  t.same(pending({ ...comparison(unread).known, own: listing(unread) }), ["mn1 has not read xCAT's tables"]);
});

test('an unreadable report is reported by one check only', async (t) => {
  const unread = (obstacle) => ({ known: { ...comparison().known, others: [{ node: 'mn1', obstacle }] } });
  t.same(await alarms(unread('other-release')), [
    'nodes-reporting unknown: the hosts are not compared: mn1 runs another release of xcatha',
  ]);
  t.match(await result('nodes-reporting', { known: { ...unread('other-key').known, own: undefined } }), {
    state: 'unknown',
    advice: /corosync-keygen/,
  });
  t.same(await alarms({ why: 'the disk fails' }), ['nodes-reporting unknown: the disk fails']);
});

test("different versions of xCAT are reported once, and the services' files are still compared", async (t) => {
  const xcat = { '/opt/xcat/lib/perl/xCAT/Version.pm': 'new', '/opt/xcat/sbin/xcatd': 'new' };
  t.same(await alarms(comparison({ xcatVersion: '2.19.0' }, { xcat, services: {} })), [
    'nodes-files warning: xCAT is none on mn2 and 2.19.0 on mn1, so /opt/xcat is not compared; /etc/rsyslog.conf is missing on mn1',
  ]);
});

test('the advice distinguishes a file missing on the active node from one missing after a failover', async (t) => {
  const advice = async (credentials) => (await result('nodes-credentials', comparison({}, { credentials })))?.advice;
  const bob = { '~bob/.xcat': 'd' };
  t.match(await advice({ '~alice/.xcat': 'c', ...bob }), /^while mn2 is active, [^;]*; give the user/);
  t.match(
    await advice({}),
    /^after a failover, xcatd may refuse that user; .*name the files in ~alice\/\.xcat to xcatha-setup sync/,
  );
  t.match(await advice(bob), /^while mn2 is active, .*; after a failover, /);
});

test('a warning about a differing file names the host that changed it last', async (t) => {
  const changedAt = (time: number) =>
    result('nodes-files', comparison(withSection('services', { files: { '/etc/rsyslog.conf': ['x', time] } })));
  t.match((await changedAt(-1)).evidence, '/etc/rsyslog.conf differs on mn1 (changed last on mn2)');
  t.match((await changedAt(1)).evidence, '(changed last on mn1)');
});

test('the comparison takes linear time, however many directories one host lacks', async (t) => {
  const names = Array.from({ length: 2000 }, (_, at) => `/srv/sync/${at}`);
  const files = Object.fromEntries(names.map((name) => [`${name}/a`, ['x', 0]]));
  const directories = Object.fromEntries([...names, '/srv/sync/1x'].map((name) => [name, 0o755]));
  const [own, other] = [listing(withSection('synclists', { files, directories })), listing()];
  const { startsWith } = String.prototype;
  let tests = 0;
  String.prototype.startsWith = function (...given) {
    tests++;
    return startsWith.apply(this, given);
  };
  const found = compareSection(makePair({ ...own, node: 'mn2' }, { ...other, node: 'mn1' }, 'mn2'), 'synclists');
  String.prototype.startsWith = startsWith;
  t.ok(tests < 20 * names.length, `${tests} tests of a prefix`);
  t.same(
    found.directories.map(({ name }) => name),
    ['/srv/sync/1x'],
  );
});

test("a difference is ignored only if it matches either host's ignore file", async (t) => {
  const differing = (ignored: string[]) => alarms(comparison({ ignored, routes: [] }, { services: {} }));
  t.same(await differing(['/etc/rsyslog.*', '10.99.0.0/16']), []);
  t.equal((await differing(['/etc/rsyslog', '/etc/rsyslogXconf', '/*.conf', '10.99.0.0/1'])).length, 2);
});

test('other differences give a short note, are listed in full with --all, and do not affect the exit code', async (t) => {
  const other = Object.fromEntries(Array.from({ length: 40 }, (_, at) => [`/etc/slurm/${at}.conf`, 'x']));
  const found = await results(
    comparison({}, { other: { ...other, '/etc/motd': 'x' }, packages: { bash: '5.1', nmap: '7' } }),
  );
  t.equal(worstExitCode(found.map(({ state }) => state)), 0);
  const short = describeResults(found, { colour: false }, 'found');
  t.match(
    unwrapped(short),
    'files only on mn1: /etc/slurm/ (40 files); files that differ: /etc/motd; packages only on mn1: nmap; packages in other versions: bash',
  );
  t.notMatch(short, '39.conf');
  t.match(
    describeResults(found, { colour: false }, 'all'),
    /39\.conf is missing on mn2\n[\s\S]*bash: 5\.2 on mn2, 5\.1 on mn1\n/,
  );
});

test('routes are compared by their effect on each network, not by their notation', async (t) => {
  const routed = (...routes) => result('nodes-routes', comparison({ routes }));
  t.match(await routed({ to: '10.0.0.0/8', via: '10.88.0.250' }, { to: '0.0.0.0/0', via: '10.1.1.1' }), {
    state: 'ok',
  });
  t.match(await routed({ to: '0.0.0.0/0', via: '10.1.1.1' }, { to: '10.99.0.0/24', via: '10.88.0.250' }), {
    evidence: 'has only the default route on mn1',
    advice: 'on mn1: ip route replace 10.99.0.0/16 via 10.88.0.250',
  });
});

test('the advice for a differing /etc/passwd is to add the accounts, not to copy the file', async (t) => {
  const { advice } = await result('nodes-synclists', comparison({}, { synclists: { '/etc/passwd': 'x' } }));
  t.match(advice, 'add the missing accounts');
  t.notMatch(advice, 'xcatha-setup sync');
});
