import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { actionWaitTexts } from '../../../../lib/host/action-waits';
import { setSelfCommand } from '../../../../lib/host/programs/self';
import { recallDatabaseDelegations, recallDelegations } from '../../../../lib/host/storage/delegations';
import { readMounts } from '../../../../lib/host/storage/mounts';
import { delegationReturns, leaseSeconds, nfsVersion } from '../../../../lib/host/storage/nfs-statistics';
import { sharedStorage } from '../../../../lib/host/storage/storage';
import { stuckChild } from '../../../../lib/host/storage/stuck-child';
import { Deadline, waitUntil } from '../../../../lib/ocf/deadline';
import { Failure } from '../../../../lib/ocf/failure';
import { noLog } from '../../../../lib/ocf/log';
import { startDuringNfsRecall } from '../../../../lib/resources/services/actions/start-service';
import { unknownSite } from '../../../../lib/xcat/client';
import { inAction } from '../../in-action';
import { compiledProgram, failureFrom } from '../../support';

// A local directory is listed as an NFSv4 mount. A file lease stands in for a delegation: Linux's NFS server implements one by the other.

const long = () => Deadline.in(120_000);
const limitMs = 4000;

function fixture(t: Test, type = 'nfs4') {
  const top = fs.realpathSync(t.testdir({ 'on nfs': { file: 'old', zones: { db: 'zone' } }, state: {} }));
  const shared = join(top, 'on nfs');
  const escaped = shared.replace(' ', '\\040');
  const mounts = ['1 0 8:1 / / rw - ext4 /dev/sda1 rw', `3 1 0:9 / ${escaped} rw - ${type} nas:/xcat rw`];
  const statistics = [
    'device nas:/other mounted on /other with fstype nfs4 statvers=1.1\n\tnfsv4:\tlease_time=10\n\t DELEGRETURN: 1 1 0',
    `device nas:/xcat mounted on ${escaped} with fstype nfs4 statvers=1.1`,
    '\topts:\trw,vers=4.1,rsize=1048576\n\tnfsv4:\tbm0=0xfdffbfff,sessions,lease_time=60,lease_expired=0',
    '\tper-op statistics\n\t DELEGRETURN: 7 7 0 1568 1120 0 3 3 0',
  ];
  const { readFileSync } = fs;
  t.capture(fs, 'readFileSync', (path: string, options?: object) => {
    if (path === '/proc/self/mountinfo') return mounts.join('\n');
    return path === '/proc/self/mountstats' ? statistics.join('\n') : readFileSync(path, options);
  });
  process.env.HA_RSCTMP = join(top, 'state');
  setSelfCommand(compiledProgram);
  const fifo = join(top, 'fifo');
  execFileSync('mkfifo', [fifo]);
  const lines: string[] = [];
  const log = { ...noLog, info: (text: string) => lines.push(text), warning: (text: string) => lines.push(text) };
  return {
    shared,
    lines,
    /** A request that never ends. */
    blocked: (deadline = long()) => sharedStorage(shared, deadline, limitMs).run(['/bin/cat', fifo]),
    /** From now on the write that tests the server fails. */
    breakServer: () => mounts.splice(1, 0, `2 1 0:9 / ${escaped}/file/below rw - nfs4 nas:/ rw`),
    inStart: (work: () => Promise<unknown>) => inAction('start', work, { stallMs: 1000, log }),
  };
}

/** Another process takes a lease or a lock on the file. Returns what ends it. */
async function hold(t: Test, path: string, what: 'lease' | 'lock'): Promise<() => void> {
  const take = what === 'lease' ? 'fcntl(F, 1024, 0)' : 'flock(F, 2)';
  const script = `$SIG{IO} = "IGNORE"; $| = 1; open(F, "<", $ARGV[0]) and ${take} or die $!; print "held"; <STDIN>`;
  const holder = spawn('perl', ['-e', script, path], { stdio: ['pipe', 'pipe', 'inherit'] });
  t.teardown(() => void holder.kill());
  await once(holder.stdout, 'data');
  return () => holder.stdin.end();
}

const untilWaiting = () => waitUntil(() => actionWaitTexts().length > 0, long());

test('the lease time, NFS version and count of returned delegations are read for each mount', async (t) => {
  fixture(t);
  const read = readMounts().map((mount) => [leaseSeconds(mount), nfsVersion(mount), delegationReturns(mount)]);
  t.strictSame(read, [
    [90, undefined, 0],
    [60, '4.1', 7],
  ]);
});

test('on NFSv4, and only there, files are read and overwritten with O_DIRECT', async (t) => {
  const path = join(fixture(t).shared, 'file');
  const runChild = t.captureFn(async () => ({ code: 0, stdout: 'text', stderr: '' }));
  const mocks = { '../../../../lib/host/programs/child.js': { runChild } };
  const storage = t.mockRequire('../../../../lib/host/storage/storage.js', mocks).sharedStorage('/', long());
  for (const file of [path, '/etc/hosts']) {
    await storage.read(file);
    await storage.overwrite(file, '');
  }
  const isDirect = (word: string) => word.endsWith('=direct') || word === String(fs.constants.O_DIRECT);
  const flags = runChild.calls.map(({ args: [words] }) => words.filter(isDirect));
  t.strictSame(flags, [[String(fs.constants.O_DIRECT)], ['oflag=direct'], [], []]);
});

test('outside a start, a write that an NFS lease delays fails with storage-delayed, and blocks no other request', async (t) => {
  const { shared } = fixture(t);
  const path = join(shared, 'file');
  await hold(t, path, 'lease');
  const failure = await failureFrom(() => sharedStorage(shared, long(), limitMs).write(path, 'new'));
  t.match(failure, { id: 'storage-delayed', code: 1, message: path });
  t.equal(stuckChild(shared), undefined);
  t.equal(fs.readFileSync(path, 'utf8'), 'old');
});

test('a start waits beyond its limit for a write that an NFS lease delays, and logs the reason', async (t) => {
  const { shared, lines, inStart } = fixture(t);
  const path = join(shared, 'file');
  const release = await hold(t, path, 'lease');
  const start = inStart(() => sharedStorage(shared, long(), limitMs).write(path, 'new'));
  await untilWaiting();
  t.match(actionWaitTexts(), [/^xcat-db is waiting for the NFS server to release .*file: .* lease of 60 s/]);
  release();
  await start;
  t.equal(fs.readFileSync(path, 'utf8'), 'new');
  t.match(lines, [/^waiting for the NFS server/, /has released/]);
  t.strictSame(actionWaitTexts(), []);
});

test('a start whose timeout is shorter than the lease fails with that reason', async (t) => {
  const { blocked, inStart } = fixture(t);
  t.match(await failureFrom(() => inStart(() => blocked(Deadline.in(limitMs + 2000)))), { id: 'storage-delayed' });
});

test('a server that accepts no write is reported as hung, even during a start', async (t) => {
  const { blocked, breakServer, inStart, lines } = fixture(t);
  breakServer();
  t.match(await failureFrom(() => inStart(blocked)), { id: 'storage-hung' });
  t.notMatch(lines.join(), /NFS server/, 'no lease was waited for');
});

test('a start stops waiting for a lease if the server fails', async (t) => {
  const { blocked, breakServer, inStart } = fixture(t);
  const failure = failureFrom(() => inStart(blocked));
  await untilWaiting();
  breakServer();
  t.match(await failure, { id: 'storage-hung' });
});

test('a start waits for leases only on NFSv4', async (t) => {
  const { shared, blocked, inStart } = fixture(t, 'nfs');
  await hold(t, join(shared, 'file'), 'lease');
  await inStart(async () => t.equal(await recallDelegations([shared], long()), false));
  t.match(await failureFrom(() => inStart(blocked)), { id: 'storage-hung' });
});

test('a service is started at once during an NFS delegation recall, and retried afterwards if it has failed', async (t) => {
  const { shared, inStart } = fixture(t);
  const zone = join(shared, 'zones', 'db');
  const release = await hold(t, zone, 'lease');
  const { mtimeMs } = fs.statSync(zone);
  const data = { directories: [join(shared, 'absent'), shared], accounts: [] };
  let tries = 0;
  const failsOnce = async () => {
    if (++tries === 1) throw new Failure('not-visible', 'blocked');
  };
  const start = inStart(() => startDuringNfsRecall(failsOnce, { data }, unknownSite, long(), noLog));
  await untilWaiting();
  t.equal(tries, 1);
  release();
  await start;
  t.equal(tries, 2);
  t.strictSame([fs.readFileSync(zone, 'utf8'), fs.statSync(zone).mtimeMs], ['zone', mtimeMs], 'no file is changed');
  tries = 0;
  const withoutRecall = startDuringNfsRecall(failsOnce, { data }, unknownSite, long(), noLog);
  await t.rejects(withoutRecall, { id: 'not-visible' });
});

test("a database's start waits for a lock on one of its files", async (t) => {
  const { shared, inStart, lines } = fixture(t);
  const release = await hold(t, join(shared, 'file'), 'lock');
  const start = inStart(() => recallDatabaseDelegations(shared, long()));
  await Promise.race([untilWaiting(), start]);
  release();
  await start;
  t.match(lines, [/^waiting for the NFS server/, /has released/]);
});
