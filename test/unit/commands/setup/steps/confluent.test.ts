import { test } from 'tap';
import { confluentNotes } from '../../../../../lib/commands/setup/steps/service-data';
import { findingText } from '../../../../../lib/findings/finding';
import * as catalogue from '../../../../../lib/resources/services/catalogue';
import { siteOf } from '../../../../../lib/xcat/client';

const lib = '../../../../../lib';
const siteWith = (value: string) => siteOf([{ key: 'consoleservice', value }]);

test('the plan says what confluent needs, and only at a site that uses it', async (t) => {
  const notes = (value: string, units = []) => confluentNotes(siteWith(value), { units }).join('\n');
  t.match(notes('confluent'), /^run no console server.*\n.*only with --unit .* --share/);
  t.match(notes('confluent', [{ name: 'confluent' }]), /runs as a --unit, and needs --share/);
  t.equal(notes('conserver'), '');
});

test('a set-up on the active node warns of a console server that still runs beside confluent', async (t) => {
  const warnings = (value: string, running: string) =>
    t
      .mockRequire(`${lib}/commands/setup/steps/service-data`, {
        [`${lib}/resources/services/catalogue`]: {
          ...catalogue,
          serviceNames: ['named', 'conserver'],
          unitsOf: (name) => [name],
        },
        [`${lib}/host/programs/unit-processes`]: { unitProcesses: (unit) => (unit === running ? [7] : []) },
      })
      .runningConsoleWarnings(siteWith(value))
      .map(findingText);
  t.match(warnings('confluent', 'conserver'), [/rcons refuses .* systemctl stop conserver$/]);
  t.strictSame([warnings('confluent', 'named'), warnings('conserver', 'conserver')], [[], []]);
});
