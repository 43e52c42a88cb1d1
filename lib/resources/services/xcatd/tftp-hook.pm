# Before xcatd listens and before it exits, it kills other TFTP servers, and on Debian and Ubuntu then sleeps for a second. That achieves
# nothing while xcatha-tftp.service has the port. An xcatd without these functions is left as it is.
package xCAT_schema::xcatha;
use strict;
no warnings;

sub is_tftp_replaced {
    return system(qw(systemctl is-active --quiet xcatha-tftp)) == 0;
}

INIT {
    return unless defined &main::scan_plugins;
    my $scan_plugins = \&main::scan_plugins;
    *main::scan_plugins = sub {
        my $is_rescan = $_[1];
        return &$scan_plugins if $is_rescan || !eval { require "$::XCATROOT/lib/perl/xCAT_plugin/AAsn.pm" };
        my $stop = xCAT_plugin::AAsn->can('stop_TFTP') or return &$scan_plugins;
        local *xCAT_plugin::AAsn::stop_TFTP = sub { is_tftp_replaced() ? 0 : &$stop };
        &$scan_plugins;
    };
}

INIT {
    return unless defined &main::stop_tftp_service;
    my $stop = \&main::stop_tftp_service;
    *main::stop_tftp_service = sub { &$stop unless is_tftp_replaced() };
}

1;
