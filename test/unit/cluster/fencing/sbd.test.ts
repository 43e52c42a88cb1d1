import { spawnSync } from 'node:child_process';
import { test } from 'tap';
import { sbdDeviceSpec } from '../../../../lib/cluster/fencing/request';
import { sbdDisks } from '../../../../lib/cluster/fencing/traits';
import { guideBlocks } from '../../../cluster/support/guide-commands';

const configuration = (device: string) => (file: string) =>
  file === '/etc/sysconfig/sbd'
    ? `# SBD_DEVICE="/dev/old"\nSBD_PACEMAKER=yes\n${device}\nSBD_WATCHDOG_TIMEOUT=5\n`
    : undefined;

test('the disks in SBD_DEVICE become one fence_sbd device for all nodes', async (t) => {
  const device = 'SBD_DEVICE="/dev/disk/by-id/a; /dev/disk/by-id/b"';
  t.same(sbdDeviceSpec(configuration(device)), {
    node: 'all',
    agent: 'fence_sbd',
    params: { devices: '/dev/disk/by-id/a,/dev/disk/by-id/b' },
  });
  t.same(
    sbdDisks(() => "SBD_DEVICE='/dev/a'\nSBD_DEVICE=/dev/b"),
    ['/dev/b'],
    'the last one counts, as for a shell',
  );
});

test('SBD that is not configured or has no disk is refused with advice', async (t) => {
  const unconfigured = /no \/etc\/sysconfig\/sbd and no \/etc\/default\/sbd: configure SBD/;
  t.throws(() => sbdDeviceSpec(() => undefined), { id: 'fence-unknown', message: unconfigured });
  for (const text of ['', 'SBD_DEVICE=', 'SBD_DEVICE=""', 'SBD_DEVICE=" ; "']) {
    t.throws(
      () => sbdDeviceSpec(configuration(text)),
      { id: 'fence-unknown', message: /names no disk .* quorum device/ },
      text,
    );
  }
});

test("the advice refers to the guide's steps, which initialise only a blank disk", async (t) => {
  const heading = 'Preparing an SBD disk';
  t.throws(() => sbdDeviceSpec(() => undefined), { message: new RegExp(`see "${heading}" in \\S+/fencing.md$`) });
  const [[, initialise]] = guideBlocks('fencing.md', heading);
  const megabyte = 2 ** 20;
  const cwd = t.testdir({ blank: Buffer.alloc(megabyte), used: Buffer.alloc(megabyte).fill(1, 65_600, 65_608) });
  const runOn = (disk: string) =>
    spawnSync('sh', ['-c', `sbd() { echo sbd "$@"; }; disk=${disk}; ${initialise}`], { cwd, encoding: 'utf8' }).stdout;
  t.equal(runOn('blank'), 'sbd -d blank create\n');
  for (const disk of ['used', 'missing', '']) t.notMatch(runOn(disk), 'create', `disk=${disk}`);
});
