import { isInstalled } from '../host/programs/run';
import { shellWord } from '../host/programs/shell-word';

/** The two shells that administrators use to manage a cluster. */
export type ClusterShell = 'crm' | 'pcs';

/** The argument of each action. */
type Arguments = { [Name in keyof typeof commands]: Parameters<(typeof commands)[Name]>[0] };

/** Something that an administrator tells the cluster to do, such as `{ cleanup: 'g-xcat' }`. */
export type Action = { [Name in keyof Arguments]: Pick<Arguments, Name> }[keyof Arguments];

/** What to do about a finding: an action, a manual step or explanation, or a sequence of these. */
export type Remedy = Part | readonly Part[];

/** A command line that is the same with either shell. Releases before 0.5.0 cannot read it in a readiness verdict. */
export interface Command {
  readonly command: string;
}

type Part = Action | Command | string;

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
  createDevice: (device: 'any' | { id: string; agent: string; parameters: string }) =>
    device === 'any'
      ? ['configure primitive … stonith:…', 'stonith create …']
      : [
          `configure primitive ${device.id} stonith:${device.agent} params ${device.parameters} meta target-role=Stopped`,
          `stonith create ${device.id} ${device.agent} ${device.parameters} --disabled`,
        ],
  enableDevice: (id: string) => [`resource start ${id}`, `stonith enable ${id}`],
  /** The devices of each level, by node. */
  setLevels: (topology: readonly { node: string; levels: readonly (readonly string[])[] }[]) => [
    `configure fencing_topology ${topology.map(({ node, levels }) => `${node}: ${levels.join(' ')}`).join(' ')}`,
    topology.flatMap(({ node, levels }) =>
      levels.map((ids, at) => `stonith level add ${at + 1} ${node} ${ids.join(' ')}`),
    ),
  ],
  enableSbd: (_: true) => ['cluster init sbd', 'stonith sbd enable'],
} satisfies Record<string, (given: never) => [crm: string, pcs: string | readonly string[]]>;

/** Builds a remedy from a template, and keeps its actions as data: remedy`fix the cause, then ${{ cleanup: id }}`. */
export function remedy(texts: TemplateStringsArray, ...parts: readonly Remedy[]): Remedy {
  return texts.flatMap((text, at) => [text, parts[at] ?? ''].flat()).filter((part) => part !== '');
}

export function joinRemedies(remedies: readonly Remedy[], separator: string): Remedy {
  return remedies.flatMap((one, at) => (at === 0 ? [one] : [separator, one]).flat());
}

/** A command that may be pasted much later, or elsewhere. Unless the shell command `test` succeeds, it only prints `otherwise`, and fails. */
export function guarded(test: string, command: string, otherwise: string): Command {
  return { command: `if ${test}; then ${command}; else echo ${shellWord(`not done: ${otherwise}`)}; false; fi` };
}

/** A shell command that succeeds only on `node`. The host name does not tell, because the active node has the virtual one. */
export function isNodeTest(node: string): string {
  return `[ "$(crm_node --name)" = ${shellWord(node)} ]`;
}

export function onlyOnNode(node: string, command: string): Command {
  return guarded(isNodeTest(node), command, `this is for ${node}`);
}

export const isActiveTest = 'xcatha-failover --is-active';

export function onlyWhileActive(command: string): Command {
  return guarded(isActiveTest, command, 'this is for the active node');
}

/** For a command that treats `node` as gone. It also refuses if the cluster does not answer. */
export function onlyWithout(node: string, command: string): Command {
  return guarded(`crm_node --partition | grep -qvE ${shellWord(`(^| )${node}( |$)`)}`, command, `${node} may be back`);
}

/** A remedy as one line, for JSON, logs and exit reasons, with its actions as commands of one shell. */
export function remedyText(given: Remedy, shell: ClusterShell = localClusterShell()): string {
  return partsOf(given)
    .map((part) => (typeof part === 'string' ? part : commandsOf(part, shell).join(' and ')))
    .join('');
}

/** A remedy for the terminal. Each command is on an indented line of its own, ready to paste; only a single action stays in its sentence. */
export function remedyLines(given: Remedy, shell: ClusterShell = localClusterShell()): string[] {
  const lines: string[] = [];
  let text = '';
  for (const part of partsOf(given)) {
    if (typeof part === 'string') {
      text += part;
      continue;
    }
    const own = commandsOf(part, shell);
    lines.push(...proseLine(text).map((line) => `${line}:`), ...own.map((command) => `  ${command}`));
    text = '';
  }
  return isSentence(given, shell) ? [remedyText(given, shell)].filter(Boolean) : [...lines, ...proseLine(text)];
}

/** Whether a remedy has no command, or only that of one action. */
export function isSentence(given: Remedy, shell: ClusterShell = localClusterShell()): boolean {
  const steps = partsOf(given).filter((part) => typeof part !== 'string');
  return !steps.some((step) => 'command' in step) && steps.flatMap((step) => commandsOf(step, shell)).length <= 1;
}

/** The text between two commands, without the punctuation that joined it to them. None if it only says that one follows the other. */
function proseLine(text: string): string[] {
  const line = text
    .replace(/^([^(]*?)\)/, '$1')
    .replace(/\(([^)]*)$/, '$1')
    .replace(/^[\s,;:]+|[\s,;:]+$/g, '');
  return /^(and|then|)$/.test(line) ? [] : [line];
}

function partsOf(given: Remedy): Part[] {
  return [given].flat();
}

function commandsOf(part: Action | Command, shell: ClusterShell): string[] {
  if ('command' in part) return [part.command];
  const [[name, argument]] = Object.entries(part) as [[keyof Arguments, never]];
  const [crm, pcs] = commands[name](argument);
  return [shell === 'crm' ? crm : pcs].flat().map((words) => `${shell} ${words}`);
}

/** The shell of this node: crm, unless only pcs is installed. */
export function localClusterShell(has: (program: string) => boolean | undefined = isInstalled): ClusterShell {
  return has('crm') || !has('pcs') ? 'crm' : 'pcs';
}
