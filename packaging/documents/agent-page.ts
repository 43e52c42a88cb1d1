import type { AdvertisedAction, AgentDefinition } from '../../lib/ocf/agent';
import type { FenceAgentDefinition } from '../../lib/ocf/fence-agent';
import type { Parameter } from '../../lib/ocf/parameters';
import { bold, entry, italic, type Page, plain, prose } from './roff';

/** The manual page of an agent, from the tables that its meta-data is made of, and docs/exit-reasons.md. */
export function agentPage(definition: AgentDefinition, reasons: string): Page {
  // As resource-agents name theirs: ocf_PROVIDER_AGENT.
  const name = `ocf_xcat_${definition.name}`;
  const verbs = [...new Set(definition.actions.map((action) => action.name))];
  const lines = [
    '.SH NAME',
    `${name.replace(/-/g, '\\-')} \\- ${plain(definition.shortdesc)}`,
    '.SH SYNOPSIS',
    `${bold(definition.name)} [${verbs.map(bold).join(' | ')}]`,
    '.SH DESCRIPTION',
    singleLine(definition.longdesc),
    '.SH PARAMETERS',
    ...Object.entries(definition.parameters).flatMap(([key, parameter]) => parameterEntry(key, parameter)),
    '.SH ACTIONS',
    ...definition.actions.flatMap(actionEntry),
    '.SH EXIT REASONS',
    'The exit reason of a failed action contains one of these ids. The numbers are OCF return codes.',
    ...[definition.name, 'All agents'].flatMap((heading) => exitReasons(reasons, heading)),
  ];
  return { name, section: 7, lines };
}

/** The manual page of the fence agent, from the table that its meta-data is made of. */
export function fenceAgentPage({ name, shortdesc, longdesc, parameters }: FenceAgentDefinition): Page {
  const lines = [
    '.SH NAME',
    `${name} \\- ${plain(shortdesc)}`,
    '.SH SYNOPSIS',
    `${bold(name)} ${bold('-o')} ${italic('action')} ${bold('-n')} ${italic('node')} ${bold('--ip')} ${italic('address')}`,
    '.SH DESCRIPTION',
    singleLine(longdesc),
    '.SH PARAMETERS',
    ...Object.entries(parameters).flatMap(([key, parameter]) => parameterEntry(key, parameter)),
  ];
  return { name, section: 8, lines };
}

function parameterEntry(name: string, parameter: Parameter): string[] {
  const facts = [
    parameter.required ? 'required' : undefined,
    parameter.type,
    parameter.default === undefined ? undefined : `default ${parameter.default}`,
    parameter.oneOf ? `one of ${parameter.oneOf.join(', ')}` : undefined,
    parameter.reloadable ? 'reloadable' : undefined,
  ];
  const text = singleLine(parameter.longdesc);
  return entry(`${bold(name)} (${plain(facts.filter((fact) => fact !== undefined).join('; '))})`, text);
}

function actionEntry({ name, timeout, interval, depth }: AdvertisedAction): string[] {
  const often = interval === undefined ? '' : `Every ${interval} s${depth ? `, depth ${depth}` : ''}. `;
  return entry(bold(name), `${often}Timeout: ${italic(`${timeout}s`)}.`);
}

/** Joins a paragraph into one line, since the line breaks in the source are arbitrary. */
function singleLine(text: string): string {
  return plain(text.replace(/\s+/g, ' ').trim());
}

/** Returns the rows below one heading of docs/exit-reasons.md. Throws if there are none, which means that the document is out of date. */
function exitReasons(markdown: string, heading: string): string[] {
  const section = markdown.split(/^## /m).find((part) => part.startsWith(`${heading}\n`)) ?? '';
  const rows = section.split('\n').filter((line) => line.startsWith('| `'));
  if (rows.length === 0) throw new Error(`docs/exit-reasons.md has no rows under "${heading}"`);
  return rows.flatMap((row) => {
    const [, id = '', codes = '', meaning = '', advice = ''] = row.split('|').map((cell) => cell.trim());
    return entry(`${bold(id.replaceAll('`', ''))} (${codes})`, `${prose(meaning)}\n${prose(advice)}`);
  });
}
