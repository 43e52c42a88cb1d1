import { shellWord } from '../../../lib/host/programs/shell-word';
import type { LabNode } from '../../lab';
import { waitUntil } from '../../lab/processes';

const limitMs = 600_000;

/** $1 is the shell line. script(1) provides the terminal, which hangs up when script is killed. */
const hangUp = `cd /; : >/run/session
  script --quiet --flush --command "$1" /run/session </dev/null >/dev/null &
  until grep -q 'goes on if this session ends' /run/session; do kill -0 $! || { cat /run/session >&2; exit 1; }; sleep 0.1; done
  kill -9 $!`;

/** Runs a command from a shell in /install whose terminal hangs up at the first step. Returns what the command has logged. */
export async function runInLostSession(node: LabNode, command: readonly string[]): Promise<string> {
  const [program = ''] = command;
  const journal = async () => {
    await node.run(['journalctl', '--sync']);
    return node.run(['journalctl', '--quiet', '--output=cat', '--identifier', program]);
  };
  const earlier = await journal();
  const line = `cd /install; ${command.map(shellWord).join(' ')}; exit`;
  await node.run(['sh', '-c', hangUp, 'sh', line], { timeoutMs: limitMs });
  // Its logger ends after it, once the last line has been sent.
  const hasEnded = async () => (await node.exec(['pgrep', '--full', '--exact', `logger -t ${program}`])).code === 1;
  await waitUntil(hasEnded, limitMs, `${program} has ended`);
  return (await journal()).slice(earlier.length);
}
