# Written by xcatha-setup. Perl loads this file in place of Client.pm, which runs unchanged after xcatha's guard has been loaded.
eval { require(__FILE__ =~ s{xCAT/Client\.pmc?$}{xCAT_schema/xcatha_guard.pm}r) };
# "require" and "do" would load this file again.
eval do {
    my $file = __FILE__ =~ s/\.pmc$/.pm/r;
    open(my $source, '<', $file) or die "$file: $!";
    local $/;
    "#line 1 \"$file\"\n" . <$source>;
} or die $@;
