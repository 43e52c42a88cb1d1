import { type Test, test } from 'tap';
import { Deadline } from '../../../../../lib/ocf/deadline';
import { noLog } from '../../../../../lib/ocf/log';
import { savedStateIn } from '../../../../../lib/resources/saved-state/saved-state';
import { restoreServiceData } from '../../../../../lib/resources/services/data/restore';
import { unknownSite } from '../../../../../lib/xcat/client';
import { machine, type Program } from '../../../agents/machine';

const unsupported = () => ({ code: 1, stderr: 'chattr: Operation not supported\n' });

/** Attaches Kea's data from a file system of this type, and returns the warnings. find passes on chattr's result. */
async function warningsOn(t: Test, type: string, chattr?: Program) {
  machine(t, {
    files: {
      '/proc/self/mountinfo': `1 0 8:1 / / rw - ext4 /dev/sda1 rw\n2 1 0:9 / /shared rw - ${type} shared rw\n`,
      '/var/lib/kea/kea-leases4.csv': '',
      '/shared/var/lib/kea/kea-leases4.csv': '',
      '/shared/.xcatha/luggage/service-dhcpd.json': '{}',
    },
    programs: { mount: () => '', ...(chattr && { find: chattr }) },
  });
  const warnings: string[] = [];
  const log = { ...noLog, warning: (text: string) => warnings.push(text) };
  const savedState = savedStateIn('/shared', Deadline.in(600_000));
  await restoreServiceData('xcat-network', [{ name: 'dhcpd', units: ['kea-dhcp4'] }], unknownSite, savedState, log);
  return warnings.join('\n');
}

test('a failed chattr is logged, and the start goes on', async (t) => {
  t.match(await warningsOn(t, 'zfs', unsupported), /^chattr \+S failed .*not supported.* \/shared\/var\/lib\/kea$/);
});

test('a missing program is logged, and the start goes on', async (t) => {
  t.match(await warningsOn(t, 'xfs'), /^chattr \+S failed /);
});

test('a chattr that succeeds gives no warning', async (t) => {
  t.equal(await warningsOn(t, 'xfs', () => ''), '');
});

test('there is no warning on NFS, where chattr never works', async (t) => {
  t.equal(await warningsOn(t, 'nfs', unsupported), '');
});
