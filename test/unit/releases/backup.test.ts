import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import type { OwnerLease } from '../../../lib/changes/runner/owner-lease';
import { restoreFilesStep } from '../../../lib/commands/backup/restore/files';
import { restorePlan, restoreWarnings } from '../../../lib/commands/backup/restore/plan';
import { openSource } from '../../../lib/commands/backup/restore/source';
import { unpack } from '../../../lib/host/files/archive';
import { setSelfCommand } from '../../../lib/host/programs/self';
import { standardPaths, toSharedPaths } from '../../../lib/xcat/layout';
import { writeFiles } from '../commands/backup/lived-in-files';
import { options, recordingReporter, sampleContext } from '../commands/setup/samples';
import { compiledProgram, sourceTree } from '../support';

// e528c78/backup.tar.gz has a backup that was written by the code of that commit, from a small data set with site.tftpdir=/srv/tftp.

test('a backup of e528c78 is restored', async (t) => {
  setSelfCommand(compiledProgram);
  const top = t.testdir();
  const directory = join(top, 'shared');
  const stop = new AbortController().signal;
  await unpack(join(sourceTree, 'test/unit/releases/e528c78/backup.tar.gz'), top, 'names', stop);
  const source = await openSource(join(top, 'backup-e528c78'), stop);
  const context = sampleContext(join(top, 'journal'), {
    options: { ...options, restore: { ...source, shares: ['/srv/tftp'], kept: [], records: [] } },
    directory,
    attachments: toSharedPaths(directory, [...standardPaths('sqlite'), '/srv/tftp']),
    hold: { take: async () => {}, require() {} } as unknown as OwnerLease,
  });
  // What the step before has copied from the node's disk.
  writeFiles(directory, {
    'install/custom/compute.pkglist': 'of the node\n',
    'install/postscripts/own': 'of the node\n',
    'srv/tftp/pxelinux.cfg/cn9': '#install rhels9\n',
  });
  t.same(restoreWarnings(context), [
    'not in the backup, and taken from the disk of mn1: /install, /tftpboot, /srv/tftp',
  ]);
  t.equal(restorePlan.find(({ id }) => id === 'restore-local')?.applies?.(context), false);
  await restoreFilesStep.run?.({ ...recordingReporter(), context, stop, memo: undefined, note: async () => {} });

  const read = (name: string) => readFileSync(join(directory, name), 'utf8').trim();
  t.same(
    [
      'etc/xcat/ca/ca-cert.pem',
      'root/.xcat/client-cred.pem',
      'install/postscripts/own',
      'srv/tftp/pxelinux.cfg/cn1',
    ].map(read),
    ['authority', 'credential', 'saved', '#boot'],
  );
  t.match(read('etc/xcat/site.sqlite'), 'master10.88.0.100');
  t.equal(read('install/custom/compute.pkglist'), 'of the node', "files that the backup lacks keep the node's version");
  t.match(read('srv/tftp/pxelinux.cfg/cn9'), /^#boot\n.*LOCALBOOT 0$/s, "the node's old boot file installs nothing");
});
