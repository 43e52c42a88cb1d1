import { uptimeSeconds } from '../../../host/clock';
import { perlString } from '../../../host/programs/perl';
import { dropState, recordFile, runRecords, storeState } from '../../../host/run-state';
import { tryCall } from '../../../ocf/failure';
import { harmlessCommand } from './harmless-commands';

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
  return `sub is_hold_on {
    local ($!, $_, $/);
    open(my $hold, '<', ${perlString(recordFile(runRecords.requestHold))}) or return;
    open(my $uptime, '<', '/proc/uptime') or return;
    my ($holder, $end) = <$hold> =~ /\\d+/g;
    return <$uptime> < $end && kill(0, $holder);
}

# Waits while a planned move holds back the users' requests. Returns why the request must not run, or nothing.
sub await_hold {
    my ($command, $user) = ($_[0]{command}[0], ($_[0]{_xcat_authname} || [])->[0]);
    return if !$user || $command =~ /${harmlessCommand.source}/ || !is_hold_on();
    # The move does not wait for a request with this title.
    local $0 = "xcatd SSL: Instance held back: $command";
    while (-e ${perlString(udpPidFile)}) {
        return if !is_hold_on();
        select(undef, undef, undef, 0.1);
    }
    return "xcatha: $command was not run, because xcatd is stopping for a planned move or change; repeat it in a minute";
}
`;
}
