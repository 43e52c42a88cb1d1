# Reads lines of a node and an expression, separated by a tab, and prints each node with the expression's value.
use strict;
require xCAT::Table;

while (<STDIN>) {
    my ($node, $expression) = /^(.*?)\t(.*)/ or next;
    print "$node\t", xCAT::Table::transRegexAttrs($node, $expression) // '', "\n";
}
