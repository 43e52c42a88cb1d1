import { Command, Option } from 'commander';
import { errorText } from '../../ocf/failure';
import { type CommandName, type OptionRow, type Options, type OptionTexts, optionTable } from '../../options';
import { release } from '../../release';
import { checkOptionValues, moveSubcommandFirst } from './arguments';
import { printToStderr, standardTerminal, waitingLine } from './terminal';

/** Exit codes of both programs. */
export const ExitCode = { done: 0, failed: 1, refused: 2 } as const;

/** The exit code of a read-only command that could not check anything. */
const exitNotChecked = 3;
const needsRoot = "needs access to the cluster, the shared directory and xCAT's certificate: run it as root";

/** Creates a program's command-line definition. The help, the manual page and the shell completion are generated from it. */
export function newProgram(name: string, usage: string, description: string, examples: string): Command {
  return new Command(name)
    .description(description)
    .usage(usage)
    .version(`${name} ${release}`, '--version', 'print the version')
    .addHelpText('after', examples)
    .allowExcessArguments(false)
    .exitOverride()
    .configureOutput({ outputError: (text, write) => write(usageError(text, name)) });
}

/** Reformats a usage error from commander as one line, like our own errors. */
export function usageError(text: string, program: string, command = program): string {
  const line = text
    .replace(/^error: /, '')
    .trim()
    .replaceAll('\n', ' ');
  return `${program}: ${line}: see ${command} --help\n`;
}

/** Runs a program. Returns the exit code that its command has set. */
export async function runProgram(program: Command, args: readonly string[]): Promise<number> {
  checkOptionValues(program);
  waitingLine.showOn(standardTerminal(process.stderr));
  try {
    await program.parseAsync(moveSubcommandFirst(program, args), { from: 'user' });
    return Number(process.exitCode ?? ExitCode.done);
  } catch (error) {
    // commander's errors carry an exit code, which is 0 for --help and --version.
    const code = (error as { exitCode?: unknown }).exitCode;
    if (typeof code !== 'number') throw error;
    return code === 0 ? ExitCode.done : ExitCode.refused;
  } finally {
    waitingLine.showOn(undefined);
  }
}

/** Adds a command's options from the option table. Each value is stored under the key of its row. */
export function addOptions(command: Command, name: CommandName): Command {
  for (const [key, row] of Object.entries<OptionRow>(optionTable)) {
    const help = row[name];
    if (help === undefined) continue;
    const option = new Option(row.flags, help);
    option.attributeName = () => key;
    if (row.choices) {
      const { parseArg: choose } = option.choices(row.choices).default(row.choices[0]);
      option.argParser((text, earlier) => choose?.(text.toLowerCase(), earlier));
    }
    if (row.repeats) option.argParser((text, earlier: readonly string[] = []) => [...earlier, text]);
    command.addOption(option);
    if (row.alias) {
      const alias = new Option(row.alias).hideHelp();
      alias.attributeName = () => key;
      command.addOption(alias);
    }
  }
  return command;
}

/** The options of the command line and the configuration file, without commander's defaults. */
export function explicitOptions(command: Command): OptionTexts {
  return Object.fromEntries(
    Object.entries(command.opts()).filter(([name]) => command.getOptionValueSource(name) !== 'default'),
  );
}

/** Adds a subcommand with its options. Usage errors refer to the subcommand's own help. */
export function addSubcommand(program: Command, name: CommandName, description: string): Command {
  const help = `${program.name()} ${name}`;
  return addOptions(program.command(name), name)
    .description(description)
    .configureOutput({ outputError: (text, write) => write(usageError(text, program.name(), help)) });
}

/** Adds a read-only subcommand of xcatha-setup that requires root. `work` returns its exit code. */
export function addReadOnlyCommand(
  program: Command,
  name: 'check' | 'status',
  description: string,
  exitCodes: string,
  work: (flags: Options, operands: readonly string[]) => Promise<number>,
): Command {
  const command = addSubcommand(program, name, description);
  return command
    .addHelpText('after', exitCodes)
    .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : exitNotChecked))
    .action(async () => {
      try {
        if (process.getuid?.() !== 0) throw new Error(`${name} ${needsRoot}`);
        process.exitCode = await work(command.opts(), command.args);
      } catch (error) {
        printToStderr(errorText(error));
        process.exitCode = exitNotChecked;
      }
    });
}
