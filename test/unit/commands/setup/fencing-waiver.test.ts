import { test } from 'tap';
import { fencingWaiverStep } from '../../../../lib/commands/setup/steps/fencing-waiver';
import { machine } from '../../agents/machine';

const cibWith = (sets: string) => `<cib><configuration><crm_config>${sets}</crm_config></configuration></cib>`;
const record = '<cluster_property_set id="xcatha-no-fencing"/>';
const off = { fencing: false, given: [] };
const given = { fencing: false, given: ['fencing'] };

const cases: [string, object, string, string][] = [
  ['an explicit --no-fencing is recorded', { options: given }, '', '--modify'],
  ['it is recorded only once', { options: given }, record, ''],
  ['one that was inferred from the property is not recorded', { options: off }, '', ''],
  ['one that was inferred leaves the record', { options: off }, record, ''],
  ['that of an interrupted run is recorded', { options: off, journal: { options: given } }, '', '--modify'],
  [
    'that of a restore on new hosts is recorded',
    { options: { ...off, restore: {} }, registered: false },
    '',
    '--modify',
  ],
  ['a restore on a pair records nothing', { options: { ...off, restore: {} } }, '', ''],
  ['a set-up with fencing withdraws the record', { options: { fencing: true } }, record, '--delete'],
  ['a set-up with fencing changes nothing else', { options: { fencing: true } }, '', ''],
];

for (const [title, differences, sets, expected] of cases)
  test(title, async (t) => {
    const host = machine(t, { programs: { cibadmin: () => cibWith(sets) } });
    const context = { registered: true, journal: { options: {} }, ...differences };
    if (fencingWaiverStep.applies(context) && (await fencingWaiverStep.check(context)).state === 'todo')
      await fencingWaiverStep.run({ context });
    t.equal(
      host
        .changes()
        .flatMap((change) => /--(modify|delete)/.exec(change)?.[0] ?? [])
        .join(),
      expected,
    );
  });
