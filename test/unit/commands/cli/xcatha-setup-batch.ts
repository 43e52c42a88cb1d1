import { writeSync } from 'node:fs';
import { runSetup } from '../../../../lib/commands/cli/setup';

// Runs xcatha-setup for each command line in a JSON list, which is much faster than starting a process for each. On standard error, the
// messages of each run are followed by its exit code between two NUL characters.

async function main(commandLines: readonly string[][]): Promise<void> {
  for (const args of commandLines) {
    writeSync(2, `\0${await runSetup(args)}\0`);
    process.exitCode = 0;
    process.removeAllListeners('SIGHUP');
  }
}

void main(JSON.parse(process.argv[2]));
