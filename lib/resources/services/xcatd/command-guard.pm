# Written by xcatha-setup. It defines no table: it makes xCAT's commands fail where their results would be lost, as on a passive node.
package xCAT_schema::xcatha_guard;
use strict;
no warnings;

our %tabspec = ();
my @ask; # setting
my %configures_service; # setting
my %loads_client_late; # setting
my $attachment_records; # setting
my $refusal_code; # setting
my $caller_variable; # setting
my $flush_hook; # setting

# Returns why a command must not run, or nothing. On the active node, a client leaves that to xcatd.
sub refusal {
    my ($command, $asks_xcatd) = @_;
    local ($!, $?, $_, $/);
    local $SIG{CHLD} = 'DEFAULT';
    my @attached = glob($attachment_records);
    return if @attached && ($asks_xcatd || !$configures_service{$command});
    # An xcatd may outlive the removal.
    return if !-e __FILE__;
    open(my $child, '-|', @ask, $command, defined &main::plugin_command ? 'in-xcatd' : ()) or return;
    my $cause = join(' ', split(' ', <$child>));
    close($child);
    return $? >> 8 == $refusal_code ? "xcatha: $command was not run, because $cause" : ();
}

sub exit_if_refused {
    my $refusal = refusal(@_) or return;
    print STDERR "Error: $refusal\n";
    exit 1;
}

# For a client of another host's xcatd. With options such as -B and -c, xdsh uses this host's tables all the same.
sub guard_tables {
    my ($command, $open_table) = (shift, \&xCAT::Table::new);
    *xCAT::Table::new = sub {
        exit_if_refused($command);
        &$open_table;
    };
}

# For an xcatd that the cluster has not started, such as the one that an upgrade of xCAT leaves running.
sub guard_requests {
    my $plugin_command = \&main::plugin_command;
    *main::plugin_command = sub {
        my ($command, $connection, $callback) = ($_[0]{command}[0], @_[ 1, 2 ]);
        my $refusal = refusal($command) or return &$plugin_command;
        my %error = (error => [$refusal], errorcode => [1]);
        return $connection ? main::send_response({ %error, serverdone => [undef] }, $connection) : $callback && $callback->(\%error);
    };
}

INIT {
    # Only root, who owns this file, can write the tables, or see whether this node is active.
    return if !-o __FILE__ || $ENV{$caller_variable};
    my $is_xcatd = defined &main::plugin_command;
    my $asks_xcatd = !$is_xcatd && $INC{'xCAT/Client.pm'} && !$ENV{XCATBYPASS};
    my $command = $is_xcatd ? 'xcatd' : $0 =~ s{.*/}{}r;
    # The request may be for the active node.
    return if $asks_xcatd && $ENV{XCATHOST};
    return guard_tables($command) if $loads_client_late{$command} && $ENV{XCATHOST} && !$ENV{XCATBYPASS};
    exit_if_refused($command, $asks_xcatd);
    guard_requests() if $is_xcatd && !$INC{$flush_hook};
}

1;
