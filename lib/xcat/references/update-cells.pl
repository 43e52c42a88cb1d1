# Changes cells of one table, each only if it still has the value that was read. Arguments: the table and its key column. Input, separated
# by null bytes: the line of cfgloc, then the row, column, old value and new value of each change.
use strict;
require DBI;

umask 077;
my ($table, $key) = @ARGV;
my ($location, @changes) = split /\0/, do { local $/; <STDIN> }, -1;
my ($source, $user, $password) = split /\|/, $location;
$source =~ s/^dbi://;
my $is_sqlite = $source =~ /^SQLite:/;
$source .= "/$table.sqlite" if $is_sqlite;
my $db = DBI->connect("dbi:$source", $user, $password, {RaiseError => 1, PrintError => 0});
my ($sql_table, $sql_key) = map { $db->quote_identifier($_) } $table, $key;

# SQLite locks the file, and level 3 flushes the deletion of its journal too. On a server each statement commits: a transaction over
# many rows could deadlock with one of xCAT's, which does not retry.
if ($is_sqlite) { $db->do($_) for 'PRAGMA synchronous = 3', 'BEGIN IMMEDIATE' }

# tabdump has printed question marks for text outside ASCII. The real text is taken from the cell.
my $unprintable = qr/(?:\?|[^\t-\x7f])+/;
sub printed { ($_[0] // '') =~ s/$unprintable/?/gr }

sub text_of { 'COALESCE(' . $db->quote_identifier($_[0]) . ", '')" }
sub is_unchanged {
    my $text = text_of($_[0]);
    # MariaDB would ignore case and trailing blanks.
    $source =~ /^(mysql|MariaDB):/ ? "BINARY CONVERT($text USING utf8mb4) = CONVERT(? USING utf8mb4)" : "$text = ?";
}

my %rows;
push @{$rows{printed($_->{$key})}}, $_ for @{$db->selectall_arrayref("SELECT * FROM $sql_table", {Slice => {}})};
while (my ($name, $column, $found, $wanted) = splice @changes, 0, 4) {
    my ($row, $twin) = @{$rows{printed($name)} // []};
    die "error: several rows have $key=$name, as tabdump prints it: give each a name of its own\n" if $twin;
    my $value = $row ? $row->{$column} // '' : '';
    next if printed($value) ne printed($found);
    if (!$row) {
        # A network needs more than a name.
        next if $table eq 'networks' || $name =~ $unprintable;
        # Somebody else may add it first.
        eval { $db->prepare_cached("INSERT INTO $sql_table ($sql_key) VALUES (?)")->execute($name) };
        $rows{$name} = [$row = {$key => $name}];
    }
    my @texts = $value =~ /$unprintable/g;
    $wanted =~ s{($unprintable)}{shift(@texts) // $1}ge;
    my $update = sprintf "UPDATE $sql_table SET %s = ? WHERE $sql_key = ? AND %s", $db->quote_identifier($column), is_unchanged($column);
    $db->prepare_cached($update)->execute(length $wanted ? $wanted : undef, $row->{$key}, $value);
    next if length $wanted;
    my $is_empty = join ' AND ', map { text_of($_) . " = ''" } sort grep { $_ ne $key } keys %$row;
    $db->prepare_cached("DELETE FROM $sql_table WHERE $sql_key = ? AND $is_empty")->execute($row->{$key});
}
$db->commit if $is_sqlite;
