import { buildModel, groupId } from '../../lib/cluster/configuration/model';
import { render } from '../../lib/cluster/configuration/render';
import { type GroupOptions, givenParameters, resourceDefinitions } from '../../lib/cluster/configuration/resources';
import { optionKey } from '../../lib/commands/setup/read-options';
import type { Parameter } from '../../lib/ocf/parameters';
import { optionTable } from '../../lib/options';

/** Options of the set-up that the wizard asks for. */
const asked = ['ip', 'directory', 'nic', 'hostname', 'netmask', 'database', 'attach'] as const;

const storage = 'after';

/**
 * Builds the crm shell wizard (`crm script run xcat-mn`), which Hawk shows too. It registers the same group as `xcatha-setup generate`,
 * with placeholders for the values that it asks for.
 */
export function wizard(templates: string): string {
  const places = Object.fromEntries(asked.map((option) => [option, placeholder(optionKey(option))]));
  const options = places as unknown as GroupOptions;
  const model = buildModel(options, { storage: { id: placeholder(storage), promoted: false } });
  const lines = [
    '# Generated from the options of xcatha-setup and the parameters of the agents: do not edit.',
    'version: 2.2',
    'category: Server',
    'shortdesc: xCAT management node',
    `longdesc: ${quoted(longdesc)}`,
    'parameters:',
    ...asked.flatMap((option) => parameterLines(option, parameterOf(option, options))),
    ...parameterLines(storage, undefined),
    'actions:',
    '  - cib: |',
    ...withOptionalSections(render(model, 'crm', templates))
      .trim()
      .split('\n')
      // In a wizard, indentation continues a line, so the backslashes are dropped.
      .map((line) => (line === '' ? '' : `      ${line.replace(/ \\$/, '')}`)),
  ];
  return `${lines.join('\n')}\n`;
}

const longdesc = `Registers the group ${groupId}, which keeps an xCAT management node alive on two nodes. xcatha-setup normally prepares the nodes
and registers the group; use this wizard if the nodes are already prepared and you want to register it yourself.`;

function placeholder(name: string): string {
  return `{{${name}}}`;
}

/** Returns the definition of the first agent parameter that an option sets. */
function parameterOf(option: keyof GroupOptions, options: GroupOptions): Parameter | undefined {
  for (const definition of resourceDefinitions) {
    const given = givenParameters(definition, options).find(({ value }) => value === options[option]);
    if (given) return definition.parameters[given.name];
  }
  return undefined;
}

function parameterLines(option: (typeof asked)[number] | typeof storage, row: Parameter | undefined): string[] {
  return [
    `  - name: ${optionKey(option)}`,
    `    shortdesc: ${quoted(optionTable[option].setup)}`,
    ...(row ? [`    longdesc: ${quoted(row.longdesc)}`] : []),
    `    required: ${row?.required ?? false}`,
    `    type: ${parameterType(option, row)}`,
    ...(row?.oneOf ? ['    values:', ...row.oneOf.map((value) => `      - ${value}`)] : []),
    // As xcatha-setup registers it.
    ...(option === 'attach' ? ['    value: bind'] : []),
  ];
}

/** The type by which crmsh validates a value. */
function parameterType(option: string, row: Parameter | undefined): string {
  if (option === 'ip') return 'ip_address';
  return row?.oneOf ? 'enum' : 'string';
}

/** Wraps the optional parts in conditional sections: each optional parameter, and the storage lines. */
function withOptionalSections(text: string): string {
  const unquoted = text.replace(/"(\{\{[\w-]+\}\})"/g, '$1');
  const parameters = unquoted.replace(/ (\w+)=\{\{([\w-]+)\}\}/g, (setting, _parameter, name: string) =>
    isNeeded(name) ? setting : `{{#${name}}}${setting}{{/${name}}}`,
  );
  const about = new RegExp(`((?:^.*\\{\\{${storage}\\}\\}.*\\n)+)`, 'm');
  return parameters.replace(about, `{{#${storage}}}\n$1{{/${storage}}}\n`);
}

function isNeeded(name: string): boolean {
  return name === 'vip' || name === 'shared-directory';
}

/** A text in one line, quoted so that YAML reads it as it is. */
function quoted(text: string): string {
  return JSON.stringify(text.replace(/\s+/g, ' ').trim());
}
