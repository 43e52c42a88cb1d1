# Prints each table that it can read as tabdump does, between its name and a null byte. Arguments: the path of cfgloc, the directory of the
# SQLite files, and the tables.
use strict;
require DBI;

my ($cfgloc, $directory, @tables) = @ARGV;
my $location = -e $cfgloc ? do { open(my $file, '<', $cfgloc) or die; <$file> =~ s/\n//r } : '';
my ($source, $user, $password) = split /\|/, $location || "SQLite:$directory";
$source =~ s/^dbi://;
my %options = (RaiseError => 1, PrintError => 0);
my $server = $source =~ /^SQLite:/ ? undef : DBI->connect("dbi:$source", $user, $password, \%options);
for my $table (@tables) {
    my $text = eval {
        my $db = $server // DBI->connect("dbi:$source/$table.sqlite", '', '', {%options, ReadOnly => 1});
        my $query = $db->prepare('SELECT * FROM ' . $db->quote_identifier($table));
        $query->execute;
        my @lines = '#' . join ',', @{$query->{NAME}};
        push @lines, join ',', map { '"' . ($_ // '') =~ s/"/""/gr . '"' } @$_ for @{$query->fetchall_arrayref};
        join "\n", @lines;
    } // next;
    # xcatd replaces text outside ASCII, and XML has no carriage returns.
    $text =~ tr/\t-\x7f/?/c;
    $text =~ s/\r\n?/\n/g;
    print "$table\n$text\0";
}
