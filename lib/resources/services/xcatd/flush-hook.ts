import { rmSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { removeFile, replaceFile } from '../../../host/files/atomic-file';
import { readLocalFile } from '../../../host/files/local-file';
import { perlString } from '../../../host/programs/perl';
import { openFiles } from '../../../host/programs/processes';
import { runOk } from '../../../host/programs/run';
import { selfCommand } from '../../../host/programs/self';
import { runFiles } from '../../../host/run-state';
import type { Deadline } from '../../../ocf/deadline';
import { configurationDirectory } from '../../../xcat/layout';
import { makednsMark } from '../dns/main-files';
import { filesHookText } from './files-hook';
import { holdHookText } from './request-hold';
import { tftpHookText } from './tftp-hook';

// A Perl module that makes xCAT flush a command's result before it reports success (docs/xcat.md, section 11). A plugin could not do
// that, because the plugins of a command run in parallel. It also refuses commands on a host that is not ready for them.

/** xcatd and every program that opens xCAT's tables load the modules in this directory. */
export const flushHookFile = '/opt/xcat/lib/perl/xCAT_schema/xcatha.pm';
const moduleDirectory = dirname(flushHookFile);

/** With this exit code, `updateHosts` refuses a command, and prints why. */
export const refusalCode = 75;

/** The commands that write files which the next active node needs. */
export const commandsNeedingFlush = [
  ...['nodeset', 'rinstall', 'winstall', 'makehosts', 'makedns', 'makedhcp'],
  ...['mknb', 'copycds', 'genimage', 'packimage'],
  // The last request of a genimage whose client has built the image itself.
  'saveimgdata',
];

/** The commands that look up the nodes' addresses in /etc/hosts. */
export const commandsReadingHosts = ['makedns', 'makedhcp'];

interface HookSettings {
  /** Runs after one of `commandsNeedingFlush`, with its name. */
  readonly flush: readonly string[];
  /** Runs before one of `commandsReadingHosts` or `commandsUsingFiles`, with its name. Any exit code but `refusalCode` is ignored. */
  readonly updateHosts: readonly string[];
  /** The commands that need the names or the key which the start could not restore. */
  readonly refused?: readonly string[];
}

/** `tables`: the directory of the SQLite files. */
export function flushHookText(
  { flush, updateHosts, refused = [] }: HookSettings,
  tables = configurationDirectory,
): string {
  return `# Written by xcatha while this host is the active management node. It defines no table: it makes xCAT's commands wait until their
# results would survive a power cut. See ocf_xcat_xcat-services(7).
# Refused commands: ${refused.join(' ')}
package xCAT_schema::xcatha;
use strict;
no warnings;
use IO::Handle;

our %tabspec = ();
our $request;
my %writes_files = map { $_ => 1 } qw(${commandsNeedingFlush.join(' ')});
my @flush = (${flush.map(perlString).join(', ')});
my %reads_hosts = map { $_ => 1 } qw(${commandsReadingHosts.join(' ')});
my @update_hosts = (${updateHosts.map(perlString).join(', ')});
my $tables = ${perlString(tables)};
my $loading_process = $$;
my $hooked;

# Returns an error message, or nothing.
sub flush_result {
    my ($command, $began) = @_;
    local ($!, $?, $_, $/);
    local $SIG{CHLD} = 'DEFAULT';
    my $failed = 'xcatha: a power cut may lose the result of this command';
    if ($writes_files{$command}) {
        # This file may outlive xcatha.
        return if grep { m{^/} && !-e } @flush;
        open(my $child, '-|', @flush, $command) or return "$failed: $flush[0]: $!";
        my $cause = join(' ', split(' ', <$child>));
        return close($child) ? () : "$failed: " . ($cause || "wait status $?");
    }
    # SQLite commits by deleting its journal, and does not flush the deletion.
    return if (stat $tables)[9] < $began - 1;
    return flush_tables() ? () : "$failed: $tables: $!";
}

# Returns why a request must not run, or nothing. A node that has been installed asks for nodeset without a certificate.
sub refusal {
    my ($command, $user) = ($_[0]{command}[0], ($_[0]{_xcat_authname} || [])->[0]);
    return if !defined $user;
    # The start replaces this file when it has restored more.
    local ($!, $_, $/);
    open(my $module, '<', __FILE__) or return;
    my ($refused) = <$module> =~ /^# Refused commands:(.*)/m;
    return if !grep { $_ eq $command } split(' ', $refused);
    return "xcatha: $command was not run, because this host lacks the management node's entries in /etc/hosts or root's ssh key;"
      . ' xcatha-setup status shows the cause';
}

# Waits until DNS and DHCP have their files, and until /etc/hosts has lost the restored lines that a recent edit replaces.
# For a command that uses local files, has those settled. Returns why the command must not run, or nothing.
sub update_hosts {
    my ($command, @words) = @_;
    local ($!, $?, $_, $/);
    local $SIG{CHLD} = 'DEFAULT';
    open(my $child, '-|', @update_hosts, $command, @words) or return;
    my $cause = join(' ', split(' ', <$child>));
    close($child);
    return $? >> 8 == ${refusalCode} ? "xcatha: $command was not run, because $cause" : ();
}

sub flush_tables {
    open(my $directory, '<', $tables) or return 1;
    return $directory->sync;
}

# Runs makedns -n with a mark that lasts from the deletion of the zones, before which it stops named, until it reports success. Nothing
# else shows that: the plugin returns after an error too, and xcatd carries on when it has killed a plugin.
sub with_mark {
    my $plugin_command = shift;
    my $mark = "$tables/${basename(makednsMark)}";
    # Under the name that xcatd uses, so that it is not loaded again. It loads the two modules below.
    eval { require "$::XCATROOT/lib/perl/xCAT_plugin/ddns.pm" };
    my ($stop, $send) = (xCAT::Utils->can('stopservice'), xCAT::SvrUtils->can('sendmsg'));
    return &$plugin_command unless $stop && $send;
    my $has_deleted;
    local *xCAT::Utils::stopservice = sub {
        $has_deleted = open(my $file, '>', $mark);
        close($file) and flush_tables();
        &$stop;
    };
    local *xCAT::SvrUtils::sendmsg = sub {
        my $is_complete = $has_deleted && $_[0] =~ /^DNS setup is completed/;
        unlink($mark) and flush_tables() if $is_complete && !flush_result('makedns');
        &$send;
    };
    &$plugin_command;
}

${holdHookText()}
# In xcatd, the client exits when it receives "serverdone".
INIT {
    return unless defined &main::plugin_command && defined &main::send_response;
    my ($plugin_command, $send_response) = (\\&main::plugin_command, \\&main::send_response);
    *main::plugin_command = sub {
        my ($command, $connection, $callback) = ($_[0]{command}[0], @_[ 1, 2 ]);
        # A plugin's own requests belong to a command that has been admitted.
        my $refusal = !$request && (refusal($_[0]) || await_hold($_[0]));
        $refusal ||= update_hosts($command) if $reads_hosts{$command};
        my $words = !$request && words_if_unsettled($_[0]);
        $refusal ||= update_hosts($command, @$words) if $words;
        if ($refusal) {
            my %error = (error => [$refusal], errorcode => [1]);
            return $connection ? $send_response->({ %error, serverdone => [undef] }, $connection) : $callback && $callback->(\\%error);
        }
        local $request = [ $command, time ];
        my @options = $command eq 'makedns' && ref $_[0]{arg} ? @{ $_[0]{arg} } : ();
        # A slave (-s) gets its zones from the master.
        my $rebuilds_zones = grep(/^(-[a-zA-Z]*n|--n)/, @options) && !grep(/^(-[a-zA-Z]*s|--s)/, @options);
        $rebuilds_zones ? with_mark($plugin_command, @_) : &$plugin_command;
    };
    *main::send_response = sub {
        my ($response, @connection) = @_;
        my $problem = $request && $response->{serverdone} && flush_result(@$request);
        $send_response->({ error => [$problem], errorcode => [1] }, @connection) if $problem;
        &$send_response;
    };
    # The open file tells "xcatha-setup check" that this xcatd flushes.
    open($hooked, '<', __FILE__);
}

# chtab, and any command with XCATBYPASS, work without xcatd.
END {
    return if $hooked || $$ != $loading_process;
    my $problem = flush_result($ENV{XCATBYPASS} ? $0 =~ s{.*/}{}r : '', $^T) or return;
    print STDERR "Error: $problem\\n";
    $? ||= 1;
}

${filesHookText()}
${tftpHookText}
1;
`;
}

/** An xcatd that starts afterwards loads it. @throws as runOk; system errors. */
export async function installFlushHook(refused: readonly string[], deadline: Deadline): Promise<void> {
  const text = flushHookText({
    flush: selfCommand(['flush', '--once']),
    updateHosts: selfCommand(['update-hosts']),
    refused,
  });
  if (readLocalFile(flushHookFile) === text) return;
  const copiedFile = join(runFiles.moduleCopy, basename(flushHookFile));
  if (isCopyMounted()) return replaceFile(copiedFile, text);
  // An earlier module must stop refusing commands, even if the new one cannot be written.
  if (refused.length === 0) removeFile(flushHookFile);
  try {
    await replaceFile(flushHookFile, text);
  } catch (error) {
    if (refused.length === 0) throw error;
    rmSync(runFiles.moduleCopy, { force: true, recursive: true });
    await runOk('cp', ['--archive', `${moduleDirectory}/.`, runFiles.moduleCopy], { deadline });
    await replaceFile(copiedFile, text);
    // Read-only, because a module that the site adds to the copy would be lost.
    await runOk('mount', ['--bind', '-o', 'ro', runFiles.moduleCopy, moduleDirectory], { deadline });
  }
}

/** @throws as runOk; system errors. */
export async function removeFlushHook(deadline: Deadline): Promise<void> {
  if (isCopyMounted()) await runOk('umount', ['--lazy', moduleDirectory], { deadline });
  rmSync(runFiles.moduleCopy, { force: true, recursive: true });
  removeFile(flushHookFile);
}

function isCopyMounted(): boolean {
  const [copy, visible] = [runFiles.moduleCopy, moduleDirectory].map((path) =>
    statSync(path, { throwIfNoEntry: false }),
  );
  return copy !== undefined && copy.dev === visible?.dev && copy.ino === visible.ino;
}

/** Whether this process of xcatd has loaded the module, which may have been replaced since. */
export function hasFlushHook(pid: number): boolean {
  return openFiles(pid).some(({ target }) => /\/xCAT_schema\/xcatha\.pm( \(deleted\))?$/.test(target));
}
