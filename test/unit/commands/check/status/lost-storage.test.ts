import { test } from 'tap';
import { drbdFacts } from '../drbd-samples';
import { statusText } from './support';

const backup = { created: '2026-11-25T02:00:00Z', node: 'mn2', path: '/var/backups/xcat/one' };

function afterFailedStart(id: string, isLost = true, cib = (text: string) => text) {
  const failure = `<failure op_key="${id}_start_0" node="mn1" exitstatus="error" exitcode="1" task="start"/>`;
  return drbdFacts({
    on: 'mn1',
    isLost,
    cib,
    mon: (text) => text.replace('</resources>', `$&<failures>${failure}</failures>`),
  });
}

test('for storage that cannot be mounted, status names the last backup and its host', async (t) => {
  const facts = await afterFailedStart('fs');
  t.match(statusText(facts, backup), 'cannot be mounted; the last backup is /var/backups/xcat/one on mn2');
  t.match(statusText(facts, backup), /on mn2.* xcatha-setup restore \/var\/backups\/xcat\/one --dry-run/);
  t.match(statusText(facts), 'cannot be mounted, and the cluster knows of no backup');
});

test('for a disk of --device, the restore is advised with a new one', async (t) => {
  const onDisk = (id: string, type: string) =>
    `<primitive id="${id}" class="ocf" type="${type}"><instance_attributes id="${id}-i">
    <nvpair id="${id}-d" name="device" value="/dev/sdb"/></instance_attributes></primitive>`;
  const resources = onDisk('fs-xcat', 'Filesystem') + onDisk('xcat-disk', 'xcat-shareddata');
  const constraints = `<rsc_order id="disk-o" first="xcat-disk" then="fs-xcat"/>
    <rsc_colocation id="disk-c" rsc="fs-xcat" with-rsc="xcat-disk" score="INFINITY"/>`;
  const facts = await afterFailedStart('fs', true, (text) =>
    text.replace('</resources>', `${resources}$&`).replace('</constraints>', `${constraints}$&`),
  );
  t.match(statusText(facts, backup), /new disk NEW.* restore \/var\/backups\/xcat\/one --device NEW --dry-run/);
});

test('no restore is advised for another failure, or while the other host has the storage', async (t) => {
  t.notMatch(statusText(await afterFailedStart('xcat-db'), backup), 'cannot be mounted');
  t.notMatch(statusText(await afterFailedStart('fs', false), backup), 'cannot be mounted');
});
