# Written by xcatha while this host is the active management node. It defines no table: it makes xCAT's commands wait until their
# results would survive a power cut. See ocf_xcat_xcat-services(7).
# Refused commands:
package xCAT_schema::xcatha;
use strict;
no warnings;
use IO::Handle;

our %tabspec = ();
our $request;
my %writes_files; # setting
my @flush; # setting
my %reads_hosts; # setting
my @update_hosts; # setting
my $tables; # setting
my $makedns_mark; # setting
my $refusal_code; # setting
my $loading_process = $$;
my $hooked;

# Returns an error message, or nothing.
sub flush_result {
    my ($command, $began) = @_;
    local ($!, $?, $_, $/);
    local $SIG{CHLD} = 'DEFAULT';
    my $failed = 'xcatha: a power cut may lose the result of this command';
    if ($writes_files{$command}) {
        # This file may outlive xcatha.
        return if grep { m{^/} && !-e } @flush;
        open(my $child, '-|', @flush, $command) or return "$failed: $flush[0]: $!";
        my $cause = join(' ', split(' ', <$child>));
        return close($child) ? () : "$failed: " . ($cause || "wait status $?");
    }
    # SQLite commits by deleting its journal, and does not flush the deletion.
    return if (stat $tables)[9] < $began - 1;
    return flush_tables() ? () : "$failed: $tables: $!";
}

# Returns why a request must not run, or nothing. A node that has been installed asks for nodeset without a certificate.
sub refusal {
    my ($command, $user) = ($_[0]{command}[0], ($_[0]{_xcat_authname} || [])->[0]);
    return if !defined $user;
    # The start replaces this file when it has restored more.
    local ($!, $_, $/);
    open(my $module, '<', __FILE__) or return;
    my ($refused) = <$module> =~ /^# Refused commands:(.*)/m;
    return if !grep { $_ eq $command } split(' ', $refused);
    return "xcatha: $command was not run, because this host lacks the management node's entries in /etc/hosts or root's ssh key;"
      . ' xcatha-setup status shows the cause';
}

# Waits until DNS and DHCP have their files, and until /etc/hosts has lost the restored lines that a recent edit replaces.
# For a command that uses local files, has those settled. Returns why the command must not run, or nothing.
sub update_hosts {
    my ($command, @words) = @_;
    local ($!, $?, $_, $/);
    local $SIG{CHLD} = 'DEFAULT';
    open(my $child, '-|', @update_hosts, $command, @words) or return;
    my $cause = join(' ', split(' ', <$child>));
    close($child);
    return $? >> 8 == $refusal_code ? "xcatha: $command was not run, because $cause" : ();
}

sub flush_tables {
    open(my $directory, '<', $tables) or return 1;
    return $directory->sync;
}

# Runs makedns -n with a mark that lasts from the deletion of the zones, before which it stops named, until it reports success. Nothing
# else shows that: the plugin returns after an error too, and xcatd carries on when it has killed a plugin.
sub with_mark {
    my $plugin_command = shift;
    my $mark = "$tables/$makedns_mark";
    # Under the name that xcatd uses, so that it is not loaded again. It loads the two modules below.
    eval { require "$::XCATROOT/lib/perl/xCAT_plugin/ddns.pm" };
    my ($stop, $send) = (xCAT::Utils->can('stopservice'), xCAT::SvrUtils->can('sendmsg'));
    return &$plugin_command unless $stop && $send;
    my $has_deleted;
    local *xCAT::Utils::stopservice = sub {
        $has_deleted = open(my $file, '>', $mark);
        close($file) and flush_tables();
        &$stop;
    };
    local *xCAT::SvrUtils::sendmsg = sub {
        my $is_complete = $has_deleted && $_[0] =~ /^DNS setup is completed/;
        unlink($mark) and flush_tables() if $is_complete && !flush_result('makedns');
        &$send;
    };
    &$plugin_command;
}

# In xcatd, the client exits when it receives "serverdone".
INIT {
    return unless defined &main::plugin_command && defined &main::send_response;
    my ($plugin_command, $send_response) = (\&main::plugin_command, \&main::send_response);
    *main::plugin_command = sub {
        my ($command, $connection, $callback) = ($_[0]{command}[0], @_[ 1, 2 ]);
        # A plugin's own requests belong to a command that has been admitted.
        my $refusal = !$request && (refusal($_[0]) || await_hold($_[0]));
        $refusal ||= update_hosts($command) if $reads_hosts{$command};
        my $words = !$request && words_if_unsettled($_[0]);
        $refusal ||= update_hosts($command, @$words) if $words;
        if ($refusal) {
            my %error = (error => [$refusal], errorcode => [1]);
            return $connection ? $send_response->({ %error, serverdone => [undef] }, $connection) : $callback && $callback->(\%error);
        }
        local $request = [ $command, time ];
        my @options = $command eq 'makedns' && ref $_[0]{arg} ? @{ $_[0]{arg} } : ();
        # A slave (-s) gets its zones from the master.
        my $rebuilds_zones = grep(/^(-[a-zA-Z]*n|--n)/, @options) && !grep(/^(-[a-zA-Z]*s|--s)/, @options);
        $rebuilds_zones ? with_mark($plugin_command, @_) : &$plugin_command;
    };
    *main::send_response = sub {
        my ($response, @connection) = @_;
        my $problem = $request && $response->{serverdone} && flush_result(@$request);
        $send_response->({ error => [$problem], errorcode => [1] }, @connection) if $problem;
        &$send_response;
    };
    # The open file tells "xcatha-setup check" that this xcatd flushes.
    open($hooked, '<', __FILE__);
}

# chtab, and any command with XCATBYPASS, work without xcatd.
END {
    return if $hooked || $$ != $loading_process;
    my $problem = flush_result($ENV{XCATBYPASS} ? $0 =~ s{.*/}{}r : '', $^T) or return;
    print STDERR "Error: $problem\n";
    $? ||= 1;
}

1;
