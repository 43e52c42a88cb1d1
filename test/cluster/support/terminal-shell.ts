import type { LabNode } from '../../lab';
import { waitUntil } from '../../lab/processes';

/**
 * Leaves an interactive bash on a terminal, in a directory, and types a command into it. The session is a systemd unit. So when the shell
 * ends, all that it has started gets SIGTERM, as with logind's KillUserProcesses. Returns the shell's PID.
 */
export async function openShell(node: LabNode, unit: string, directory: string, command = ''): Promise<number> {
  const pidFile = `/run/${unit}.pid`;
  const keyboard = `/run/${unit}.keyboard`;
  await node.run(['rm', '-f', pidFile, keyboard]);
  await node.run(['mkfifo', keyboard]);
  // A FIFO that is also open for writing never ends.
  const terminal = `exec script --quiet --command 'exec bash --norc -i' /dev/null <>${keyboard}`;
  await node.run(['systemd-run', '--collect', `--unit=${unit}`, '--setenv=TERM=vt100', 'sh', '-c', terminal]);
  await node.run(['tee', keyboard], { input: `cd ${directory} && echo $$ >${pidFile}\n${command}\n` });
  const hasEntered = async () => (await node.exec(['test', '-s', pidFile])).code === 0;
  await waitUntil(hasEntered, 120_000, `the shell is in ${directory}`);
  return Number(await node.readFile(pidFile));
}
