import { existsSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { removeFile, replaceFile } from '../../../host/files/atomic-file';
import { readLocalFile } from '../../../host/files/local-file';
import { perlString } from '../../../host/programs/perl';
import { callerVariable } from '../../../host/programs/run';
import { selfCommand } from '../../../host/programs/self';
import { runRecords, runStateDirectory } from '../../../host/run-state';
import { catalogue, type ServiceName, serviceNames } from '../catalogue';
import { flushHookFile, refusalCode } from './flush-hook';

// Perl that makes xCAT's programs ask xcatha before they do work that would be lost (docs/xcat.md, section 4). It is on a host from the
// set-up until the removal, so no start, stop or boot has to change it.

const perlDirectory = '/opt/xcat/lib/perl';
/** Loaded by xcatd, and by every program that can open xCAT's tables. */
const moduleFile = `${perlDirectory}/xCAT_schema/xcatha_guard.pm`;
/** Most clients load only Client.pm. Perl prefers a file of this name to it, so no file of xCAT's packages is changed. */
const clientFile = `${perlDirectory}/xCAT/Client.pmc`;

export const commandGuardFiles = [moduleFile, clientFile];

/** The commands that write this service's configuration. */
export function commandsConfiguring(name: ServiceName): string[] {
  return catalogue[name].generator?.before.flatMap(([command]) => command ?? []) ?? [];
}

/** `ask` runs with the name of a command or request. Any exit code but `refusalCode` lets it go on. */
export function guardModuleText(ask: readonly string[]): string {
  return `# Written by xcatha-setup. It defines no table: it makes xCAT's commands fail where their results would be lost, as on a passive node.
package xCAT_schema::xcatha_guard;
use strict;
no warnings;

our %tabspec = ();
my @ask = (${ask.map(perlString).join(', ')});
my %configures_service = map { $_ => 1 } qw(${serviceNames.flatMap(commandsConfiguring).join(' ')});
my %loads_client_late = map { $_ => 1 } qw(xdsh xdcp genimage);

# Returns why a command must not run, or nothing. On the active node, a client leaves that to xcatd.
sub refusal {
    my ($command, $asks_xcatd) = @_;
    local ($!, $?, $_, $/);
    local $SIG{CHLD} = 'DEFAULT';
    my @attached = glob(${perlString(`${runStateDirectory()}/${runRecords.attachedData}*`)});
    return if @attached && ($asks_xcatd || !$configures_service{$command});
    # An xcatd may outlive the removal.
    return if !-e __FILE__;
    open(my $child, '-|', @ask, $command, defined &main::plugin_command ? 'in-xcatd' : ()) or return;
    my $cause = join(' ', split(' ', <$child>));
    close($child);
    return $? >> 8 == ${refusalCode} ? "xcatha: $command was not run, because $cause" : ();
}

sub exit_if_refused {
    my $refusal = refusal(@_) or return;
    print STDERR "Error: $refusal\\n";
    exit 1;
}

# For a client of another host's xcatd. With options such as -B and -c, xdsh uses this host's tables all the same.
sub guard_tables {
    my ($command, $open_table) = (shift, \\&xCAT::Table::new);
    *xCAT::Table::new = sub {
        exit_if_refused($command);
        &$open_table;
    };
}

# For an xcatd that the cluster has not started, such as the one that an upgrade of xCAT leaves running.
sub guard_requests {
    my $plugin_command = \\&main::plugin_command;
    *main::plugin_command = sub {
        my ($command, $connection, $callback) = ($_[0]{command}[0], @_[ 1, 2 ]);
        my $refusal = refusal($command) or return &$plugin_command;
        my %error = (error => [$refusal], errorcode => [1]);
        return $connection ? main::send_response({ %error, serverdone => [undef] }, $connection) : $callback && $callback->(\\%error);
    };
}

INIT {
    # Only root, who owns this file, can write the tables, or see whether this node is active.
    return if !-o __FILE__ || $ENV{${callerVariable}};
    my $is_xcatd = defined &main::plugin_command;
    my $asks_xcatd = !$is_xcatd && $INC{'xCAT/Client.pm'} && !$ENV{XCATBYPASS};
    my $command = $is_xcatd ? 'xcatd' : $0 =~ s{.*/}{}r;
    # The request may be for the active node.
    return if $asks_xcatd && $ENV{XCATHOST};
    return guard_tables($command) if $loads_client_late{$command} && $ENV{XCATHOST} && !$ENV{XCATBYPASS};
    exit_if_refused($command, $asks_xcatd);
    guard_requests() if $is_xcatd && !$INC{${perlString(flushHookFile)}};
}

1;
`;
}

/** "require" and "do" would load this file again. */
const clientText = `# Written by xcatha-setup. Perl loads this file in place of Client.pm, which runs unchanged after xcatha's guard has been loaded.
eval { require(__FILE__ =~ s{xCAT/Client\\.pmc?$}{xCAT_schema/${basename(moduleFile)}}r) };
eval do {
    my $file = __FILE__ =~ s/\\.pmc$/.pm/r;
    open(my $source, '<', $file) or die "$file: $!";
    local $/;
    "#line 1 \\"$file\\"\\n" . <$source>;
} or die $@;
`;

/** The guard's files that are missing or outdated, with their text. Throws system errors. */
export function outdatedGuardFiles(): { readonly file: string; readonly text: string }[] {
  return [
    { file: moduleFile, text: guardModuleText(selfCommand(['guard'])) },
    { file: clientFile, text: clientText },
  ].filter(({ file, text }) => existsSync(dirname(file)) && readLocalFile(file) !== text);
}

/** Throws system errors. */
export async function installCommandGuard(): Promise<void> {
  for (const { file, text } of outdatedGuardFiles()) await replaceFile(file, text, 0o644);
}

/** Throws system errors. */
export function removeCommandGuard(): void {
  for (const file of commandGuardFiles) removeFile(file);
}
