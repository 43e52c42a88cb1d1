import { uptimeSeconds } from '../../../host/clock';
import { withSettings } from '../../../host/programs/perl';
import { dropState, recordFile, runRecords, storeState } from '../../../host/run-state';
import { tryCall } from '../../../ocf/failure';
import { harmlessCommand } from './harmless-commands';
import holdHook from './request-hold.pm';

// Scripts that send one short request after another would keep a planned move waiting for ever. So the move has xcatd hold back new
// requests for some seconds. A hold lapses unless its process lives and renews it.

const lapseSeconds = 3;
/** xcatd deletes it as soon as it is told to stop, and then waits for its requests. */
const udpPidFile = '/var/run/xcat/udpservice.pid';

/** Begins or renews the hold on this node. Never throws: if /run is full, the move can still wait. */
export function renewHold(): void {
  tryCall(() => storeState(runRecords.requestHold, [process.pid, Math.ceil(uptimeSeconds()) + lapseSeconds]));
}

export function endHold(): void {
  tryCall(() => dropState(runRecords.requestHold));
}

/** The part of xcatd's module (flush-hook.ts) that obeys the hold. */
export function holdHookText(): string {
  return withSettings(holdHook, {
    hold_file: recordFile(runRecords.requestHold),
    udp_pid_file: udpPidFile,
    harmless_command: harmlessCommand.source,
  });
}
