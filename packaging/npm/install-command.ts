import { resolve } from 'node:path';
import { ExitCode, newProgram, runProgram } from '../../lib/commands/cli/command';
import { errorText } from '../../lib/ocf/failure';
import { release } from '../../lib/release';
import { Installation, Refusal } from './installation';
import { chooseInterpreter } from './interpreter';

interface Flags {
  readonly remove?: boolean;
  readonly interpreter?: string;
  readonly root?: string;
}

const description = `Copies the agents, commands, systemd units and manual pages of this npm package to /usr. Run it on both nodes, and again after each
"npm install -g". It starts and stops nothing.`;

/** Runs xcatha-install for the package's tree at `source`. Returns the exit code. */
export function runInstall(source: string, args: readonly string[]): Promise<number> {
  const program = newProgram('xcatha-install', '[options]', description, '\nExit codes: 0 done, 1 failed, 2 refused.')
    .option('--remove', 'remove the installed files; refused on a node that is set up')
    .option(
      '--interpreter <path>',
      'the Node that runs the agents (default: /usr/bin/node, /usr/local/bin/node or this one)',
    )
    .option('--root <directory>', 'install under this directory instead of /')
    .action(async (flags: Flags) => {
      try {
        process.stdout.write(`${await apply(source, flags)}\n`);
      } catch (error) {
        process.stderr.write(`xcatha-install: ${errorText(error)}\n`);
        process.exitCode = error instanceof Refusal ? ExitCode.refused : ExitCode.failed;
      }
    });
  return runProgram(program, args);
}

async function apply(source: string, { remove, interpreter, root }: Flags): Promise<string> {
  if (root === '') throw new Refusal('--root is empty');
  if (root === undefined && process.getuid?.() !== 0) throw new Refusal('only root can change /usr: run it as root');
  process.umask(0o022);
  const installation = new Installation(source, resolve(root ?? '/'));
  const usr = resolve(root ?? '/', 'usr');
  if (remove)
    return installation.remove() ? `removed xcatha from ${usr}` : `xcatha-install has installed nothing in ${usr}`;
  const node = chooseInterpreter(interpreter);
  await installation.install(node);
  return `installed xcatha ${release} in ${usr}; the agents run with ${node}`;
}
