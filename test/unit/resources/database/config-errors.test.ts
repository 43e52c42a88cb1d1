import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { findProcesses } from '../../../../lib/host/programs/process-search';
import { killProcess } from '../../../../lib/host/programs/processes';
import { rememberStuckChild } from '../../../../lib/host/storage/stuck-child';
import { Deadline } from '../../../../lib/ocf/deadline';
import { sharedConfigError } from '../../../../lib/resources/database/config-errors';
import { dbServerPaths } from '../../../../lib/xcat/database-servers';
import { inAction } from '../../in-action';

/** A shared configuration file that is not there yet, and what a monitor makes of the server's complaint about it. */
function fixture(t: Test) {
  const top = t.testdir({ shared: {}, state: {} });
  process.env.HA_RSCTMP = join(top, 'state');
  t.intercept(dbServerPaths('postgresql'), 'shared', { value: [join(top, 'shared')] });
  const file = join(top, 'shared', 'postgresql.conf');
  const said = `LOG:  invalid value for parameter "work_mem": "4 XB"\nFATAL:  configuration file "${file}" contains errors`;
  return {
    file,
    mistake: () => inAction('monitor', () => sharedConfigError('postgresql', said, Deadline.in(120_000))),
  };
}

test('the line of a rejected setting is looked up in the shared file', async (t) => {
  const { file, mistake } = fixture(t);
  writeFileSync(file, "# work_mem = 4MB\nwork_mem = '4 XB'\n");
  t.equal(await mistake(), `${file}:2: invalid value for parameter "work_mem": "4 XB"`);
});

test('a rejected netmask is a mistake in the shared file, but a missing file of this host is not', async (t) => {
  const { file } = fixture(t);
  const mistake = (what: string) => sharedConfigError('postgresql', `${file}:7: ${what}`, Deadline.in(120_000));
  const netmask = 'invalid IP mask "/24": Name or service not known';
  t.equal(await mistake(netmask), `${file}:7: ${netmask}`);
  t.equal(await mistake('could not open file "/users": No such file or directory'), undefined);
});

test('a search for a configuration error on hung storage fails with storage-waits', async (t) => {
  const { file, mistake } = fixture(t);
  // A FIFO stands in for storage that hangs.
  execFileSync('mkfifo', [file]);
  t.teardown(() => {
    for (const pid of findProcesses((words) => words.includes(file))) killProcess(pid);
  });
  await t.rejects(mistake(), { id: 'storage-waits' });
});

test('no search for a configuration error is started while an earlier storage request hangs', async (t) => {
  const { file, mistake } = fixture(t);
  writeFileSync(file, "work_mem = '4 XB'\n");
  // This process plays a child that has survived SIGKILL.
  rememberStuckChild(file, process.pid);
  await t.rejects(mistake(), { id: 'storage-waits' });
});
