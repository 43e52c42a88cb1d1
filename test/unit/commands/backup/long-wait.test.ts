import { mock } from 'node:test';
import { type Test, test } from 'tap';

const lib = '../../../../lib';

/** What a backup says if the dump takes this simulated time. */
async function saidDuring(t: Test, dumpMs: number): Promise<string[]> {
  const postgresql = { dump: async () => mock.timers.tick(dumpMs), configuration: async () => [] };
  const { saveContents } = t.mockRequire(`${lib}/commands/backup/contents`, {
    [`${lib}/resources/database/server-dumps`]: { dumpTools: { postgresql } },
    [`${lib}/commands/backup/saved-tables`]: { examineSavedTables: async () => ({ rows: { site: [{}] } }) },
    [`${lib}/resources/saved-state/saved-site`]: { readSavedSite: async () => ({}) },
    [`${lib}/resources/services/data/directories`]: { sharedServiceDirectories: async () => [] },
    [`${lib}/changes/transfer/file-operations`]: { existsOnStorage: async () => false },
    [`${lib}/host/files/archive`]: { pack: async () => undefined },
    [`${lib}/commands/backup/site-files`]: { saveSiteFiles: async () => ({ leftOut: [] }) },
  });
  const said: string[] = [];
  const manifest = { database: 'postgresql', paths: [] };
  const job = { directory: '/shared', target: t.testdir(), excluded: [], stop: new AbortController().signal };
  mock.timers.enable({ apis: ['setTimeout'] });
  try {
    await saveContents({ ...job, manifest, say: (text) => said.push(text) });
    mock.timers.runAll();
  } finally {
    mock.timers.reset();
  }
  return said;
}

test('a backup says once what it has long been waiting for, and still succeeds', async (t) => {
  t.match(await saidDuring(t, 3600_000), { length: 1, 0: /waiting for the copy of the database.*lock/ });
});

test('a backup says nothing of short waits', async (t) => {
  t.strictSame(await saidDuring(t, 29_000), []);
});
