import type { Command } from 'commander';
import { groupId } from '../cluster/configuration/model';
import { inShell, shellHere } from '../cluster/configuration/shell';
import { type OptionTexts, readOptions, type SetupOptions } from '../setup/options';
import { Refusal, XcatMissing } from '../setup/refusal';
import { hasWork, performPlan, type Reporter } from '../setup/runner';
import { installMissingXcat, installTitle, installWords, type Prepared, prepare, takesEmptyXcat } from '../setup/setup';
import { handOver } from '../setup/shareddirectory';
import { Finding } from '../setup/step';
import { notJoined, outdatedText } from '../setup/steps/register';
import { addCheckCommand } from './check';
import { addOptions, complaint, newProgram, runProgram } from './command';
import { addConfigFile } from './configfile';
import { addGenerateCommand } from './generate';
import { installAsJson, planAsJson, runAsJson, tellAtEnd } from './json';
import { addRemoveCommands } from './remove';
import { changeNode, consent, describePlan, guarded, linesOf, newReporter, warningLog } from './session';
import { addStatusCommand } from './status';
import { print } from './terminal';

const examples = `
Examples:
  On the first node, then the same on the second:
    xcatha-setup -p /shared -i eth0 -v 10.0.0.100 -n xcatmn
  With fencing devices that the cluster does not have yet:
    xcatha-setup -p /shared -i eth0 -v 10.0.0.100 -n xcatmn \\
      --fence mn1=fence_ipmilan:lanplus=1,ip=10.0.1.11,username=root,password=@/root/ipmi.password \\
      --fence mn2=fence_ipmilan:lanplus=1,ip=10.0.1.12,username=root,password=@/root/ipmi.password
  See what it would do, and change nothing:
    xcatha-setup -p /shared -i eth0 -v 10.0.0.100 -n xcatmn --dry-run
  The shared directory is mounted by the cluster's resource fs-shared:
    xcatha-setup -p /shared -i eth0 -v 10.0.0.100 -n xcatmn --after fs-shared
  Take back what a run that was interrupted has done:
    xcatha-setup rollback
  Where the management node runs, and whether all is well (check --help and status --help have exit codes of their own):
    xcatha-setup status
    xcatha-setup check
  Take the whole set-up back, on the management node first, then on the other one:
    xcatha-setup remove --dry-run
    xcatha-setup remove

Exit codes: 0 done, or nothing to do; 1 a step failed, and what was done has been taken back, or it was interrupted and says where it
stands; 2 refused, nothing was changed.`;

/** The program xcatha-setup. Returns its exit code. */
export function runSetup(args: readonly string[]): Promise<number> {
  return runProgram(setupCommand(), args);
}

/** Its command line; the file of options is made from it, too. */
export function setupCommand(): Command {
  const description =
    'Makes this node one of the two that keep an xCAT management node alive, and registers it in the cluster.';
  const program = newProgram('xcatha-setup', '-p DIRECTORY -i NIC -v ADDRESS [options]', description, examples);
  program.configureOutput({
    outputError: (text, write) => {
      // commander knows no commands where there is something to do without one.
      const isNoCommand = text.startsWith('error: too many arguments. ');
      write(complaint(isNoCommand ? `there is no command "${program.args[0]}"` : text, program.name()));
    },
  });
  addOptions(program, 'setup');
  addRemoveCommands(program);
  addGenerateCommand(program);
  addCheckCommand(program);
  addStatusCommand(program);
  const placed = addConfigFile(program);
  return program.action((texts: OptionTexts) => guarded(() => telling(placed, () => setUp(texts))));
}

/** Names the line of the file of options behind a problem. */
async function telling(placed: (problem: string) => string, work: () => Promise<void>): Promise<void> {
  try {
    await work();
  } catch (error) {
    throw error instanceof Refusal ? new Refusal(error.problems.map(placed)) : error;
  }
}

async function setUp(texts: OptionTexts): Promise<void> {
  const options = readOptions(texts);
  await changeNode(async (stop) => {
    // xCAT's tables take many seconds on a busy host.
    if (process.stderr.isTTY) process.stderr.write('looking at this node, its xCAT and the cluster ...\n');
    const prepared = await prepareOrInstall(options, stop);
    if (!prepared) return;
    const { checked, context } = prepared;
    for (const warning of prepared.warnings) process.stderr.write(`xcatha-setup: warning: ${warning}\n`);
    if (options.dryRun) {
      print(options.json ? planAsJson(prepared) : describePlan(linesOf(checked, context)));
    } else if (options.json) {
      const ids = checked.map(({ step }) => step.id);
      const work = (reporter: Reporter) => performPlan(checked, context, reporter, stop);
      await tellAtEnd(ids, work, (reporter, error) => runAsJson(prepared, reporter, error));
    } else if (hasWork(checked)) {
      // The difference to the cluster's configuration is a part of the plan.
      if (!options.yes) await consent(describePlan(linesOf(checked, context)), questionOf(prepared), stop);
      await performForPeople(prepared, stop);
    } else {
      // An earlier run may have been ended before it could note that all was done.
      await context.journal.complete();
      print(`nothing to do: ${context.node} is set up\n${nextSteps(prepared)}`);
    }
  });
}

function questionOf({ context }: Prepared): string {
  const usual = 'Do what is marked [to do]?';
  if (!takesEmptyXcat(context)) return usual;
  return `The xCAT of ${context.node} has no node defined. Take it for the management node all the same? ${usual}`;
}

/** Where xCAT alone is missing and may be installed, that comes first; undefined where it would, and all else hangs on it. */
async function prepareOrInstall(options: SetupOptions, stop: AbortSignal): Promise<Prepared | undefined> {
  const { dryRun, yes, json } = options;
  try {
    return await prepare(options, warningLog);
  } catch (error) {
    if (!(error instanceof XcatMissing) || options.xcatInstall === undefined) throw error;
  }
  const words = installWords(options.xcatInstall);
  const line = { id: 'xcat-install', title: installTitle, finding: Finding.todo(words.join(' ')) };
  const plan = describePlan([line]);
  const rest = 'the rest depends on that xCAT, and is planned when it is there\n';
  if (dryRun) {
    print(json ? installAsJson(line) : `${plan}${rest}`);
    return undefined;
  }
  if (!yes && !json) await consent(`${plan}${rest}`, 'Install it?', stop);
  await installMissingXcat(words, newReporter('xcatha-setup', json ? process.stderr : process.stdout), stop);
  return prepare(options, warningLog);
}

async function performForPeople(prepared: Prepared, stop: AbortSignal): Promise<void> {
  const { checked, context } = prepared;
  const reporter = newReporter();
  reporter.line(`${partOf(context)} of the management node ${context.hostname} (${context.address.ip})`);
  await performPlan(checked, context, reporter, stop);
  process.stdout.write(nextSteps(prepared));
}

function partOf({ node, mode, records }: Prepared['context']): string {
  if (records.some((record) => record.node === node)) return `${node} is a node`;
  return `${node} becomes ${mode === 'create' ? 'the first node' : 'a further node'}`;
}

/** What the administrator does next. */
function nextSteps({ context }: Prepared): string {
  const waiting = notJoined(context);
  if (waiting.length > 0) {
    const first = context.filesystem && handOver(context.filesystem, context.directory);
    const command = 'run xcatha-setup there with the same options';
    // A host with a data set elsewhere waits as well, and neither sees the other.
    const elsewhere = 'if that has been done, it was with another directory: xcatha-setup remove there first';
    const names = waiting.join(', ');
    const told = `xCAT, DNS and DHCP are off until ${names} has been set up too: ${command} (${elsewhere})\n`;
    return first === undefined ? told : `${told}${first}\n`;
  }
  const outdated = outdatedText(context);
  if (outdated !== undefined) return `\n${outdated}\n`;
  const { registered, activeOn, node, isNew } = context;
  const isLate = registered && activeOn !== undefined && isNew;
  if (isLate && activeOn !== node) {
    return `\nnow run xcatha-setup on ${activeOn} once more, with the options of the first time: until then ${node} may have no access to the database, and xCAT does not trust it\n`;
  }
  const shell = shellHere();
  const next = [
    ['crm status', 'where the management node runs; its first start takes a minute'],
    [`crm resource move ${groupId} force`, 'move it to the other node'],
    // pcs does that itself from 0.11 on.
    [`crm resource clear ${groupId}`, 'then: until this it cannot fail over'],
    ['lsxcatd -a', 'on the active node: xCAT answers'],
  ];
  const lines = next.map(([command = '', what]) => `  ${inShell(command, shell).padEnd(36)}${what}\n`);
  return `\nNext:\n${lines.join('')}`;
}
