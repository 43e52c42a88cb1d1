import { symlinkSync } from 'node:fs';
import { type Test, test } from 'tap';
import { agent as services } from '../../../agents/xcat-services';
import { agent as sharedData } from '../../../agents/xcat-shareddata';
import { agent as vip } from '../../../agents/xcat-vip';
import { Refusal } from '../../../lib/changes/runner/refusal';
import { registeredParameters } from '../../../lib/cluster/state/group';
import { setupOrRestorePlan } from '../../../lib/commands/backup/restore/plan';
import { cleanUpAfterCrash } from '../../../lib/commands/daemons/boot-cleanup';
import { canonicalCommandLine, readOptions } from '../../../lib/commands/setup/read-options';
import { rollBack } from '../../../lib/commands/setup/setup';
import { changedSinceSaved, restoreOriginalFiles } from '../../../lib/host/files/original-files';
import { Journal } from '../../../lib/journal/journal';
import { Deadline } from '../../../lib/ocf/deadline';
import { noLog } from '../../../lib/ocf/log';
import { parseCib } from '../../../lib/pacemaker/cib';
import { savedStateIn } from '../../../lib/resources/saved-state/saved-state';
import { savedConsoleServer } from '../../../lib/resources/services/consoles';
import { readOwner } from '../../../lib/resources/shared-data/owner';
import { standardPaths, toSharedPaths } from '../../../lib/xcat/layout';
import { localSetId } from '../../../lib/xcat/records/local-data-set';
import { readManifest } from '../../../lib/xcat/records/manifest';
import { nodeRecordFile } from '../../../lib/xcat/records/node-record';
import { type Machine, machine } from '../agents/machine';
import { cibText, sectionOf } from '../cluster/sources';
import { recordingReporter } from '../commands/setup/samples';
import { recordOf, releases } from './recorded';
import { adminsLine, nodeLine, ownFiles, rootKey, sharedFiles, software } from './sample-node';

type Files = Readonly<Record<string, string>>;

const success = { code: 0, reason: '' };
const journalFile = '/var/lib/xcatha/journal.json';
const rebooted = { '/proc/sys/kernel/random/boot_id': 'next-boot\n' };
/** The node's own files when the release started the management node there. */
const filesBefore = { ...ownFiles, ...rootKey, '/etc/hosts': `${ownFiles['/etc/hosts']}${adminsLine}\n` };

function only(files: Files, isWanted: (path: string, text: string) => boolean): Files {
  return Object.fromEntries(Object.entries(files).filter(([path, text]) => isWanted(path, text)));
}

/** Creates an active node with the files that a release left on it. */
function leftBy(t: Test, written: Files, more: Files = {}): Machine {
  const links = only(written, (_path, text) => text.startsWith('-> '));
  const isBehindLink = (path: string) => Object.keys(links).some((link) => `${path}/`.startsWith(`${link}/`));
  const files = only({ ...filesBefore, ...sharedFiles, ...written, ...more }, (path) => !isBehindLink(path));
  const node = machine(t, { files, ...software });
  for (const [path, text] of Object.entries(links)) symlinkSync(text.slice('-> '.length), path);
  return node;
}

function ownFilesOf(node: Machine): Files {
  return only(node.files(), (path) => !path.startsWith('/shared/') && !path.startsWith('/var/lib/xcatha/'));
}

for (const release of releases) {
  const written: Files = JSON.parse(recordOf(release, 'files.json'));
  const stored = (path: string) => JSON.parse(written[path] ?? '');
  const parametersOf = async () =>
    registeredParameters(await parseCib(cibText(sectionOf(recordOf(release, 'resources.xml'), 'resources')))) ?? {};

  test(`${release}: its records are read without loss`, async (t) => {
    leftBy(t, written);
    const deadline = Deadline.in(600_000);
    t.strictSame(await readManifest('/shared', deadline), stored('/shared/.xcatha/manifest.json'));
    t.strictSame(await nodeRecordFile('/shared', 'mn1').read(deadline), stored('/shared/.xcatha/nodes/mn1.json'));
    t.strictSame(await readOwner('/shared', deadline), stored('/shared/.xcatha/owner.json'));
    t.equal(localSetId(), 'set-1');
    t.equal(await savedConsoleServer(savedStateIn('/shared', deadline)), 'conserver');
  });

  test(`${release}: its journal has what a removal needs, and keeps it through another set-up`, async (t) => {
    const node = leftBy(t, written);
    const journal = Journal.read();
    const options = readOptions({
      directory: '/shared',
      nic: 'eth0',
      ip: '10.0.0.100',
      hostname: 'xcatmn',
      attach: 'symlink',
    });
    t.match(journal, { node: 'mn1', mode: 'create', set: 'set-1', unfinished: false });
    t.equal(journal && canonicalCommandLine(journal.options), canonicalCommandLine(options));
    const next = Journal.begin({ options, mode: 'join', node: 'mn1', set: 'set-1' }, journal);
    await next.note('services', { enabled: ['other'], running: [] });
    await next.complete();
    t.strictSame(JSON.parse(node.files()[journalFile] ?? '').past, stored(journalFile).past);
    for (const { step, memo } of stored(journalFile).past) t.strictSame(Journal.read()?.pastMemo(step), memo, step);
  });

  test(`${release}: the files that it kept are restored`, async (t) => {
    const node = leftBy(t, written, { '/etc/conserver.cf': 'changed', '/etc/dhcp/dhcpd.conf': 'added' });
    t.strictSame(changedSinceSaved(), ['/etc/conserver.cf', '/etc/dhcp/dhcpd.conf']);
    await restoreOriginalFiles();
    t.match(node.files(), { '/etc/conserver.cf': ownFiles['/etc/conserver.cf'], '/etc/dhcp/dhcpd.conf': undefined });
  });

  test(`${release}: a stop undoes its start`, async (t) => {
    const parameters = await parametersOf();
    const node = leftBy(t, written);
    t.strictSame(await node.run(services, 'stop', parameters['xcat-services']), success);
    t.strictSame(await node.run(sharedData, 'stop', parameters['xcat-shareddata']), success);
    t.strictSame(await node.run(vip, 'stop', parameters['xcat-vip']), success);
    t.strictSame(ownFilesOf(node), filesBefore);
    t.match(await readOwner('/shared', Deadline.in(600_000)), { node: 'mn1', state: 'released' });
  });

  test(`${release}: the cleanup after a crash undoes its start`, async (t) => {
    const node = leftBy(t, written, rebooted);
    t.strictSame(await cleanUpAfterCrash(toSharedPaths('/shared', standardPaths('sqlite')), noLog), []);
    t.strictSame(ownFilesOf(node), filesBefore);
  });

  test(`${release}: a node that has only its shared directory takes over, with names and root's key`, async (t) => {
    const parameters = await parametersOf();
    const shared = only(written, (path) => path.startsWith('/shared/') || path === '/var/lib/xcatha/set.json');
    const otherKey = {
      '/root/.ssh/id_rsa': 'other private key\n',
      '/root/.ssh/id_rsa.pub': 'ssh-rsa OTHER root@mn2\n',
    };
    const node = machine(t, {
      files: { ...ownFiles, ...otherKey, ...sharedFiles, ...shared, ...rebooted },
      ...software,
    });
    t.strictSame(await node.run(vip, 'start', parameters['xcat-vip']), success);
    t.strictSame(await node.run(sharedData, 'start', parameters['xcat-shareddata']), success);
    t.strictSame(await node.run(services, 'start', parameters['xcat-services']), success);
    t.has(node.files(), { ...rootKey, '/etc/xcat': '-> /shared/etc/xcat' });
    for (const line of [adminsLine, nodeLine, '10.0.0.100 xcatmn']) t.match(node.files()['/etc/hosts'], line);
    t.ok(node.systemd.running().includes('xcatd'));
    const offering = '/etc/ssh/ssh_config.d/xcatha.conf';
    const offered = node
      .files()
      [offering].match(/\/root\S+/g)
      .flatMap((path) => node.files()[path] ?? []);
    t.strictSame(offered, [rootKey['/root/.ssh/id_rsa'], otherKey['/root/.ssh/id_rsa']], 'ssh offers both keys');
    t.strictSame(await node.run(services, 'stop', parameters['xcat-services']), success);
    t.has(node.files(), otherKey);
    t.notOk(offering in node.files());
  });

  test(`${release}: its interrupted set-up is rolled back, or refused with advice and left as it is`, async (t) => {
    const journal = recordOf(release, 'journal-interrupted.json');
    const node = machine(t, { files: { ...ownFiles, ...sharedFiles, [journalFile]: journal }, ...software });
    // That release did the steps of the first node in another order, on the node's own tables.
    const isRefused = release === '3e3a6b7';
    const rollback = rollBack(setupOrRestorePlan, recordingReporter());
    if (isRefused) await t.rejects(rollback, /earlier version.*with that version/);
    else t.equal(await rollback, true);
    t.equal(node.files()[journalFile], isRefused ? journal : undefined);
  });
}

test('a journal of 3e3a6b7 is recognised by its later steps if the address and host name steps were skipped', async (t) => {
  const journal = JSON.parse(recordOf('3e3a6b7', 'journal-interrupted.json'));
  const memos = {
    attributes: { database: 'sqlite', changed: [] },
    database: { engine: 'mariadb', from: 'sqlite', server: {}, cfgloc: null, created: false },
    links: { attachments: [] },
  };
  for (const [step, memo] of Object.entries(memos)) {
    await t.test(step, async (t) => {
      const text = JSON.stringify({ ...journal, entries: [{ step, state: 'done', memo }] });
      const node = machine(t, { files: { [journalFile]: text } });
      await t.rejects(rollBack(setupOrRestorePlan, recordingReporter()), Refusal);
      t.equal(node.files()[journalFile], text);
    });
  }
});
