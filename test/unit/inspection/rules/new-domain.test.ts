import { test } from 'tap';
import { findingText } from '../../../../lib/findings/finding';
import { exitReasonFinding } from '../../../../lib/inspection/rules/group-state';

const lastBackup = { created: '2026-01-01T03:00:00.000Z', node: 'mn1', path: '/backups/last' };
const otherDomain = { id: 'site-changed', message: 'why', details: { symptom: 'no-zone' } };
const adviceFor = (problem, facts = {}) =>
  findingText(exitReasonFinding(problem.message, 'mn1', { problems: [problem], ...facts }));

test('for another site.domain, the advice is the restore, and then the way forward', async (t) => {
  t.match(
    adviceFor(otherDomain, { lastBackup }),
    /--only-tables site; only if you have changed site.domain .*makedns -n/,
  );
});

test('the way forward needs no backup, and is also given while named waits for a forwarder', async (t) => {
  t.match(adviceFor(otherDomain), 'makedns -n');
  t.match(adviceFor({ ...otherDomain, id: 'service-waits' }), 'makedns -n');
});

test('it is not given for a deleted site.domain, or for another setting', async (t) => {
  for (const reason of ['named runs, but site.domain is not set', 'site.tftpdir is /srv, but tftp has other options'])
    t.match(adviceFor({ id: 'site-changed', message: reason }, { lastBackup }), /--only-tables site$/, reason);
});
