import { constants as fileConstants, realpathSync, statSync } from 'node:fs';
import { constants } from 'node:os';
import type { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import { listDir, readLocalFile } from '../files/local-file';
import { runChild } from '../programs/child';
import { allProcesses } from '../programs/processes';
import { runOk } from '../programs/run';
import { type BlockDevice, blockDevice } from './block-device';

// What the kernel says about the use of a block device. Child processes ask it, because storage that hangs would block them.

/** The block device at a path, or the loop devices of an image file. None if the path leads to neither. @throws Failure as runOk. */
export async function devicesAt(path: string, deadline: Deadline): Promise<BlockDevice[]> {
  let nodes = [path];
  if (tryCall(() => statSync(path).isFile())) {
    const { stdout } = await runOk('losetup', ['--associated', path], { deadline });
    nodes = stdout.match(/^\/dev\/loop\d+/gm) ?? loopDevicesOf(realpathSync(path));
  }
  return nodes.flatMap((node) => blockDevice(node) ?? []);
}

/** Confirms an empty answer of losetup. That is asked first, because it also finds a file that was attached under another name. */
function loopDevicesOf(file: string): string[] {
  const backingFile = (name: string) => tryCall(() => readLocalFile(`/sys/block/${name}/loop/backing_file`));
  return listDir('/sys/block')
    .filter((name) => backingFile(name) === `${file}\n`)
    .map((name) => `/dev/${name}`);
}

const printErrorOfOpen = 'print sysopen(DEVICE, $ARGV[0], $ARGV[1]) ? 0 : $! + 0';

/** ENOMEDIUM and EMEDIUMTYPE, for which Node has no names. */
const mediumErrors = [123, 124];

/** The errors of a device that is gone or offline. The kernel tests the claim before it asks the driver, so they hide no mount. */
const absenceErrors = [
  constants.errno.ENOENT,
  constants.errno.ENODEV,
  constants.errno.ENXIO,
  constants.errno.EIO,
  ...mediumErrors,
];

/**
 * Whether a device opens exclusively, or is gone. A file system claims its device until the last mount and open file in any namespace have
 * gone and all is written. An ordinary open, such as udev's, is no claim. False if there is no answer by the deadline.
 */
export async function isDeviceFree({ real }: BlockDevice, deadline: Deadline): Promise<boolean> {
  const flags = fileConstants.O_RDONLY | fileConstants.O_EXCL | fileConstants.O_NONBLOCK;
  const result = await runChild(['perl', '-e', printErrorOfOpen, real, String(flags)], undefined, deadline.remaining());
  if ('late' in result || result.code !== 0) return false;
  return [0, ...absenceErrors].map(String).includes(result.stdout);
}

/** Each process is examined by a child of its own, so that one with a file on hung storage does not hide the others. */
const printUsers = String.raw`
  my ($major, $minor) = split /:/, shift;
  my $device = ($major << 8) | ($minor & 0xff) | (($minor >> 8) << 20);
  my $mapped = sprintf '%02x:%02x', $major, $minor;
  sub entries {
    opendir(my $list, $_[0]) or return;
    return map { "$_[0]/$_" } grep { /^\d/ } readdir $list;
  }
  sub uses_device {
    my $process = shift;
    my @directories = map { ("$_/cwd", "$_/root") } entries("$process/task");
    for my $link (@directories, entries("$process/fd")) {
      return 1 if (stat $link)[0] == $device;
    }
    open(my $maps, '<', "$process/maps") or return 0;
    return grep { (split)[3] eq $mapped } <$maps>;
  }
  # Appending keeps the children from overwriting each other.
  open(my $found, '>>', '/proc/self/fd/1') or die;
  for my $pid (split ' ', <STDIN>) {
    next if fork // 1;
    alarm 5;
    syswrite $found, "$pid\n" if uses_device("/proc/$pid");
    exit;
  }
  $SIG{ALRM} = sub { exit };
  alarm 5;
  1 while wait > 0;`;

const searchMs = 30_000;

/**
 * The processes that have a directory or file of a file system in use, given its major:minor. That includes mounts which are in no mount
 * table any more, as after `umount --lazy`. The list may be incomplete while storage hangs.
 */
export async function processesOnDevice(numbers: string, deadline: Deadline): Promise<number[]> {
  const result = await runChild(
    ['perl', '-e', printUsers, numbers],
    allProcesses().join(' '),
    deadline.limit(searchMs),
  );
  return 'late' in result ? [] : (result.stdout.match(/^\d+$/gm) ?? []).map(Number);
}
