import { test } from 'tap';
import { findingText } from '../../../../lib/findings/finding';
import { exitReasonFinding } from '../../../../lib/inspection/rules/group-state';

const lastBackup = { created: '2026-01-01T03:00:00.000Z', node: 'mn1', path: '/backups/last' };
const otherDomain = 'named runs, but does not serve new.test, which site.domain names';
const adviceFor = (reason: string, facts = {}) =>
  findingText(exitReasonFinding(reason, 'mn1', { reasonId: 'site-changed', ...facts }));

test('for another site.domain, the advice is the restore, and then the way forward', async (t) => {
  t.match(
    adviceFor(otherDomain, { lastBackup }),
    /--only-tables site; only if you have changed site.domain .*makedns -n/,
  );
});

test('the way forward needs no backup, and is also given while named waits for a forwarder', async (t) => {
  t.match(adviceFor(otherDomain), 'makedns -n');
  t.match(adviceFor('named has no zone for new.test, and is waiting', { reasonId: 'service-waits' }), 'makedns -n');
});

test('it is not given for a deleted site.domain, or for another setting', async (t) => {
  for (const reason of ['named runs, but site.domain is not set', 'site.tftpdir is /srv, but tftp has other options'])
    t.match(adviceFor(reason, { lastBackup }), /--only-tables site$/, reason);
});
