import { definition as fencing } from '../../agents/fence_xcatha';
import { agentDefinitions } from '../../lib/cluster/configuration/resources';
import { failoverCommand } from '../../lib/commands/cli/failover';
import { setupCommand } from '../../lib/commands/cli/setup';
import { sentence } from './help-text';
import { inline, linkTo, paragraph, table } from './markdown';
import { agentSection, describedParameters } from './reference-agents';
import { commandSection, configSection, fullName } from './reference-commands';

const aboutCommands =
  'Run the commands as root; only `generate` needs no privileges. Each prints its options with `--help`.';

const aboutAgents = [
  'The set-up registers the resource agents as `ocf:xcat:NAME`, with the intervals and timeouts below.',
  'A *reloadable* parameter [normally](guide/pacemaker.md#parameters) changes without a restart.',
  'Any other restarts the resource and those after it.',
  'A duration is a time such as `30s`, `200ms` or `2m`, and a bare number means seconds. A list is separated by commas or blanks.',
].join(' ');

/** Returns docs/reference.md, from the same tables as the manual pages. */
export function referencePage(): string {
  const setup = setupCommand();
  const commands = [setup, ...setup.commands, failoverCommand()];
  const contents = [
    ...commands.map((command) => [fullName(command), command.description().split(/(?<=\.) /)[0]]),
    ['xcatha.conf', 'The configuration file of xcatha-setup'],
    ...[...agentDefinitions, fencing].map(({ name, shortdesc }) => [name, shortdesc]),
  ];
  const blocks = [
    '# Reference',
    '<!-- Generated from the option and parameter tables by `make reference`. Do not edit. -->',
    'The commands, the configuration file and the agents. Each also has a manual page.',
    table(
      ['Name', 'Purpose'],
      contents.map(([name = '', purpose = '']) => [linkTo(name), inline(sentence(purpose))]),
    ),
    '## Commands',
    aboutCommands,
    ...commands.flatMap(commandSection),
    ...configSection(setup),
    '## Agents',
    paragraph(aboutAgents),
    ...agentDefinitions.flatMap(agentSection),
    ...describedParameters(fencing),
  ];
  return `${blocks.join('\n\n')}\n`;
}
