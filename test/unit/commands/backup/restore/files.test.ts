import { truncateSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { options, sampleContext } from '../../setup/samples';

const lib = '../../../../../lib';
const trees = ['/install', '/tftpboot'];

/** What the plan says about a boot.tar of 1000 bytes, and the space that it asks for. */
async function planOf(t: Test, kept: readonly string[], siteFiles?: object) {
  const path = t.testdir({ 'boot.tar': '' });
  truncateSync(join(path, 'boot.tar'), 1000);
  let bytes: number | undefined;
  const { restoreFilesStep } = t.mockRequire(`${lib}/commands/backup/restore/files`, {
    [`${lib}/commands/backup/restore/boot-files`]: { keptBootFileWarnings: async () => [] },
    [`${lib}/changes/transfer/space`]: {
      localSize: async () => ({ bytes: 0, inodes: 0 }),
      spaceProblem: async (_context, size) => {
        bytes = size.bytes;
      },
    },
  });
  const restore = { path, kept, shares: [], records: [], backup: { files: ['boot.tar'], trees: {}, siteFiles } };
  const plan = await restoreFilesStep.check(sampleContext(join(path, 'journal'), { options: { ...options, restore } }));
  return { extracted: /extract boot\.tar: ([^"]*)/.exec(JSON.stringify(plan))?.[1], bytes };
}

test('the plan neither names nor counts boot.tar if its directories stay as they are', async (t) => {
  t.strictSame(await planOf(t, trees, { trees }), { extracted: undefined, bytes: 0 });
  t.strictSame(await planOf(t, trees), { extracted: undefined, bytes: 0 }, 'of an earlier release');
});

test('the plan names the directories that are extracted from boot.tar', async (t) => {
  t.match(await planOf(t, [], { trees }), { extracted: /^\/install, \/tftpboot, except/, bytes: 1000 });
  t.match(await planOf(t, ['/install'], { trees }), { extracted: /^\/tftpboot, except/, bytes: 1000 });
  t.match(await planOf(t, ['/install']), { extracted: /boot files in \/tftpboot$/, bytes: 1000 });
});

test('the plan says that new hosts get the accounts, if the backup has them', async (t) => {
  const path = t.testdir();
  const { restoreFilesStep } = t.mockRequire(`${lib}/commands/backup/restore/files`, {
    [`${lib}/commands/backup/restore/boot-files`]: { keptBootFileWarnings: async () => [] },
    [`${lib}/changes/transfer/space`]: {
      localSize: async () => ({ bytes: 0, inodes: 0 }),
      spaceProblem: async () => {},
    },
  });
  const planWith = async (siteFiles) => {
    const restore = { path, kept: [], shares: [], records: [], backup: { files: [], trees: {}, siteFiles } };
    const context = sampleContext(join(path, 'journal'), { options: { ...options, restore } });
    return JSON.stringify(await restoreFilesStep.check(context));
  };
  t.match(await planWith({ hasAccounts: true }), "give both hosts the backup's accounts");
  t.notMatch(await planWith({ hasAccounts: false }), 'accounts');
});
