import { findProcesses } from '../../host/programs/process-search';
import { killProcess } from '../../host/programs/processes';
import { failureCause } from '../../host/programs/run';
import { logSignal } from '../../host/programs/signals';
import { type Deadline, waitUntil } from '../../ocf/deadline';
import { errorText } from '../../ocf/failure';
import type { Log } from '../../ocf/log';
import { redact } from '../../ocf/secrets';
import { queryCib } from '../access';
import { nodeAttributes, setAttribute } from '../node-attributes';
import { localTimeText } from '../time';
import type { Device } from './devices';
import { runFenceAgent } from './run-agent';
import { deviceOf, type Fencing, levelsFor, readFencing } from './topology';

// Pacemaker starts nothing until a reboot is complete, although the node is safely fenced after the "off". No setting shortens only the
// "on": power_wait also delays the first status request after "off", which a BMC may need. So Pacemaker skips the "on" of a marked
// device, and the arbiter sends it in the background.

const timeoutMs = 120_000;

/** Powers a node on with each device that leaves this to the arbiter. A failure is logged, and published for `status` and `check`. */
export async function powerOn(target: string, log: Log): Promise<void> {
  const report = (text: string) => {
    log.error(text);
    const note = `${localTimeText(Date.now() / 1000)}: ${redact(text)}`;
    return setAttribute(nodeAttributes.leftOff(target), note).catch((error: unknown) => log.warning(errorText(error)));
  };
  try {
    for (const device of deferredDevices(readFencing(await queryCib()), target)) {
      const attempt = () => runFenceAgent(device, 'on', timeoutMs);
      // Twice, like Pacemaker.
      const result = await attempt().then((first) => (first.code === 0 ? first : attempt()));
      if (result.code === 0) log.info(`${device.id} has powered ${target} on`);
      else await report(`${device.id} could not power ${target} on: ${failureCause(result)}`);
    }
  } catch (error) {
    await report(`${target} was not powered on: ${errorText(error)}`);
  }
}

/**
 * Keeps the "on" of an earlier reboot from undoing a new "off". It may finish until the deadline, because a BMC carries out a command that it
 * has already received. Then it is killed, with its agent.
 */
export async function finishPendingPowerOn(target: string, deadline: Deadline): Promise<void> {
  const running = () => findProcesses((words) => words.trimEnd().endsWith(` internal power-on ${target}`));
  await waitUntil(() => running().length === 0, deadline, 100);
  const late = running();
  logSignal(late, 'SIGKILL', `an unfinished power-on of ${target} could undo its new fencing`);
  for (const pid of late) killProcess(-pid);
}

function deferredDevices(fencing: Fencing, target: string): Device[] {
  const ids = new Set(levelsFor(fencing, target).flatMap(({ devices }) => devices));
  return [...ids]
    .flatMap((id) => deviceOf(fencing, id) ?? [])
    .filter(
      ({ defersPowerOn, isEnabled, params }) => defersPowerOn && isEnabled && params.pcmk_reboot_action !== 'off',
    );
}
