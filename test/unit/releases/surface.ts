import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Command } from 'commander';
import { buildModel } from '../../../lib/cluster/configuration/model';
import { templateScope } from '../../../lib/cluster/configuration/render';
import { emptyLog } from '../../../lib/cluster/state/log';
import { runChecks } from '../../../lib/commands/check/inspect';
import { buildStatusReport } from '../../../lib/commands/check/status/build-report';
import { resultsAsJson } from '../../../lib/commands/cli/check';
import { settableOptions } from '../../../lib/commands/cli/config-file';
import { failoverCommand } from '../../../lib/commands/cli/failover';
import { JsonReporter, planAsJson, removalAsJson, removalPlanAsJson, runAsJson } from '../../../lib/commands/cli/json';
import { setupCommand } from '../../../lib/commands/cli/setup';
import { statusAsJson } from '../../../lib/commands/cli/status';
import { removalPlan, setupPlan } from '../../../lib/commands/setup/plan';
import type { AgentDefinition } from '../../../lib/ocf/agent';
import { clusterOf, goodFacts, recorded } from '../commands/check/samples';
import { sampleContext } from '../commands/setup/samples';
import { parseSituation } from '../crm-mon';
import { sourceTree } from '../support';

/** Every name that the documentation offers to a site's scripts, configuration or templates, one per line, sorted. */
export async function publicSurface(): Promise<string[]> {
  const lines = [
    ...[setupCommand(), failoverCommand()].flatMap((program) => flags(program, program.name())),
    ...settableOptions(setupCommand()).map((option) => `config-key ${option.name()}`),
    ...agentNames(),
    ...exitReasons(),
    ...(await checkNames()),
    ...(await statusKeys()),
    ...setupNames(),
    ...templateVariables(),
  ];
  return [...new Set(lines)].sort();
}

function flags(command: Command, name: string): string[] {
  const own = command.options.flatMap(({ long, short, required, argChoices = [] }) => [
    `flag ${name} ${long}${required ? ' VALUE' : ''}`,
    ...(short ? [`flag ${name} ${short} is ${long}`] : []),
    ...argChoices.map((choice) => `flag ${name} ${long} ${choice}`),
  ]);
  return [...own, ...command.commands.flatMap((subcommand) => flags(subcommand, `${name} ${subcommand.name()}`))];
}

function agentNames(): string[] {
  return readdirSync(join(sourceTree, 'agents')).flatMap((file) => {
    const agent = basename(file, '.ts');
    const { parameters, actions = [] }: Partial<AgentDefinition> = require(`../../../agents/${agent}`).definition;
    return [
      ...actions.map(({ name }) => `action ${agent} ${name}`),
      ...Object.entries(parameters ?? {}).flatMap(([name, { oneOf = [] }]) => [
        `parameter ${agent} ${name}`,
        ...oneOf.map((value) => `parameter ${agent} ${name}=${value}`),
      ]),
    ];
  });
}

/** exit-reasons.test.ts keeps this table equal to the ids in the code. */
function exitReasons(): string[] {
  const table = readFileSync(join(sourceTree, 'docs', 'exit-reasons.md'), 'utf8');
  return [...table.matchAll(/^\| `([^`]+)`/gm)].map(([, id]) => `exit-reason ${id}`);
}

async function checkNames(): Promise<string[]> {
  const facts = await goodFacts();
  const json = resultsAsJson(runChecks(facts), facts);
  const rows: { readonly id: string; readonly group: string }[] = JSON.parse(json);
  const page = readFileSync(join(sourceTree, 'docs', 'checks.md'), 'utf8');
  const documented = rows.filter(({ id }) => page.includes(`| \`${id}\` |`));
  return [...documented.map(({ id, group }) => `check ${id} in ${group}`), ...jsonKeys('check', json)];
}

/** After a fencing every part of the status has content. */
async function statusKeys(): Promise<string[]> {
  const situation = await parseSituation(recorded('crm_mon-fenced.xml'));
  const facts = await goodFacts({ cluster: { known: { ...(await clusterOf()), node: 'mn1', situation } } });
  return jsonKeys(
    'status',
    statusAsJson(
      buildStatusReport({
        ...facts,
        log: emptyLog,
        retrying: { known: undefined },
        actionWaits: { known: [] },
        readiness: [],
        isRetryTimerActive: { known: true },
      }),
    ),
  );
}

function setupNames(): string[] {
  const finding = { state: 'todo', plan: ['a change'] } as const;
  const inventory = { nodes: 1, rows: {}, places: [], changed: '2026-01-01T00:00:00Z' };
  const context = sampleContext('/nonexistent/journal.json', { inventory });
  const prepared = { context, checked: setupPlan.map((step) => ({ step, finding })), warnings: [], notes: [] };
  const reporter = new JsonReporter(['data'], () => {});
  reporter.begin(1, 1, 'a step');
  reporter.end('passed', '');
  const documents = {
    setup: runAsJson(prepared, reporter),
    'setup --dry-run': planAsJson(prepared),
    remove: removalAsJson('mn1', reporter),
    'remove --dry-run': removalPlanAsJson(
      'mn1',
      removalPlan.map(({ id }) => ({ id, title: '', finding })),
    ),
  };
  const steps = (json: string): string[] => JSON.parse(json).steps.map(({ id }: { readonly id: string }) => id);
  return [
    ...steps(documents['setup --dry-run']).map((id) => `step setup ${id}`),
    ...steps(documents['remove --dry-run']).map((id) => `step remove ${id}`),
    ...Object.entries(documents).flatMap(([command, json]) => jsonKeys(command, json)),
  ];
}

function templateVariables(): string[] {
  const everything = {
    storage: { id: 'storage', promoted: true },
    noFencing: true,
    notOn: ['mn3'],
    prefer: 'mn1',
    fences: [{ node: 'mn1', agent: 'fence_ipmilan', params: { ip: '10.0.1.1' } }],
    ping: ['10.0.0.254'],
  };
  const filesystem = { device: '/dev/sdb', type: 'xfs', options: 'noatime' };
  return [everything, { ...everything, filesystem }].flatMap((surroundings) => {
    const scope = templateScope(buildModel({ ip: '10.0.0.100', directory: '/shared' }, surroundings), 'crm');
    return members(scope).map((member) => `template ${member}`);
  });
}

function jsonKeys(command: string, json: string): string[] {
  return members(JSON.parse(json)).map((member) => `json ${command} ${member}`);
}

/** The path and type of each member, at any depth, such as `.steps[].id string`. Of a null only the path is known. */
function members(value: unknown, path = ''): string[] {
  if (Array.isArray(value)) return value.flatMap((item) => members(item, `${path}[]`));
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, member]) => {
    const type = Array.isArray(member) ? ' list' : member === null || member === undefined ? '' : ` ${typeof member}`;
    return [`${path}.${key}${type}`, ...members(member, `${path}.${key}`)];
  });
}
