import type { AgentDefinition } from './agent';
import type { AgentProcess } from './dispatch';
import { errorText } from './failure';
import { type Log, openLog } from './log';
import { type Parameter, type ParameterTable, type ParameterValues, parseParameters } from './parameters';
import { escapeXmlAttr, escapeXmlText } from './xml';

/** The description of a fence agent, from which its meta-data and manual page are generated. */
export type FenceAgentDefinition<T extends ParameterTable = ParameterTable> = Omit<AgentDefinition<T>, 'actions'>;

/** A fence agent that fences no node itself: it decides whether the next device of its fencing level may. */
export interface FenceAgent<T extends ParameterTable = ParameterTable> {
  readonly definition: FenceAgentDefinition<T>;
  /**
   * Returns why Pacemaker could take this agent's success for a completed fencing, or undefined if it cannot. If this throws, fencing is
   * refused.
   */
  readonly hazard: (target: string, action: 'off' | 'reboot') => Promise<string | undefined>;
  /**
   * Returns why this node must not fence the target now, or undefined if it may. If this throws, fencing proceeds, since a real device
   * follows.
   */
  readonly objection: (target: string, values: ParameterValues<T>, log: Log) => Promise<string | undefined>;
  /** Called for "on", which Pacemaker sends after a reboot's "off" is confirmed, and for `stonith_admin --unfence`. */
  readonly powerOn: (target: string) => Promise<void>;
}

/** The parts of the process that the fence agent uses. Tests supply their own. */
export type FenceAgentProcess = Pick<AgentProcess, 'env' | 'stdout' | 'stderr'> & { readonly stdin: () => string };

/** The long names of the short options that every fence agent has. */
const letters: Readonly<Record<string, string>> = { o: 'action', n: 'plug' };

/** Neither `list` nor `status` is offered: pcmk_host_list says which nodes the device is for. */
const actions = ['on', 'off', 'reboot', 'monitor', 'metadata'] as const;

/** Runs one action according to the fence agent API. Returns 0 on success and 1 on failure. Never throws. */
export async function runFenceAgent<T extends ParameterTable>(
  agent: FenceAgent<T>,
  args: readonly string[],
  around: FenceAgentProcess,
): Promise<number> {
  const { name, parameters } = agent.definition;
  const options = args.length > 0 ? fromArguments(args) : fromLines(around.stdin());
  const { action = 'reboot' } = options;
  const log = openLog(`${name}[${process.pid}]`, around.env);
  const fail = (reason: string) => {
    around.stderr(`${name}: ${reason}\n`);
    log.error(reason);
    return 1;
  };
  try {
    switch (action) {
      case 'metadata':
        around.stdout(fenceMetadata(agent.definition));
        return 0;
      case 'on': {
        const target = targetOf(options);
        if (target !== undefined) await agent.powerOn(target);
        return 0;
      }
      case 'monitor':
      case 'status':
        parseParameters(parameters, options);
        return 0;
      case 'off':
      case 'reboot': {
        const objection = await objectionTo(agent, action, options, log);
        return objection === undefined ? 0 : fail(objection);
      }
      default:
        return fail(`there is no action "${action}": ${actions.join(', ')}`);
    }
  } catch (error) {
    return fail(errorText(error));
  } finally {
    await log.flush();
  }
}

async function objectionTo<T extends ParameterTable>(
  { definition, hazard, objection }: FenceAgent<T>,
  action: 'off' | 'reboot',
  options: Readonly<Record<string, string>>,
  log: Log,
): Promise<string | undefined> {
  const target = targetOf(options);
  if (target === undefined) return 'no node to fence is named: give it with --plug';
  const danger = await hazard(target, action).catch(
    (error: unknown) => `the fencing levels cannot be checked: ${errorText(error)}`,
  );
  if (danger !== undefined) return `${target} is not fenced from here: ${danger}`;
  try {
    return await objection(target, parseParameters(definition.parameters, options), log);
  } catch (error) {
    log.warning(`${target} may be fenced, although the check failed: ${errorText(error)}`);
    return undefined;
  }
}

/** Pacemaker passes the node name in addition to the plug or port, which may be a device's own name for the node. */
function targetOf(options: Readonly<Record<string, string>>): string | undefined {
  return options.nodename ?? options.plug ?? options.port;
}

/** Parses the options that Pacemaker passes on stdin, one `name=value` per line. An empty value counts as unset. */
function fromLines(text: string): Record<string, string> {
  const pairs = text.split('\n').map((line) => /^\s*([^=#\s]+)\s*=\s*(.*?)\s*$/.exec(line) ?? []);
  return Object.fromEntries(pairs.flatMap(([, name, value]) => (name && value ? [[name, value]] : [])));
}

/** Parses command-line options such as `-o off`, `--tie-delay 5s` and `--tie-delay=5s`. */
function fromArguments(args: readonly string[]): Record<string, string> {
  const words = args.flatMap((word) => /^(--[^=]+)=(.*)$/s.exec(word)?.slice(1) ?? [word]);
  const names = words.filter((_word, at) => at % 2 === 0).map((word) => word.replace(/^--?/, '').replaceAll('-', '_'));
  return fromLines(names.map((name, at) => `${letters[name] ?? name}=${words[2 * at + 1] ?? ''}`).join('\n'));
}

/** The meta-data document of a fence agent. */
export function fenceMetadata({ name, shortdesc, longdesc, parameters }: FenceAgentDefinition): string {
  const common: ParameterTable = {
    action: { type: 'string', default: 'reboot', shortdesc: 'what to do', longdesc: '' },
    plug: { type: 'string', shortdesc: 'the node that is to be fenced', longdesc: '' },
  };
  const rows = Object.entries({ ...common, ...parameters }).map(parameterElement);
  return `<?xml version="1.0" ?>
<resource-agent name="${name}" shortdesc="${escapeXmlAttr(shortdesc)}">
  <longdesc>${escapeXmlText(longdesc)}</longdesc>
  <parameters>
${rows.join('\n')}
  </parameters>
  <actions>
${actions.map((action) => `    <action name="${action}"${action === 'on' ? ' automatic="0"' : ''}/>`).join('\n')}
  </actions>
</resource-agent>
`;
}

function parameterElement([name, { required, default: value, shortdesc }]: [string, Parameter]): string {
  const letter = Object.keys(letters).find((key) => letters[key] === name);
  const flag = `${letter ? `-${letter}, ` : ''}--${name.replaceAll('_', '-')}=[${name}]`;
  return `    <parameter name="${name}" unique="0" required="${required ? 1 : 0}">
      <getopt mixed="${flag}"/>
      <content type="string"${value === undefined ? '' : ` default="${escapeXmlAttr(value)}"`}/>
      <shortdesc lang="en">${escapeXmlText(shortdesc)}</shortdesc>
    </parameter>`;
}
