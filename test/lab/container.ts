import { spawnSync } from 'node:child_process';
import { dirname } from 'node:path';
import type { Driver } from './driver';
import { type ExecOptions, type ExecResult, enterCommand, execIn } from './exec';
import { findInit, hasPower, type Machine, powerOff, powerOn, waitOff } from './machine';
import { connectCables, findPort, setPort } from './network';
import { isAlive, waitUntil } from './processes';

/** Drives a machine that is a container. */
export function containerDriver(machine: Machine): Driver {
  let known = findInit(machine);

  function initPid(): number {
    if (known === undefined || !isAlive(known)) known = findInit(machine);
    if (known === undefined) throw new Error(`${machine.hostname} has no power`);
    return known.pid;
  }

  async function exec(argv: readonly string[], options?: ExecOptions): Promise<ExecResult> {
    const result = await execIn(initPid(), argv, options);
    const init = known;
    // nsenter's own failure to enter a machine that has just gone looks like the command's.
    const isGone = result.code !== 0 && (init === undefined || !isAlive(init));
    return isGone ? { ...result, code: 137 } : result;
  }

  return {
    directory: dirname(machine.root),
    consoleLog: machine.consoleLog,
    // Checking the known process is much cheaper than scanning all processes of the host.
    hasPower: () => (known !== undefined && isAlive(known)) || hasPower(machine),
    powerOn: () => powerOn(machine),
    powerOff: () => powerOff(machine),
    waitOff: (timeoutMs) => waitOff(machine, timeoutMs),
    async restart(timeoutMs) {
      const before = initPid();
      await exec(['systemctl', 'reboot']);
      await waitUntil(() => (findInit(machine)?.pid ?? before) !== before, timeoutMs, `${machine.hostname} restarts`);
      await connectCables(machine.switchNamespace, Object.values(machine.extraCables));
    },
    exec,
    async interact(argv) {
      const command = enterCommand(initPid(), argv, { TERM: process.env.TERM ?? 'dumb' });
      process.on('SIGINT', () => undefined); // Ctrl-C is for the command
      return spawnSync(...command, { stdio: 'inherit' }).status ?? 1;
    },
    withRoot: (task) => task(machine.root),
    async setCable(cable, state) {
      const port =
        cable === 'lan' ? await findPort(machine.switchNamespace, initPid()) : machine.extraCables[cable]?.port;
      if (port === undefined) throw new Error(`${machine.hostname} has no port in the switch`);
      await setPort(machine.switchNamespace, port, state);
    },
    initPid,
  };
}
