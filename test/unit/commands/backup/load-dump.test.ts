import { type Test, test } from 'tap';

const lib = '../../../../lib';

/** Loads the dump of an older version. Returns what was done to the server, in order, and the warnings. */
async function loadOlderDump(t: Test, database: string, grantError?: Error) {
  const calls: string[] = [];
  const warnings: string[] = [];
  const provisioner = {
    before: async () => ({ unit: database }),
    start: async () => calls.push('start'),
    listen: async ([main]) => calls.push(`listen on ${main.ip}`),
    open: async () => calls.push('restart'),
    admit: async () => calls.push('admit'),
  };
  const load = async () => {
    calls.push('load');
    return [];
  };
  const allowCreatingTables = async () => {
    if (grantError) throw grantError;
    calls.push('grant');
  };
  const { loadDumpStep } = t.mockRequire(`${lib}/commands/backup/restore/tables`, {
    [`${lib}/cluster/change/agent-run`]: { runAgent: async () => 0 },
    [`${lib}/resources/database/postgresql/schema-privilege`]: { allowCreatingTables },
    [`${lib}/resources/database/provisioners`]: { provisionerFor: () => provisioner },
    [`${lib}/resources/database/server-dumps`]: { dumpTools: { [database]: { load } } },
    [`${lib}/local-services`]: { stopServices: async () => {}, databaseContext: () => ({}) },
    [`${lib}/commands/setup/steps/activation`]: { trialAgentEnvironment: () => ({}) },
    [`${lib}/commands/setup/steps/database`]: { clientAddresses: async () => [], xcatAccountAccess: () => ({}) },
  });
  const backup = { files: ['server.tar'], versions: { databaseVersion: '10' } };
  const context = {
    database,
    address: { ip: '10.0.0.100', prefix: 24 },
    extraVips: [],
    versions: { databaseVersion: '18' },
    options: { restore: { path: '/backup', backup } },
  };
  await loadDumpStep.run({ context, note: async () => {}, warn: (text) => warnings.push(text) });
  return { calls, warnings };
}

const opened = ['start', 'load', 'listen on 10.0.0.100', 'restart', 'admit'];

test('a MariaDB without the saved configuration gets the virtual address before its restart', async (t) => {
  t.strictSame(await loadOlderDump(t, 'mariadb'), { calls: opened, warnings: [] });
});

test("so does a PostgreSQL, and xCAT's account is then allowed to create tables", async (t) => {
  t.strictSame(await loadOlderDump(t, 'postgresql'), { calls: [...opened, 'grant'], warnings: [] });
});

test('a failure to grant that is a warning, and does not undo the restore', async (t) => {
  const { warnings } = await loadOlderDump(t, 'postgresql', new Error('no answer'));
  t.match(warnings, [/unable to create tables \(no answer\)/]);
});
