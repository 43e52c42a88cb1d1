import { realpathSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, join } from 'node:path';
import { programPath } from './contents';
import { runInstall } from './install-command';
import { Installation } from './installation';

/** Arguments with which a command runs no agent. */
const needNoAgents = ['--help', '-h', 'help', '--version', 'generate', 'check', 'status', 'internal'];

/**
 * The entry point of the npm package's commands. It runs the copy in /usr if there is one, because the set-up must register only what the
 * installed agents can run.
 */
async function main(called: string, args: readonly string[]): Promise<void> {
  const name = basename(called);
  const source = join(realpathSync(called), '../../..');
  const load = createRequire(called);
  const say = (text: string) => process.stderr.write(`${name}: ${text}\n`);
  if (name === 'xcatha-install') {
    process.exitCode = await runInstall(source, args);
    return;
  }
  const state = new Installation(source).state();
  if (state === 'current' || state === 'different') {
    if (state === 'different') say("warning: running the version in /usr, not npm's: run xcatha-install to replace it");
    // The program uses this path to determine which command it is and where its files are.
    process.argv[1] = join('/usr/sbin', name);
    load(join('/usr', programPath));
  } else if (args.some((arg) => needNoAgents.includes(arg))) {
    load(join(source, programPath));
  } else {
    const other = `the agents are not from this npm package: use /usr/sbin/${name}, or run xcatha-install first`;
    say(state === 'absent' ? 'the agents are not installed: run xcatha-install first' : other);
    process.exitCode = 2;
  }
}

void main(process.argv[1] ?? '', process.argv.slice(2));
