let command: readonly string[] = [process.execPath];

/** Records the command that starts this program: its executable, or Node and its script. Called once at start-up. */
export function setSelfCommand(words: readonly string[]): void {
  command = words;
}

/** The command line that starts this program in one of its internal roles. */
export function selfCommand(args: readonly string[]): string[] {
  return [...command, 'internal', ...args];
}

/** The same for a hook in xCAT. It starts the installed file even if that is a script, whose label takes it out of xcatd's SELinux domain. */
export function commandForXcat(args: readonly string[]): string[] {
  return [selfPath(), 'internal', ...args];
}

/** The file of this program: the executable, or the script that Node runs. What is installed beside it is found from here. */
export function selfPath(): string {
  return command.at(-1) ?? process.execPath;
}

/** Starts this program in an internal role, in the background, where it outlives the action. Throws system errors. */
export async function startInBackground(args: readonly string[]): Promise<void> {
  const { spawn } = await import('node:child_process');
  const [program = '', ...words] = selfCommand(args);
  const child = spawn(program, words, { cwd: '/', detached: true, stdio: 'ignore' });
  child.unref();
  await new Promise((resolve, reject) => child.once('spawn', resolve).once('error', reject));
}
