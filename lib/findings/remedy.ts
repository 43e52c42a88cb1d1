import { isInstalled } from '../host/programs/run';
import { shellWord } from '../host/programs/shell-word';
import { isChangedByMasking } from '../ocf/secrets';

/** The two shells that administrators use to manage a cluster. */
export type ClusterShell = 'crm' | 'pcs';

/** The argument of each action. */
type Arguments = { [Name in keyof typeof commands]: Parameters<(typeof commands)[Name]>[0] };

/** Something that an administrator tells the cluster to do, such as `{ cleanup: 'g-xcat' }`. */
export type RemedyAction = { [Name in keyof Arguments]: Pick<Arguments, Name> }[keyof Arguments];

/** What to do about a finding: a step, or a sequence of steps. */
export type Remedy = RemedyStep | readonly Remedy[];

/** A sentence contains no command. It may introduce the next step. */
export type RemedyStep = RemedyAction | Command | string;

/** A command line that is the same with either shell. */
export interface Command {
  /** One line of any length. It is broken into lines when it is printed. */
  readonly command: string;
  /** The host on which to run it, if that matters. */
  readonly host?: string;
  /** Whether it is a line to put into a file, such as a crontab, where it cannot be continued on the next line. */
  readonly isFileLine?: boolean;
}

/** The words of each action for crm and for pcs. A string is the id of a resource, node or constraint, or several separated by blanks. */
const commands = {
  status: (_: true) => ['status', 'status'],
  cleanup: (id: string) => [`resource cleanup ${id}`, `resource cleanup ${id}`],
  clear: (id: string) => [`resource clear ${id}`, `resource clear ${id}`],
  move: (id: string) => [`resource move ${id} force`, `resource move ${id}`],
  start: (id: string) => [`resource start ${id}`, `resource enable ${id}`],
  stop: (id: string) => [`resource stop ${id}`, `resource disable ${id}`],
  restart: (id: string) => [`resource restart ${id}`, `resource restart ${id}`],
  manage: (id: string) => [`resource manage ${id}`, `resource manage ${id}`],
  endMaintenance: (id: string) => [`resource maintenance ${id} off`, `resource meta ${id} maintenance=false`],
  /** In an editor, so that a secret is on no command line. pcs can only open all resources. */
  edit: (id: string) => [`configure edit ${id}`, 'cluster edit scope=resources'],
  /** Without a value the parameter is deleted. */
  setParameter: ({ resource, name, value }: { resource: string; name: string; value?: string }) => [
    `resource param ${resource} ${value === undefined ? `delete ${name}` : `set ${name} ${value}`}`,
    `resource update ${resource} ${name}=${value ?? ''}`,
  ],
  setProperty: ({ name, value }: { name: string; value: string }) => [
    `configure property ${name}=${value}`,
    `property set ${name}=${value}`,
  ],
  ban: ({ resource, node }: { resource: string; node: string }) => [
    `configure location l-${resource} ${resource} -inf: ${node}`,
    `constraint location ${resource} avoids ${node}`,
  ],
  deleteConstraint: (id: string) => [`configure delete ${id}`, `constraint delete ${id}`],
  removeFromGroup: ({ group, resource }: { group: string; resource: string }) => [
    `configure modgroup ${group} remove ${resource}`,
    `resource group remove ${group} ${resource}`,
  ],
  unstandby: (node: string) => [`node online ${node}`, `node unstandby ${node}`],
  endNodeMaintenance: (node: string) => [`node ready ${node}`, `node unmaintenance ${node}`],
  /** `any`: the administrator chooses the agent. A specific device is created disabled. */
  createDevice: (device: 'any' | { id: string; agent: string; parameters: string; monitor: string; meta: string }) =>
    device === 'any'
      ? ['configure primitive … stonith:…', 'stonith create …']
      : [
          `configure primitive ${device.id} stonith:${device.agent} params ${device.parameters} op monitor ${device.monitor} meta ${device.meta} target-role=Stopped`,
          `stonith create ${device.id} ${device.agent} ${device.parameters} op monitor ${device.monitor} meta ${device.meta} --disabled`,
        ],
  enableDevice: (id: string) => [`resource start ${id}`, `stonith enable ${id}`],
  /** The devices of each level, by node. */
  setLevels: (topology: readonly { node: string; levels: readonly (readonly string[])[] }[]) => [
    `configure fencing_topology ${topology.map(({ node, levels }) => `${node}: ${levels.join(' ')}`).join(' ')}`,
    topology.flatMap(({ node, levels }) =>
      levels.map((ids, at) => `stonith level add ${at + 1} ${node} ${ids.join(' ')}`),
    ),
  ],
} satisfies Record<string, (given: never) => [crm: string, pcs: string | readonly string[]]>;

/**
 * Builds the steps from a template, which each command divides: remedy`fix the cause, then ${{ cleanup: id }}; or wait`. The comma or
 * semicolon that follows a command is dropped.
 */
export function remedy(texts: TemplateStringsArray, ...parts: readonly Remedy[]): Remedy {
  const steps: RemedyStep[] = [];
  for (const [first = '', ...rest] of texts.flatMap((text, at) => [text, parts[at] ?? '']).map(flatSteps)) {
    const goesOn = typeof first === 'string' && typeof steps.at(-1) === 'string';
    steps.push(goesOn ? `${steps.pop()}${first}` : first, ...rest);
  }
  return steps.map((step) => (typeof step === 'string' ? step.replace(/^[,;]/, '').trim() : step)).filter(Boolean);
}

function flatSteps(given: Remedy): RemedyStep[] {
  return Array.isArray(given) ? given.flatMap(flatSteps) : [given as RemedyStep].filter(Boolean);
}

/** The steps in order. The sentence before a command names its host. */
export function remedySteps(given: Remedy): RemedyStep[] {
  return flatSteps(given).flatMap((step, at, all): RemedyStep[] => {
    const [previous, host, nextHost] = [all[at - 1], hostOf(step), hostOf(all[at + 1])];
    if (typeof step === 'string') return [nextHost ? `${step.replace(/[,:]$/, '')}, on ${nextHost}:` : step];
    return host && typeof previous !== 'string' && hostOf(previous) !== host ? [`on ${host}:`, step] : [step];
  });
}

export function hasCommand(given: Remedy, { command }: Command): boolean {
  return flatSteps(given).some((step) => typeof step === 'object' && 'command' in step && step.command === command);
}

function hostOf(step: RemedyStep | undefined): string | undefined {
  return typeof step === 'object' && 'command' in step ? step.host : undefined;
}

/**
 * A command that may be pasted much later, or elsewhere. Unless the shell command `test` succeeds, it only prints `otherwise`, and fails.
 * Conditions that are joined with `&&` are printed on a line each.
 */
export function onlyIf(test: string, command: string, otherwise: string): Command {
  return { command: `if ${test}; then ${command}; else ${refusalCommand(otherwise)}; fi` };
}

/** What a guarded command runs instead of its work. */
export function refusalCommand(reason: string): string {
  return `echo ${shellWord(`not done: ${reason}`)}; false`;
}

export const reasonsPage = '/usr/share/doc/xcatha/docs/exit-reasons.md';
export const rollbackCmd: Command = { command: 'xcatha-setup rollback' };
export const syncCommand: Command = { command: 'xcatha-setup sync' };
export const crmMonCommand: Command = { command: 'crm_mon -1rf' };

export const isActiveCondition = 'xcatha-failover --is-active';

/** For a command that is right only while a node has the role in which it was checked. A `plain` node is one that is not set up. */
export function onlyInRole(role: 'active' | 'passive' | 'plain', command: string): Remedy {
  const node = role === 'plain' ? 'the node that is not set up' : `the ${role} node`;
  const hasRole = `${isActiveCondition} 2>/dev/null; [ $? = ${{ active: 0, passive: 1, plain: 2 }[role]} ]`;
  return [`on ${node}, run:`, onlyIf(hasRole, command, `this is for ${node}`)];
}

/** How the names of the directories begin in which printed commands keep what they replace or remove. */
export const backupPrefix = '/root/xcat-before';

/** Creates such a directory, and prints its name. Only root can read it, and each run gets a new one. */
export const makeBackupDirectory = `mktemp -d ${backupPrefix}.$(date +%F).XXXX`;

/** For a command that overwrites `paths`, which are shell words. It first copies them to a new directory in /root. */
export function commandAfterBackup(paths: string, command: string, test = isActiveCondition): Command {
  const save = `cp -aH ${paths} "$(${makeBackupDirectory})"`;
  return onlyIf(test, `${save} && ${command}`, 'this is for the active node');
}

/** For a command that treats `node` as gone. It also refuses if the cluster does not answer. */
export function onlyIfNodeGone(node: string, command: string): Command {
  return onlyIf(`crm_node --partition | grep -qvE ${shellWord(`(^| )${node}( |$)`)}`, command, `${node} may be back`);
}

/** A remedy as one line, for JSON, logs and exit reasons, with its actions as commands of one shell. */
export function remedyText(given: Remedy, shell?: ClusterShell): string {
  const texts = remedySteps(given).map((step, at, all) => {
    const previous = all[at - 1];
    if (typeof step === 'string') return at === 0 ? step : `; ${step}`;
    const shown = commandLines(step, shell).map((command) => withheldNote(command) ?? command);
    return `${jointBefore(step, previous)}${shown.join(' and ')}`;
  });
  return texts.join('');
}

function jointBefore(step: RemedyAction | Command, previous: RemedyStep | undefined): string {
  if (previous === undefined) return '';
  if (typeof previous === 'string') return ' ';
  return 'command' in step ? '; ' : ' and ';
}

/** What is said in place of a command that masking would change. Undefined for any other command. */
export function withheldNote(command: string): string | undefined {
  return isChangedByMasking(command)
    ? '(the command is not shown, because a part of it looks like a secret)'
    : undefined;
}

export function commandLines(step: RemedyAction | Command, given?: ClusterShell): string[] {
  if ('command' in step) return [step.command];
  const shell = given ?? localClusterShell();
  const [[name, argument]] = Object.entries(step) as [[keyof Arguments, never]];
  const [crm, pcs] = commands[name](argument);
  if (shell === 'crm') return [`crm ${crm}`];
  // Unlike crm, pcs has no default editor.
  const program = name === 'edit' ? `EDITOR=\${EDITOR:-vi} pcs` : 'pcs';
  return [pcs].flat().map((words) => `${program} ${words}`);
}

/** The shell of this node: crm, unless only pcs is installed. */
export function localClusterShell(has: (program: string) => boolean | undefined = isInstalled): ClusterShell {
  return has('crm') || !has('pcs') ? 'crm' : 'pcs';
}
