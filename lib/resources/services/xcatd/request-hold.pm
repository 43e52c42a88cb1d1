# Holds back new requests while a planned move waits for the running ones.
package xCAT_schema::xcatha;
use strict;
no warnings;

my $hold_file; # setting
my $udp_pid_file; # setting
my $harmless_command; # setting

sub is_hold_on {
    local ($!, $_, $/);
    open(my $hold, '<', $hold_file) or return;
    open(my $uptime, '<', '/proc/uptime') or return;
    my ($holder, $end) = <$hold> =~ /\d+/g;
    return <$uptime> < $end && kill(0, $holder);
}

# Waits while a planned move holds back the users' requests. Returns why the request must not run, or nothing.
sub await_hold {
    my ($command, $user) = ($_[0]{command}[0], ($_[0]{_xcat_authname} || [])->[0]);
    return if !$user || $command =~ /$harmless_command/ || !is_hold_on();
    # The move does not wait for a request with this title.
    local $0 = "xcatd SSL: Instance held back: $command";
    while (-e $udp_pid_file) {
        return if !is_hold_on();
        select(undef, undef, undef, 0.1);
    }
    return "xcatha: $command was not run, because xcatd is stopping for a planned move or change; repeat it in a minute";
}

1;
