import { join } from 'node:path';
import { type Test, test } from 'tap';
import type * as Plan from '../../../../../lib/commands/setup/retire/plan';
import { journalWithoutRetired } from '../../../../../lib/commands/setup/retire/steps';
import { Journal } from '../../../../../lib/journal/journal';
import { recordingLog } from '../../../support';
import { clusterOf } from '../../check/samples';
import { options } from '../samples';

const lib = '../../../../../lib';

const given = {
  ...options,
  shares: ['/srv/a/', '/srv/b'],
  units: ['slurmctld.service:critical', 'munge'],
  extraVips: ['10.1.0.100/24,eth1', '10.2.0.100,eth2'],
};

/** A retirement on the active node, whose set-up has taken over both units, and which has retired /srv/old since. */
async function retirement(t: Test, request: object) {
  const run = { options: given, mode: 'create', node: 'mn2', set: 'set-1' } as const;
  const journal = Journal.begin(run, undefined, join(t.testdir(), 'journal'));
  await journal.completeWith(given, [
    { step: 'units', state: 'done', memo: { enabled: ['munge', 'slurmctld'], running: ['slurmctld'] } },
    { step: 'retire-records', state: 'done', memo: { shares: ['/srv/old'], units: [], extraVips: [] } },
  ]);
  const unit = '<primitive id="xcat-unit-munge" class="systemd" type="munge"/>';
  const cluster = await clusterOf({ cib: (text) => text.replace('</resources>', `${unit}$&`) });
  return { request, options: given, journal, cluster, isActive: true, addresses: [{ ip: '10.1.0.100' }] };
}

test('a path, unit or address to retire is refused only if the pair has never had it', async (t) => {
  const context = await retirement(t, {
    shares: ['/srv/old', '/srv/typo'],
    units: ['munge', 'slurmctld', 'typo'],
    extraVips: ['10.1.0.100', '10.9.0.100'],
  });
  const { prepareRetirement } = t.mockRequire<typeof Plan>(`${lib}/commands/setup/retire/plan`, {
    [`${lib}/commands/setup/retire/context`]: { retirementPreflight: async () => context },
  });
  const refusal = await prepareRetirement({}, recordingLog()).catch((error) => error);
  t.strictSame(refusal.problems, [
    'the pair has no --share "/srv/typo"; it has none',
    'the pair has no --unit "typo"; it has munge',
    'the pair has no --extra-vip "10.9.0.100"; it has none',
  ]);
});

test('retired values are removed from the journal in any notation, and the others are kept', async (t) => {
  const context = await retirement(t, { shares: ['/srv/a'], units: ['slurmctld'], extraVips: ['10.1.0.100'] });
  const after = journalWithoutRetired(context as never);
  t.strictSame(after.options, { ...options, shares: ['/srv/b'], units: ['munge'], extraVips: ['10.2.0.100,eth2'] });
  t.strictSame(after.past[0].memo, { enabled: ['munge'], running: [] });
  t.strictSame(journalWithoutRetired({ ...context, options } as never).options, options, 'no option is added');
});
