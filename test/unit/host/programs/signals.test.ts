import { writeFileSync } from 'node:fs';
import { test } from 'tap';
import { identityOf } from '../../../../lib/host/programs/processes';
import { signalProcesses } from '../../../../lib/host/programs/signals';
import { noLog } from '../../../../lib/ocf/log';
import { machine } from '../../agents/machine';
import { inAction } from '../../in-action';

test('each signal is logged once, with its reason and without the arguments of the process', async (t) => {
  const pid = machine(t, {}).systemd.begin('mariadbd --password=secret', 5_000_001);
  writeFileSync(`/proc/${pid}/comm`, 'mariadbd\n');
  const lines: string[] = [];
  const log = { ...noLog, info: (line) => lines.push(line), warning: (line) => lines.push(`warning: ${line}`) };
  const send = async () => {
    for (const signal of ['SIGHUP', 'SIGHUP', 'SIGKILL', 'SIGTERM'] as const)
      signalProcesses([pid], signal, 'a reason');
  };
  await inAction('stop', send, { log });
  t.strictSame(lines, [
    `sending SIGHUP to mariadbd (${pid}): a reason`,
    `warning: sending SIGKILL to mariadbd (${pid}): a reason`,
  ]);
  t.equal(identityOf(pid), undefined, 'the process has ended');
});
