import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { outputFileSync } from 'fs-extra';
import { definition as fencing } from '../../agents/fence_xcatha';
import { agentDefinitions } from '../../lib/cluster/configuration/resources';
import { failoverCommand } from '../../lib/commands/cli/failover';
import { setupCommand } from '../../lib/commands/cli/setup';
import { release } from '../../lib/release';
import { agentPage, fenceAgentPage } from './agent-page';
import { commandPage } from './command-page';
import { completion } from './completion';
import { configExample, configPage } from './config-example';
import { document } from './roff';
import { wizard } from './wizard';

/**
 * Generates the manual pages, bash completion, example configuration file and crm shell wizard from the program's own option and parameter
 * tables.
 * Usage: node build/js/packaging/documents/main.js TOP TARGET, where TOP is the root of the source tree. SOURCE_DATE_EPOCH dates the pages.
 */
function main([top = '.', target = 'build/share']: readonly string[]): void {
  const setup = setupCommand();
  const commands = [setup, failoverCommand()];
  const reasons = readFileSync(join(top, 'docs', 'exit-reasons.md'), 'utf8');
  const put = (path: string, text: string) => outputFileSync(join(target, path), text);
  const pages = [
    ...commands.map(commandPage),
    fenceAgentPage(fencing),
    configPage(setup),
    ...agentDefinitions.map((definition) => agentPage(definition, reasons)),
  ];
  for (const page of pages) {
    const imprint = { date: date(), release, others: pages.filter((other) => other !== page) };
    put(`man/man${page.section}/${page.name}.${page.section}`, document(page, imprint));
  }
  for (const command of commands) put(`bash-completion/completions/${command.name()}`, completion(command));
  put('doc/xcatha/xcatha.conf.example', configExample(setup));
  put('crmsh/scripts/xcat-mn/main.yml', wizard(join(top, 'crm-templates')));
}

/** Returns the date from SOURCE_DATE_EPOCH, for reproducible builds, or else today's. */
function date(): string {
  const epoch = Number(process.env.SOURCE_DATE_EPOCH ?? Number.NaN);
  return new Date(Number.isFinite(epoch) ? epoch * 1000 : Date.now()).toISOString().slice(0, 10);
}

main(process.argv.slice(2));
