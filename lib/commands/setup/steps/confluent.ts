import type { SetupContext } from '../../../changes/runner/step';
import { type Finding, warning } from '../../../findings/finding';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { serviceNames, unitsOf } from '../../../resources/services/catalogue';
import { isConsoleServer } from '../../../resources/services/consoles';
import type { SiteTable } from '../../../xcat/client';

// What the set-up tells a site whose consoles are served by confluent.

export function confluentNotes({ usesConfluent }: SiteTable, { units }: Pick<SetupContext, 'units'>): string[] {
  if (!usesConfluent) return [];
  const needs = units.some(({ name }) => name === 'confluent')
    ? 'confluent runs as a --unit, and needs --share for its configuration and data'
    : 'confluent itself moves only with --unit for its service, and --share for its configuration and data';
  return ['run no console server, because site.consoleservice is confluent', needs];
}

/** For the active node, where an earlier release or an earlier setting has started a console server. The next start does not. */
export function runningConsoleWarnings({ usesConfluent }: SiteTable): Finding[] {
  const units = usesConfluent ? serviceNames.filter(isConsoleServer).flatMap(unitsOf) : [];
  return units
    .filter((unit) => unitProcesses(unit).length > 0)
    .map((unit) =>
      warning(`site.consoleservice is confluent, and rcons refuses to work while ${unit} runs`, [
        'the cluster no longer starts it; stop it',
        { command: `systemctl stop ${unit}` },
      ]),
    );
}
