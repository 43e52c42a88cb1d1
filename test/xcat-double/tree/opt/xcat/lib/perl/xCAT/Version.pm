package xCAT::Version;

# Read as text, here and by others: so does the original's build put its version in.
sub Version
{
    my $version = 'Version '    . '2.20.1' . ' (git commit 0000000000000000000000000000000000000000)' ;
    return $version;
}

1;
