# Prints a line for each table that xCAT defines: its name, the column for nodes, all columns, and the keys.
use strict;
require xCAT::Schema;

while (my ($table, $spec) = each %xCAT::Schema::tabspec) {
    printf "\ntable %s %s %s %s\n", $table, $spec->{nodecol} // 'node', map { join ',', @{$spec->{$_} // []} } 'cols', 'keys';
}
