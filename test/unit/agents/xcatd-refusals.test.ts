import { readFileSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-services';
import { agent as sharedData } from '../../../agents/xcat-shareddata';
import { serviceFacts } from '../../../lib/inspection/facts/service-states';
import { sealedRecord } from '../../../lib/pacemaker/attribute-records';
import { isXcatdStarting, xcatdPsTitles } from '../../../lib/resources/services/xcatd/service';
import { machine, type Program } from './machine';

// When an xcatd that refuses requests keeps running, and when it is restarted.

const template = Buffer.from(
  'MIHSMIGFAhQctBqeZCAFCl+sr/psPs6/VX8xrTAFBgMrZXAwDDEKMAgGA1UEAwwBeDAeFw0yNjEyMjkxMDAwMDRaFw0yNjEyMzAxMDAwMDRaMA' +
    'wxCjAIBgNVBAMMAXgwKjAFBgMrZXADIQAf1op6npzQgKI3/gwDhnJyISN3wfkFlJOwm1eYAhlSTTAFBgMrZXADQQAbriUjNfA2q7iw7FPbIP9m' +
    'HWKgJQegj+n5n8nYOVpyqu4TdP8nx6bx3dK0K9ZQegDYz6cezIQ0cPYq3JoaJNMH',
  'base64',
).toString('latin1');

/** A certificate for these years of this century. Its signature is wrong, which nothing here looks at. */
function certificate(...years: [from: string, to: string]): string {
  const der = template.replace(/\d{12}Z/g, () => `${years.shift()}0101000000Z`);
  return `-----BEGIN CERTIFICATE-----\n${Buffer.from(der, 'latin1').toString('base64')}\n-----END CERTIFICATE-----\n`;
}

const [valid, expired, early] = [certificate('01', '49'), certificate('01', '21'), certificate('48', '49')];
const serverFile = '/etc/xcat/cert/server-cred.pem';
const files = [serverFile, '/etc/xcat/cert/ca.pem', '/root/.xcat/client-cred.pem', '/root/.xcat/ca.pem'];
const manifest = { layout: 1, set: 'our-set', database: 'sqlite', xcatVersion: '2.17', paths: ['/etc/xcat'] };
const success = { code: 0, reason: '' };
const answer = 'dbengine=SQLite\n';
const denial = { code: 1, stderr: 'Error: Permission denied for request' };

/** A node on which xcatd runs. `world` is what a test may change. */
async function node(t: Test) {
  const world = { lsxcatd: answer as ReturnType<Program>, rules: '', passiveClock: Date.now() };
  const mn1 = machine(t, {
    files: {
      '/etc/hosts': '',
      '/var/lib/xcatha/set.json': '{"set":"our-set"}',
      '/shared/.xcatha/manifest.json': JSON.stringify(manifest),
      '/shared/etc/xcat/site.sqlite': '',
      ...Object.fromEntries(files.map((file) => [`/shared${file}`, valid])),
    },
    units: { xcatd: { processes: xcatdPsTitles, ports: [3001, 3002] } },
    programs: {
      ...Object.fromEntries(['makehosts', 'mkdir', 'cp'].map((name) => [name, () => ''])),
      lsxcatd: () => world.lsxcatd,
      tabdump: ([table]) =>
        table === 'policy'
          ? `#priority,name,host,rule\n1,root,,allow\n${world.rules}`
          : '#key,value\nmaster,10.0.0.1\nxcatdport,3001\nxcatiport,3002\n',
      attrd_updater: ([, name]) =>
        name === 'xcatha-test-verdict'
          ? ` host="mn2" value="${sealedRecord(name, { at: world.passiveClock / 1000 })}"`
          : '',
    },
  });
  const run = (action: 'start' | 'stop' | 'monitor') => mn1.run(agent, action, { services: 'xcatd' }, 10);
  await mn1.run(sharedData, 'start', { directory: '/shared', links: '/etc/xcat' });
  t.strictSame(await run('start'), success);
  writeFileSync('/proc/uptime', '3000.00 900.00\n');
  return { mn1, world, run };
}

test('with an expired certificate xcatd starts and runs, degraded and not up, until it is renewed', async (t) => {
  const { mn1, world, run } = await node(t);
  writeFileSync(`/shared${serverFile}`, expired);
  world.lsxcatd = { code: 255 };
  const reason = /^\[certificate-expired\] \S+server-cred\.pem expired on 2021-01-01 .*xcatha-setup check/;
  t.match(await run('monitor'), { code: 190, reason });
  t.match(await serviceFacts(), [{ name: 'xcatd', problem: /expired on 2021-01-01/ }]);
  await run('stop');
  t.strictSame(await run('start'), success);
  t.strictSame(mn1.systemd.running(), ['xcatd']);
  t.match(await run('monitor'), { code: 190, reason });
  writeFileSync(`/shared${serverFile}`, valid);
  world.lsxcatd = answer;
  t.strictSame(await run('monitor'), success);
  t.equal((await serviceFacts())[0].problem, undefined);
});

test('each certificate of the handshake is named if it is outside its dates, however the client fails', async (t) => {
  const { world, run } = await node(t);
  for (const [index, file] of files.entries()) {
    world.lsxcatd = { code: [255, 1, 141, 104][index] };
    for (const [text, says] of [
      [expired, 'expired on 2021-01-01'],
      [early, 'is not valid before 2048-01-01'],
    ]) {
      writeFileSync(`/shared${file}`, text);
      t.match(await run('monitor'), { code: 190, reason: `[certificate-expired] ${file} ${says}` });
    }
    writeFileSync(`/shared${file}`, valid);
  }
});

test("a certificate is not given as the cause if it is unused, or valid by the passive node's clock", async (t) => {
  const { world, run } = await node(t);
  const failure = { code: 1, reason: /^\[xcatd-certificates\]/ };
  world.lsxcatd = { code: 255 };
  writeFileSync('/shared/etc/xcat/cert/server-cert.pem', expired);
  writeFileSync('/shared/etc/xcat/cert/ca.pem', expired + valid);
  t.match(await run('monitor'), failure);
  writeFileSync(`/shared${serverFile}`, expired);
  world.passiveClock = Date.parse('2020-06-01');
  t.match(await run('monitor'), failure);
});

test('a damaged certificate hides neither an expired one nor a rule of the policy table', async (t) => {
  const { world, run } = await node(t);
  writeFileSync('/shared/etc/xcat/cert/server-cert.pem', valid.replace('MIHS', ''));
  Object.assign(world, { lsxcatd: denial, rules: '0.5,*,localhost,deny\n' });
  t.match(await run('monitor'), { code: 190, reason: /^\[policy-denies\]/ });
  writeFileSync(`/shared${serverFile}`, expired);
  t.match(await run('monitor'), { code: 190, reason: /^\[certificate-expired\]/ });
});

test('an xcatd that has lost a process fails the monitor, even with an expired certificate', async (t) => {
  const { mn1, run } = await node(t);
  writeFileSync(`/shared${serverFile}`, expired);
  mn1.systemd.kill(
    Number(readFileSync('/sys/fs/cgroup/system.slice/xcatd.service/cgroup.procs', 'utf8').split('\n')[1]),
  );
  t.match(await run('monitor'), { code: 1, reason: /^\[xcatd-child\]/ });
});

test('a denied request fails the monitor if the denying policy rule is for another host', async (t) => {
  const { world, run } = await node(t);
  Object.assign(world, { lsxcatd: denial, rules: '0.5,*,login01,deny\n' });
  t.match(await run('monitor'), { code: 1, reason: /^\[xcatd-denies\]/ });
  world.rules = '0.5,*,localhost,deny\n';
  t.match(await run('monitor'), { code: 190, reason: /^\[policy-denies\] rule 0\.5 / });
});

test("a new process with the listener's title means that xcatd is starting, unless it is the listener's child", async (t) => {
  const { mn1 } = await node(t);
  const [listener] = readFileSync('/sys/fs/cgroup/system.slice/xcatd.service/cgroup.procs', 'utf8').split('\n');
  mn1.systemd.begin(xcatdPsTitles[0], 77);
  for (const parent of ['1', listener]) {
    writeFileSync('/proc/77/stat', `77 (xcatd) S ${parent} ${'0 '.repeat(17)}299900 0`);
    t.equal(isXcatdStarting(Number.POSITIVE_INFINITY), parent === '1');
  }
});
