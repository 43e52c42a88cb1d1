import type { AdvertisedAction, AgentDefinition } from '../../lib/ocf/agent';
import type { FenceAgentDefinition } from '../../lib/ocf/fence-agent';
import type { Parameter } from '../../lib/ocf/parameters';
import { code, inline, list, paragraph, table } from './markdown';

// The agents in docs/reference.md. Each function returns blocks of Markdown.

export function agentSection(definition: AgentDefinition): string[] {
  return [
    ...describedParameters(definition),
    table(['Action', 'Interval', 'Timeout'], definition.actions.map(actionRow)),
    `Its failures are listed in [exit reasons](exit-reasons.md#${definition.name}).`,
  ];
}

/** An agent's heading, description and parameters. That is all that a fence agent has. */
export function describedParameters({ name, longdesc, parameters }: AgentDefinition | FenceAgentDefinition): string[] {
  return [
    `### ${name}`,
    ...longdesc.split('\n\n').map((text) => paragraph(inline(text))),
    'Parameters:',
    list(Object.entries(parameters).map(parameterItem)),
  ];
}

function parameterItem([name, parameter]: [string, Parameter]): string {
  const facts = [
    parameter.oneOf ? `one of ${parameter.oneOf.map(code).join(', ')}` : parameter.type,
    ...(parameter.required ? ['required'] : []),
    ...(parameter.default === undefined ? [] : [`default ${code(parameter.default)}`]),
    ...(parameter.reloadable ? ['reloadable'] : []),
  ];
  return `**${code(name)}** (${facts.join('; ')}). ${inline(parameter.longdesc)}`;
}

function actionRow({ name, timeout, interval, depth }: AdvertisedAction): string[] {
  const action = depth ? `${code(name)}, deep (${code(`OCF_CHECK_LEVEL=${depth}`)})` : code(name);
  return [action, interval === undefined ? '' : `${interval} s`, `${timeout} s`];
}
