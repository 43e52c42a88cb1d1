import { test } from 'tap';
import { drbdFacts } from '../drbd-samples';
import { statusText } from './support';

const backup = { created: '2026-11-25T02:00:00Z', node: 'mn2', path: '/var/backups/xcat/one' };

function afterFailedStart(id: string, isLost = true) {
  const failure = `<failure op_key="${id}_start_0" node="mn1" exitstatus="error" exitcode="1" task="start"/>`;
  return drbdFacts({
    on: 'mn1',
    isLost,
    mon: (text) => text.replace('</resources>', `$&<failures>${failure}</failures>`),
  });
}

test('for storage that cannot be mounted, status names the last backup and its host', async (t) => {
  const facts = await afterFailedStart('fs');
  t.match(statusText(facts, backup), 'cannot be mounted; the last backup is /var/backups/xcat/one on mn2');
  t.match(statusText(facts, backup), /on mn2.* xcatha-setup restore \/var\/backups\/xcat\/one --dry-run/);
  t.match(statusText(facts), 'cannot be mounted, and the cluster knows of no backup');
});

test('no restore is advised for another failure, or while the other host has the storage', async (t) => {
  t.notMatch(statusText(await afterFailedStart('xcat-db'), backup), 'cannot be mounted');
  t.notMatch(statusText(await afterFailedStart('fs', false), backup), 'cannot be mounted');
});
