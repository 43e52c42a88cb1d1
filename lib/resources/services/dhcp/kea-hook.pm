# Written by xcatha-setup. Perl loads this file in place of Kea.pm, which runs unchanged. makedhcp then has the virtual addresses entered in
# each new configuration of Kea before it installs that, because it may reload Kea without systemd.

# "require" and "do" would load this file again.
eval do {
    my $file = __FILE__ =~ s/\.pmc$/.pm/r;
    open(my $source, '<', $file) or die "$file: $!";
    local $/;
    "#line 1 \"$file\"\n" . <$source>;
} or die $@;

package xcatha::kea_hook;
use strict;
no warnings;

my @correct; # setting
my $backend = 'xCAT::DHCP::Backend::Kea';
my $is_corrected;

# Returns an error message, or nothing.
sub correct_file {
    my $file = shift;
    # This file may outlive xcatha.
    return if grep { m{^/} && !-e } @correct;
    local ($!, $?, $_, $/);
    local $SIG{CHLD} = 'DEFAULT';
    my $failed = "xcatha: Kea keeps its configuration, because the virtual addresses could not be entered in the new one";
    open(my $child, '-|', @correct, $file) or return "$failed: $correct[0]: $!";
    my $output = join(' ', split(' ', <$child>));
    return "$failed: " . ($output || "wait status $?") if !close($child);
    $is_corrected = $output ne '';
    return;
}

# makedhcp writes a temporary file, has Kea check it, and then renames it.
if (my $validate = $backend->can('validate_dhcp4_config')) {
    *xCAT::DHCP::Backend::Kea::validate_dhcp4_config = sub {
        my $error = correct_file($_[1]);
        return $error ? { error => $error } : &$validate;
    };
}

# With site.keacontrolagent, makedhcp sends its own copy of the reservations to the server, and does not reload it.
if (my $send = $backend->can('live_upsert_reservations')) {
    *xCAT::DHCP::Backend::Kea::live_upsert_reservations = sub {
        my ($self, $reservations, %options) = @_;
        my $is_for_ipv6 = grep { $_ eq 'dhcp6' } @{ $options{service} || [] };
        return $is_corrected && !$is_for_ipv6 ? $self->restart_services() : &$send;
    };
}

1;
