# Tells xcatha when the files that move with the management node are needed, and when a table that names them has changed.
package xCAT_schema::xcatha;
use strict;
no warnings;

my %uses_files; # setting
my %names_files; # setting
my $unsettled_record; # setting
my $mark_prefix; # setting
my (%written_tables, $marks_tables);

# If a user's request may need a file that is not the management node's, returns its options and actions. Values may be secret.
sub words_if_unsettled {
    my $message = shift;
    return if !$uses_files{ $message->{command}[0] } || !defined(($message->{_xcat_authname} || [])->[0]);
    return if !-e $unsettled_record;
    return [ grep { /^(--?[a-zA-Z]+|[a-z]+)$/ } map { s/=.*//sr } ref $message->{arg} ? @{ $message->{arg} } : () ];
}

sub mark_written_tables {
    local ($!, $_);
    open(my $mark, '>', $mark_prefix . $_) for keys %written_tables;
}

# Marks each table that names files when it has been written, and again when that has been committed.
sub mark_changed_tables {
    return if !defined &xCAT::Table::commit || $marks_tables++;
    no strict 'refs';
    for my $name (qw(addAttribs setAttribs setAttribsWhere setNodesAttribs delEntries commit)) {
        my $method = xCAT::Table->can($name) or next;
        *{"xCAT::Table::$name"} = sub {
            # The method shifts its object off the same @_.
            my $self = $_[0];
            my $table = $self->{tabname};
            $written_tables{$table} = 1 if $name ne 'commit' && $names_files{$table};
            return &$method if !%written_tables;
            my @result = wantarray ? &$method : scalar &$method;
            mark_written_tables();
            %written_tables = () if $name eq 'commit' || $self->{autocommit};
            return wantarray ? @result : $result[0];
        };
    }
}

# xCAT::Table may be what is loading this file, or may come later.
mark_changed_tables();
INIT { mark_changed_tables() }

1;
