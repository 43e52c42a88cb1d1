import {
  appendFileSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-services';
import { agent as sharedData } from '../../../agents/xcat-shareddata';
import { runStateDirectory } from '../../../lib/host/run-state';
import { saveBeforeBackup, saveChanges } from '../../../lib/resources/services/data/save-state';
import { watchedFiles } from '../../../lib/resources/services/data/watched-files';
import { xcatdPsTitles } from '../../../lib/resources/services/xcatd/service';
import { machine } from './machine';

// The simulated systemd has no path units, so each edit here is one whose event was lost.

const success = { code: 0, reason: '' };
const manifest = { layout: 1, set: 'our-set', database: 'sqlite', xcatVersion: '2.17', paths: ['/etc/xcat'] };
const saveCommand = 'systemctl start --no-block xcatha-carry.service';

const savedHosts = () => readFileSync('/shared/.xcatha/luggage/hosts.json', 'utf8');

/** An active node. `site` is its site table, and `xcatd.onQuery` runs whenever that is read. */
async function activeNode(t: Test, site: Record<string, string> = {}) {
  const xcatd = { onQuery: () => {} };
  const mn1 = machine(t, {
    files: {
      '/etc/hosts': '127.0.0.1 localhost\n10.0.0.72 nas\n',
      '/var/lib/xcatha/set.json': '{"set":"our-set"}',
      '/shared/.xcatha/manifest.json': JSON.stringify(manifest),
      '/shared/etc/xcat/site.sqlite': '',
    },
    units: { xcatd: { processes: [...xcatdPsTitles], ports: [3001, 3002] } },
    programs: {
      lsxcatd: () => 'dbengine=SQLite\n',
      makehosts: () => '',
      tabdump: ([table]) => {
        xcatd.onQuery();
        return table === 'site'
          ? ['#key,value', ...Object.entries({ master: '10.0.0.1', xcatdport: 3001, xcatiport: 3002, ...site })].join(
              '\n',
            )
          : '';
      },
    },
  });
  t.strictSame(await mn1.run(sharedData, 'start', { directory: '/shared', links: '/etc/xcat' }), success);
  t.strictSame(await mn1.run(agent, 'start'), success);
  const commandsOfMonitor = async (depth: 0 | 10 = 10) => {
    mn1.changes();
    t.strictSame(await mn1.run(agent, 'monitor', {}, depth), success);
    return mn1.changes();
  };
  return { mn1, xcatd, commandsOfMonitor };
}

const edits: Readonly<Record<string, () => void>> = {
  'an appended line': () => appendFileSync('/etc/hosts', '10.0.0.73 pdu\n'),
  'a copy of the same size that is renamed over the file': () => {
    writeFileSync('/etc/sedA1b2', readFileSync('/etc/hosts', 'utf8').replace('.72', '.82'));
    renameSync('/etc/sedA1b2', '/etc/hosts');
  },
  'a file that is created': () => writeFileSync('/etc/conserver.cf', 'console cn1 {\n}\n'),
  'a new key in a directory that root did not have': () => {
    mkdirSync('/root/.ssh', { recursive: true });
    writeFileSync('/root/.ssh/id_ed25519.pub', 'ssh-ed25519 KEY root\n');
  },
};

for (const [name, edit] of Object.entries(edits)) {
  test(`the deep monitor requests a save for ${name}, until it is saved`, async (t) => {
    const { commandsOfMonitor } = await activeNode(t);
    await saveChanges(t.fail);
    t.strictSame(await commandsOfMonitor(), [], 'not before the edit');
    edit();
    t.strictSame(await commandsOfMonitor(0), [], 'not at depth 0');
    t.strictSame(await commandsOfMonitor(), [saveCommand]);
    t.strictSame(await commandsOfMonitor(), [saveCommand]);
    await saveChanges(t.fail);
    t.strictSame(await commandsOfMonitor(), []);
  });
}

test('the start does not count a file as saved, since it may have changed while the start was waiting', async (t) => {
  const { commandsOfMonitor } = await activeNode(t);
  t.strictSame(await commandsOfMonitor(), [saveCommand]);
});

test('a save that has failed is requested again', async (t) => {
  const { mn1, commandsOfMonitor } = await activeNode(t);
  appendFileSync('/etc/hosts', '10.0.0.73 pdu\n');
  mn1.refuse('write /shared/.xcatha/luggage/hosts.json');
  await t.rejects(saveChanges(t.fail), /i\/o error|EIO/i);
  t.strictSame(await commandsOfMonitor(), [saveCommand]);
});

test('edits during a save are saved before it ends', async (t) => {
  const { xcatd, commandsOfMonitor } = await activeNode(t);
  const lines = ['10.0.0.73 pdu1', '10.0.0.74 pdu2', '10.0.0.75 pdu3'];
  xcatd.onQuery = () => lines.length > 0 && appendFileSync('/etc/hosts', `${lines.shift()}\n`);
  await saveChanges(t.fail);
  t.match(savedHosts(), /pdu1.*pdu2.*pdu3/);
  t.strictSame(await commandsOfMonitor(), []);
});

test('a backup saves the latest edit without asking xCAT', async (t) => {
  const { xcatd } = await activeNode(t);
  xcatd.onQuery = () => t.fail('xCAT was asked');
  appendFileSync('/etc/hosts', '10.0.0.73 pdu\n');
  await saveBeforeBackup();
  t.match(savedHosts(), '10.0.0.73 pdu');
});

test('the start gives each file its own unit, including the one that site.bindconf names', async (t) => {
  const { mn1 } = await activeNode(t, { bindconf: '/srv//dns-1/büro.conf' });
  const units = mn1.changes().flatMap((change) => change.match(/xcatha-carry\S*\.path/g) ?? []);
  for (const unit of [
    'xcatha-carry.path',
    'xcatha-carry@etc-named.conf.path',
    'xcatha-carry@root-.ssh-id_rsa.pub.path',
    String.raw`xcatha-carry@srv-dns\x2d1-b\xc3\xbcro.conf.path`,
  ])
    t.ok(units.includes(unit), unit);
});

test("under SELinux, root's public keys are watched through their directory", async (t) => {
  const { commandsOfMonitor } = await activeNode(t);
  mkdirSync('/sys/fs/selinux', { recursive: true });
  appendFileSync('/sys/fs/selinux/enforce', '1');
  const units = (await commandsOfMonitor()).join(' ').match(/xcatha-carry@root\S*/g);
  t.strictSame(units, ['xcatha-carry@root-.ssh.path']);
});

test('a file on the shared storage is not watched, even if a link leads to it', async (t) => {
  await activeNode(t, { bindconf: '/shared/dns/named.conf' });
  mkdirSync('/root', { recursive: true });
  symlinkSync('../shared/conserver.cf', '/etc/conserver.cf');
  symlinkSync('../shared/ssh', '/root/.ssh');
  symlinkSync('../srv/named.conf', '/etc/named.conf');
  t.notMatch(watchedFiles().join(' '), /\/shared\/|\/etc\/conserver\.cf|\.ssh/);
  t.ok(watchedFiles().includes('/etc/named.conf'), 'a link to a local file');
});

test("the stop names the other files' units, because systemd ignores PartOf while Pacemaker is stopping", async (t) => {
  const { mn1 } = await activeNode(t);
  t.strictSame(await mn1.run(agent, 'stop'), success);
  t.ok(mn1.changes().includes('systemctl stop xcatha-carry.path xcatha-carry@*.path xcatha-carry.service'));
});

test('after an upgrade, one deep monitor saves the files and replaces their units', async (t) => {
  const { commandsOfMonitor } = await activeNode(t);
  rmSync(`${runStateDirectory()}/watched-files.json`);
  t.match(await commandsOfMonitor(), [
    saveCommand,
    /^systemctl stop xcatha-carry@\*\.path /,
    /^systemctl start xcatha-carry\.path xcatha-carry@/,
  ]);
  await saveChanges(t.fail);
  t.strictSame(await commandsOfMonitor(), []);
});

test('after the stop, nothing is saved and no record of the files remains', async (t) => {
  const { mn1 } = await activeNode(t);
  t.strictSame(await mn1.run(agent, 'stop'), success);
  appendFileSync('/etc/hosts', '10.0.0.73 pdu\n');
  await saveChanges(t.fail).then(saveBeforeBackup);
  t.notMatch(savedHosts(), 'pdu');
  t.notMatch(readdirSync(runStateDirectory()).join(), /watched|stamps/);
});
