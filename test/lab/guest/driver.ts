import { spawn } from 'node:child_process';
import { closeSync, existsSync, openSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { processesIn, removeGroup, startIn } from '../cgroup';
import type { Driver } from '../driver';
import type { ExecOptions } from '../exec';
import { hostPath } from '../host';
import { switchNamespace } from '../instance';
import { withLock } from '../lock';
import { sharedDirectory } from '../machines';
import { setPort } from '../network';
import { labFile } from '../paths';
import { signalQuietly, waitUntil } from '../processes';
import { clockLibrary, clockVariable } from './clock';
import { pinned } from './cores';
import { withMounted } from './disks';
import { execIn, interact } from './exec';
import type { Guest } from './hardware';

/** Drives a machine that is a User-Mode Linux guest: a set of processes of the host, in a control group of their own. */
export function guestDriver(guest: Guest): Driver {
  const { group } = guest;
  const consoleLog = join(guest.directory, 'console.log');
  const hasPower = () => processesIn(group).length > 0;
  const withPowerLock = <Result>(task: () => Promise<Result>) => withLock(`power/${guest.directory}`, task);
  const waitOff = (timeoutMs: number) => waitUntil(() => removeGroup(group), timeoutMs, `${guest.id} is off`);

  async function exec(argv: readonly string[], options: ExecOptions = {}) {
    if (!hasPower()) throw new Error(`${guest.name} has no power`);
    return execIn(guest, argv, options);
  }

  function killAll(): boolean {
    for (const pid of processesIn(group)) signalQuietly(pid, 'SIGKILL');
    return removeGroup(group);
  }

  return {
    directory: guest.directory,
    consoleLog,
    hasPower,
    powerOn: () =>
      withPowerLock(async () => {
        if (!hasPower()) startIn(group, () => start(guest, consoleLog));
      }),
    powerOff: () => withPowerLock(() => waitUntil(killAll, 120_000, `${guest.id} is off`)),
    waitOff,
    async restart(timeoutMs) {
      const bootId = async () => (await exec(['cat', '/proc/sys/kernel/random/boot_id'])).stdout;
      const before = await bootId();
      await exec(['systemctl', 'reboot']);
      await waitUntil(async () => ![before, ''].includes(await bootId()), timeoutMs, `${guest.name} restarts`);
    },
    exec,
    interact: (argv) => interact(guest, argv),
    withRoot: (task) => withPowerLock(() => withMounted(guest, task)),
    async setCable(cable, state) {
      const card = guest.cards.find((candidate) => candidate.cable === cable);
      if (card === undefined) throw new Error(`${guest.name} has no port in the switch`);
      await setPort(switchNamespace(guest.lab), card.tap, state);
    },
    initPid() {
      throw new Error(`${guest.name} is a guest: the host cannot see its processes`);
    },
  };
}

function start(guest: Guest, consoleLog: string): void {
  const { directory, control } = guest;
  rmSync(join(directory, 'uml'), { recursive: true, force: true });
  const preload = `LD_PRELOAD=${join(directory, 'registers.so')}:${clockLibrary(guest.lab)}`;
  const kernel = [...pinned(guest), 'env', preload, clockVariable(guest.lab), './linux', ...kernelArguments(guest)];
  const command = ['sh', labFile('guest-power'), control.host, control.guest, ...kernel];
  const console = openSync(consoleLog, 'a');
  spawn('nsenter', [`--net=/run/netns/${switchNamespace(guest.lab)}`, ...command], {
    detached: true,
    stdio: ['ignore', console, console],
    cwd: directory,
    env: { PATH: hostPath(), TMPDIR: '/dev/shm', HOME: directory }, // the guest's memory is a file in TMPDIR
  }).unref();
  closeSync(console);
}

function kernelArguments({ lab, security, cards, files }: Guest): string[] {
  return [
    ...['mem=1536M', 'uml_dir=.', 'umid=uml', 'con=null', 'con0=null,fd:1', `hostfs=${sharedDirectory(lab)}`],
    // With "c", several guests may open the file.
    ...[`ubd0=${files.root}`, `ubd2c=${files.common}`, `ubd3c=${files.sbd}`],
    ...(existsSync(files.data) ? [`ubd1=${files.data}`] : []),
    ...cards.map(({ tap, mac }, number) => `eth${number}=tuntap,${tap},${mac}`),
    ...['root=/dev/ubda', 'rw', `security=${security}`, 'net.ifnames=0', 'systemd.show_status=0'],
  ];
}
