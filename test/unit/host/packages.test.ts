import crypto from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { test } from 'tap';
import { queryOptions } from '../../../lib/host/package-query';
import { modifiedOrUnownedFiles, rpmFiles } from '../../../lib/host/packages';
import { identityOf, isAlive } from '../../../lib/host/programs/processes';
import { run } from '../../../lib/host/programs/run';
import { Deadline, waitUntil } from '../../../lib/ocf/deadline';
import { machine } from '../agents/machine';

const minute = () => Deadline.in(60_000);

test('files are compared with their MD5 although OpenSSL refuses it, as in FIPS mode', async (t) => {
  const { createHash } = crypto;
  const texts = [0, 1, 55, 56, 63, 64, 65, 119, 120, 100_000].map((length) => 'añb'.repeat(length).slice(0, length));
  const sizes = [55, 56, 63, 64].map((length) => 'x'.repeat(length));
  const files = Object.fromEntries([...texts, ...sizes].map((text, index) => [`/srv/${index}`, text]));
  const sums = Object.entries(files).map(
    ([path, text]) => `${createHash('md5').update(text).digest('hex')}  ${path.slice(1)}\n`,
  );
  machine(t, { files: { ...files, '/srv/1': 'edited', '/var/lib/dpkg/info/sample.md5sums': sums.join('') } });
  crypto.createHash = (algorithm) => {
    if (algorithm === 'md5') throw new Error('error:0308010C:digital envelope routines::unsupported');
    return createHash(algorithm);
  };
  syncBuiltinESMExports();
  t.teardown(() => {
    crypto.createHash = createHash;
    syncBuiltinESMExports();
  });
  t.strictSame(await modifiedOrUnownedFiles(Object.keys(files), minute()), ['/srv/1']);
});

test('a program that must not be killed gets SIGTERM at its limit, and may clean up afterwards', async (t) => {
  const directory = t.testdir();
  const script = `trap 'until [ -e "$0/go" ]; do sleep 0.05; done; touch "$0/clean"; exit' TERM
    cut -d ' ' -f 1,5 /proc/$$/stat >"$0/ids"; while :; do sleep 0.05; done 2>/dev/null`;
  const result = await run('sh', ['-c', script, directory], { timeoutMs: 2000, mustNotBeKilled: true });
  t.ok(result.timedOut);
  const [pid, group] = readFileSync(`${directory}/ids`, 'utf8').trim().split(' ');
  t.equal(group, pid, "a kill of the caller's process group spares it");
  const identity = identityOf(Number(pid));
  writeFileSync(`${directory}/go`, '');
  await waitUntil(() => !identity || !isAlive(identity), minute());
  t.ok(existsSync(`${directory}/clean`));
});

test('a query of rpm must not be killed, unlike one of dpkg', async (t) => {
  machine(t, {});
  t.equal(queryOptions('rpm', minute()).mustNotBeKilled, true);
  t.equal(queryOptions('dpkg-query', minute()).mustNotBeKilled, undefined);
});

test('rpm is not asked while an earlier query hangs, but an installation is no obstacle', async (t) => {
  const { systemd } = machine(t, { files: { '/usr/bin/rpm': '' }, programs: { rpm: () => 'bash\n' } });
  systemd.begin('rpm', 777);
  mkdirSync('/proc/777', { recursive: true });
  writeFileSync('/proc/777/stat', `777 (rpm) S ${'1 '.repeat(18)}100 0 0\n`);
  writeFileSync('/proc/777/comm', 'rpm\n');
  writeFileSync('/proc/777/environ', 'XCATHA_IS_CALLER=1\0');
  writeFileSync('/proc/777/cmdline', 'rpm\0--upgrade\0a.rpm\0');
  t.strictSame(await rpmFiles(/xcat/, minute()), []);
  writeFileSync('/proc/777/cmdline', 'rpm\0--query\0--queryformat=%{NAME}\0');
  await t.rejects(rpmFiles(/xcat/, minute()), /process 777 still waits/);
});
