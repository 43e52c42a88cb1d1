import { type Test, test } from 'tap';
import { Deadline } from '../../../../lib/ocf/deadline';
import { refuseSecondMount } from '../../../../lib/resources/shared-data/second-mount';
import { machine } from '../../agents/machine';
import { failureOf } from '../../cluster/sources';

const startedAt = Date.UTC(2027, 0, 5, 3, 0, 30) / 1000;

interface Host {
  /** The second of the minute at which the disk was mounted. The Filesystem resource started at 30. */
  second?: number;
  operation?: string;
  durationMs?: number;
  source?: string;
  isClusterDown?: boolean;
}

/** Returns a function that gives the start's verdict on the present state of `host`. */
function verdictOn(t: Test, host: Host) {
  const cib = () => `<cib><configuration><resources><primitive id="fs" type="Filesystem"><instance_attributes id="i">
    <nvpair id="d" name="device" value="/dev/sdb"/><nvpair id="p" name="directory" value="/shared"/>
    </instance_attributes></primitive></resources><constraints/></configuration><status><node_state uname="mn1">
    <lrm_rsc_op id="fs_last_0" operation="${host.operation ?? 'start'}" last-rc-change="${startedAt}" exec-time="${host.durationMs ?? 80}"/>
    </node_state></status></cib>`;
  const mounts = `1 0 8:1 / / rw - ext4 /dev/sda1 rw\n2 1 8:16 / /shared rw - xfs ${host.source ?? '/dev/sdb'} rw\n`;
  machine(t, {
    files: { '/proc/self/mountinfo': mounts },
    programs: {
      cibadmin: () => (host.isClusterDown ? { code: 102 } : cib()),
      systemctl: () =>
        host.second === undefined
          ? 'ActiveState=inactive\nActiveEnterTimestamp=Tue 2027-01-05 02:00:00 UTC\n'
          : `ActiveState=active\nActiveEnterTimestamp=Tue 2027-01-05 03:00:${host.second} UTC\n`,
    },
  });
  return () => failureOf(() => refuseSecondMount('/shared', { node: 'mn1', deadline: Deadline.in(60_000) }));
}

const accepted: Record<string, Host> = {
  'that its resource has made': { second: 30 },
  'from within a slow start whose end was recorded': { second: 15, durationMs: 20_000 },
  'that a probe has found': { second: 10, operation: 'monitor' },
  'that systemd has not noticed yet': {},
  'of DRBD': { second: 10, source: '/dev/drbd0' },
  'about which the cluster cannot be asked': { second: 10, isClusterDown: true },
};
for (const [name, host] of Object.entries(accepted))
  test(`a mount ${name} is accepted`, async (t) => t.equal(await verdictOn(t, host)(), undefined));

test('a mount from before the start is refused, even after a refresh, until the disk is mounted again', async (t) => {
  const host: Host = { second: 10 };
  const verdict = verdictOn(t, host);
  t.match(await verdict(), 'second-mount');
  host.operation = 'monitor';
  t.match(await verdict(), 'second-mount');
  Object.assign(host, { operation: 'start', second: 31 });
  t.equal(await verdict(), undefined);
});

test('an accepted mount stays so if systemd misses the restart of its resource', async (t) => {
  const host: Host = { second: 10, operation: 'monitor' };
  const verdict = verdictOn(t, host);
  await verdict();
  host.operation = 'start';
  t.equal(await verdict(), undefined);
});
