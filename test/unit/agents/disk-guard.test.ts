import fs from 'node:fs';
import { constants } from 'node:os';
import { basename, dirname } from 'node:path';
import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-shareddata';
import { Deadline } from '../../../lib/ocf/deadline';
import { guardDisk, removeGuard, updateGuard } from '../../../lib/resources/shared-data/disk-guard';
import { machine, type Program } from './machine';

const byUuid = '/dev/disk/by-uuid/0c5a';
const numbersOf = { sdb: '8:16', sdc: '8:32', 'dm-0': '253:0' };
const sysfs = (name: string, file: string) => `/sys/dev/block/${numbersOf[name]}/${file}`;
const soon = () => Deadline.in(30_000);

/** A path in udev's database, with the properties that the rules of multipath-tools set. */
const udevEntry = (isMember: boolean) =>
  `S:disk/by-uuid/0c5a\nE:ID_FS_TYPE=${isMember ? 'mpath_member' : 'xfs'}\nE:DM_MULTIPATH_DEVICE_PATH=${Number(isMember)}\n`;

function write(path: string, text: string): void {
  fs.mkdirSync(dirname(path), { recursive: true });
  fs.writeFileSync(path, text);
}

function link(path: string, name: string): void {
  fs.mkdirSync(dirname(path), { recursive: true });
  fs.rmSync(path, { force: true });
  fs.symlinkSync(`/dev/${name}`, path);
}

/** A host on which the disk's name leads to sdb. `refusals` says how often each driver refuses to clear the flag. */
function host(t: Test, refusals: Record<string, number> = {}, programs: Record<string, Program> = {}) {
  const blockdev = (args: readonly string[]) => {
    const name = basename(args.at(-1) ?? '');
    if (args.includes('--setrw') && refusals[name]-- > 0) return { code: 1, stderr: 'BLKROSET: No such device' };
    write(sysfs(name, 'ro'), args.includes('--setro') ? '1\n' : '0\n');
    return undefined;
  };
  const { statSync } = fs;
  const node = machine(t, {
    programs: { blockdev, perl: blockdev, ...programs },
    files: { '/etc/udev/rules.d/none': '' },
  });
  const simulatedStat = fs.statSync;
  const stat = (path, options) => {
    const stats = simulatedStat(path, options);
    const [major, minor] = (stats && numbersOf[basename(fs.realpathSync(path))]?.split(':')) || [];
    return major
      ? { isBlockDevice: () => true, isFile: () => false, rdev: BigInt(major * 256 + Number(minor)) }
      : stats;
  };
  Object.assign(fs, { statSync: stat });
  t.teardown(() => Object.assign(fs, { statSync }));
  for (const name of Object.keys(numbersOf)) {
    write(`/dev/${name}`, '');
    write(sysfs(name, 'size'), '2048\n');
    write(sysfs(name, 'ro'), '0\n');
  }
  link(byUuid, 'sdb');
  const run = (action: 'start' | 'stop', directory = '/srv/xcat') =>
    node.run(agent, action, { directory, device: byUuid }, 0, 'xcat-disk');
  return { run, start: () => run('start') };
}

const flagged = () => Object.keys(numbersOf).filter((name) => fs.readFileSync(sysfs(name, 'ro'), 'utf8') === '1\n');

function makeMap(): void {
  write(sysfs('sdb', 'holders/dm-0'), '');
  write(sysfs('dm-0', 'dm/name'), 'xcat\n');
  for (const path of [byUuid, '/dev/mapper/xcat']) link(path, 'dm-0');
}

test('a path of multipath is not flagged, but its map is', async (t) => {
  host(t);
  write('/run/udev/data/b8:16', udevEntry(true));
  await updateGuard(byUuid, soon());
  t.strictSame(flagged(), []);
  makeMap();
  await guardDisk(soon());
  t.strictSame(flagged(), ['dm-0']);
});

test('the guard keeps the name of the map while that is missing', async (t) => {
  host(t);
  makeMap();
  await updateGuard(byUuid, soon());
  for (const path of ['/dev/mapper/xcat', sysfs('sdb', 'holders/dm-0')]) fs.rmSync(path);
  write('/run/udev/data/b8:16', udevEntry(true));
  link(byUuid, 'sdb');
  await updateGuard(byUuid, soon());
  t.equal(fs.readlinkSync('/etc/xcatha.disk'), '/dev/mapper/xcat');
  t.notOk(flagged().includes('sdb'));
});

test('a disk that multipath has declined is flagged, until something is stacked on it', async (t) => {
  host(t);
  write('/run/udev/data/b8:16', udevEntry(false));
  await updateGuard(byUuid, soon());
  t.strictSame(flagged(), ['sdb']);
  write(sysfs('sdb', 'holders/dm-0'), '');
  await guardDisk(soon());
  t.strictSame(flagged(), []);
});

test('the flag follows the name to another device, and stays while the name leads nowhere', async (t) => {
  host(t);
  await updateGuard(byUuid, soon());
  fs.rmSync(byUuid);
  await guardDisk(soon());
  t.strictSame(flagged(), ['sdb']);
  link(byUuid, 'sdc');
  await guardDisk(soon());
  t.strictSame(flagged(), ['sdc']);
  fs.rmSync(byUuid);
  await removeGuard(soon());
  t.strictSame(flagged(), []);
});

test("a start clears our flag from the former device, but not an administrator's", async (t) => {
  const { start } = host(t);
  await updateGuard(byUuid, soon());
  write(sysfs('sdc', 'ro'), '1\n');
  makeMap();
  t.match(await start(), { code: 0 });
  t.strictSame(flagged(), ['sdc']);
});

test('another disk that has got the numbers of the former device keeps its flag', async (t) => {
  host(t);
  await updateGuard(byUuid, soon());
  write(sysfs('sdb', 'diskseq'), '77\n');
  link(byUuid, 'sdc');
  await guardDisk(soon());
  t.strictSame(flagged(), ['sdb', 'sdc']);
});

test('a start repeats the clearing of the flag while the driver refuses it', async (t) => {
  const { start } = host(t, { sdb: 40 });
  await updateGuard(byUuid, soon());
  t.match(await start(), { code: 0 });
  t.strictSame(flagged(), []);
});

test("a start fails with the driver's error if that lasts", async (t) => {
  const { start } = host(t, { sdb: Number.POSITIVE_INFINITY });
  await updateGuard(byUuid, soon());
  t.match(await start(), { code: 1, reason: /command-failed.*BLKROSET: No such device/ });
});

test('a former device that is offline does not fail a start, and is cleared later', async (t) => {
  const refusals = { sdb: Number.POSITIVE_INFINITY };
  const { start } = host(t, refusals);
  await updateGuard(byUuid, soon());
  link(byUuid, 'sdc');
  t.match(await start(), { code: 0 });
  refusals.sdb = 0;
  await guardDisk(soon());
  t.strictSame(flagged(), []);
});

test('with an invalid directory, the stop of xcat-disk succeeds only if the disk is free', async (t) => {
  let errorOfOpen = 0;
  const node = host(t, {}, { perl: () => String(errorOfOpen) });
  t.match(await node.run('start', 'srv/xcat'), { code: 6 });
  t.strictSame(await node.run('stop', 'srv/xcat'), { code: 0, reason: '' });
  errorOfOpen = constants.errno.EBUSY;
  t.match(await node.run('stop', 'srv/xcat'), { code: 1, reason: '[disk-busy] /dev/sdb is in use' });
});
