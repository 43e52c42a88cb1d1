import { spawnSync } from 'node:child_process';
import { mkdirSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { flushHookText } from '../../../../../lib/resources/services/xcatd/flush-hook';

// The module runs in Perl, inside minimal imitations of xCAT's programs that print each event in order.

const xcatd = `
sub send_response { my ($response, $socket) = @_; print "$socket: ", join(' ', sort keys %$response), map(" ($_)", @{ $response->{error} }), "\\n" }
sub plugin_command { send_response({ data => ['cn1'] }, $_[1]); send_response({ serverdone => [undef] }, $_[1]) }
$SIG{CHLD} = sub { 1 while waitpid(-1, 1) > 0 };
plugin_command({ command => [$0] }, 'client');
`;

interface Conditions {
  /** The shell commands of the flush. */
  readonly flush?: string;
  /** The shell commands of the update of /etc/hosts. */
  readonly updateHosts?: string;
  readonly refused?: readonly string[];
  readonly isRemoved?: boolean;
  readonly tablesChanged?: boolean;
  readonly env?: Readonly<Record<string, string>>;
}

function perl(
  t: Test,
  command: string,
  program: string,
  { flush = '', updateHosts = '', refused, isRemoved, tablesChanged, env }: Conditions = {},
) {
  const directory = t.testdir({});
  const [module, tables, shell] = ['xcatha.pm', 'tables', "it's a shell"].map((name) => join(directory, name));
  mkdirSync(tables);
  if (!tablesChanged) utimesSync(tables, 0, 0);
  else utimesSync(tables, Date.now() / 1000 + 3600, Date.now() / 1000 + 3600);
  if (!isRemoved) symlinkSync('/bin/sh', shell);
  const programs = { flush: [shell, '-c', `echo flushed >&2; ${flush}`], updateHosts: [shell, '-c', updateHosts] };
  writeFileSync(module, flushHookText({ ...programs, refused }, tables));
  const start = `BEGIN { $0 = shift; require(shift); $| = 1; open(STDERR, '>&', STDOUT); *IO::Handle::sync = sub { print "tables flushed\\n" } }`;
  const { status, stdout } = spawnSync('perl', ['-e', `${start} ${program}`, command, module], {
    env: { PATH: process.env.PATH, MODULE: module, TABLES: tables, ...env },
    encoding: 'utf8',
  });
  return { status, lines: stdout.split('\n').filter(Boolean) };
}

test('xcatd flushes after the output of a command, and before the client is told that it is done', async (t) => {
  for (const command of ['nodeset', 'rinstall', 'makehosts', 'makedns', 'makedhcp'])
    t.strictSame(perl(t, command, xcatd).lines, ['client: data', 'flushed', 'client: serverdone'], command);
});

test('a command that writes images or keys, or that runs makehosts itself, flushes too', async (t) => {
  for (const command of ['imgimport', 'imgcapture', 'liteimg', 'geninitrd', 'addkit', 'mkzone', 'nodeimport', 'snmove'])
    t.strictSame(perl(t, command, xcatd).lines, ['client: data', 'flushed', 'client: serverdone'], command);
});

test('the requests of booting nodes wait for no flush', async (t) => {
  for (const command of ['nextdestiny', 'getpostscript', 'findme', 'discovered', 'updatenodestat'])
    t.strictSame(perl(t, command, xcatd).lines, ['client: data', 'client: serverdone'], command);
});

test('makedns and makedhcp wait for the update of /etc/hosts, and run even if it fails', async (t) => {
  const updateHosts = 'sleep 0.1; echo updated >&2; echo not for the client; exit 1';
  const usual = ['client: data', 'flushed', 'client: serverdone'];
  for (const command of ['makedns', 'makedhcp'])
    t.strictSame(perl(t, command, xcatd, { updateHosts }).lines, ['updated', ...usual], command);
  t.strictSame(perl(t, 'nodeset', xcatd, { updateHosts }).lines, usual, 'nodeset does not wait');
  t.strictSame(perl(t, 'makedns', xcatd, { isRemoved: true }).lines, ['client: data', 'client: serverdone']);
});

/** Has xcatd run a request with these further fields, after `before`. The plugin of `nodeset` makes a request of its own. */
const request = (fields: string, before = '') => `
sub send_response { print "$_[1]: ", join(' ', sort keys %{ $_[0] }), map(" ($_)", @{ $_[0]{error} }), "\\n" }
sub plugin_command {
  print "$_[0]{command}[0] runs\\n";
  plugin_command({ command => ['makedhcp'], _xcat_authname => ['root'] }, undef, sub { send_response($_[0], 'plugin') })
    if $_[0]{command}[0] eq 'nodeset';
}
${before};
plugin_command({ command => [$0], ${fields} }, 'client');
`;
const ofRoot = "_xcat_authname => ['root']";
const lacking = { refused: ['makedns', 'makedhcp', 'nodeset', 'xdsh'] };

test('on a host that lacks the names or the key, a command fails without running', async (t) => {
  for (const command of lacking.refused) {
    const refusal = `client: error errorcode serverdone (xcatha: ${command} was not run, because this host lacks the`;
    t.match(perl(t, command, request(ofRoot), lacking).lines, [refusal], command);
    t.equal(perl(t, command, request(ofRoot)).lines[0], `${command} runs`, 'it runs on a host that has them');
  }
});

test('such a host still serves other commands and the compute nodes', async (t) => {
  for (const command of ['lsxcatd', 'tabdump', 'rpower', 'getdestiny'])
    t.strictSame(perl(t, command, request(ofRoot), lacking).lines, [`${command} runs`]);
  const withoutCertificate = request('_xcat_authname => [undef]');
  t.strictSame(perl(t, 'getpostscript', withoutCertificate, lacking).lines, ['getpostscript runs']);
  t.strictSame(
    perl(t, 'nodeset', request(''), lacking).lines,
    ['nodeset runs', 'makedhcp runs'],
    'after an installation',
  );
});

test('a running xcatd refuses what the module that has replaced its own refuses', async (t) => {
  const replace = `my $text = do { local (@ARGV, $/) = $ENV{MODULE}; <> } =~ s/makedns makedhcp nodeset xdsh/xdsh/r;
    unlink $ENV{MODULE}; open(my $new, '>', $ENV{MODULE}); print $new $text; close $new`;
  t.match(perl(t, 'xdsh', request(ofRoot, replace), lacking).lines, [/xdsh was not run/]);
  t.strictSame(perl(t, 'makedns', request(ofRoot, replace), lacking).lines, ['makedns runs']);
});

test('a wait for DNS and DHCP that ends in a refusal is an error, also within nodeset', async (t) => {
  const late = { updateHosts: 'echo it is late; exit 75' };
  t.strictSame(perl(t, 'makedns', request(ofRoot), late).lines, [
    'client: error errorcode serverdone (xcatha: makedns was not run, because it is late)',
  ]);
  t.strictSame(perl(t, 'nodeset', request(ofRoot), late).lines, [
    'nodeset runs',
    'plugin: error errorcode (xcatha: makedhcp was not run, because it is late)',
  ]);
});

test('a running xcatd stops refusing commands when the module has been removed', async (t) => {
  t.strictSame(perl(t, 'xdsh', request(ofRoot, 'unlink $ENV{MODULE}'), lacking).lines, ['xdsh runs']);
});

/** xcatd runs the plugin in a child, and finishes the request however that has ended. */
const makedns = (args: string, plugin: string) => `
sub marked { print "$_[0]: ", (-e "$ENV{TABLES}/.xcatha-makedns" ? 'marked' : 'unmarked'), "\\n" }
sub xCAT::Utils::stopservice { marked("stop $_[1]") }
sub xCAT::SvrUtils::sendmsg { marked($_[0]) }
sub send_response { marked('done') }
sub plugin_command { fork ? wait : do { ${plugin}; exit }; send_response({}) }
plugin_command({ command => [$0], arg => [qw(${args})] });
`;
const stop = "xCAT::Utils->stopservice('named')";
const complete = "xCAT::SvrUtils::sendmsg('DNS setup is completed')";

test('makedns -n is marked from before it deletes the zones until its result is flushed', async (t) => {
  const ended = ['flushed', 'tables flushed', 'DNS setup is completed: unmarked', 'done: unmarked'];
  for (const args of ['-n', '--new', '-Vn', 'cn1 -n']) {
    const { lines } = perl(t, 'makedns', makedns(args, `${stop}; ${complete}`));
    t.strictSame(lines, ['tables flushed', 'stop named: marked', ...ended]);
  }
});

test('the marker file stays only if makedns -n has deleted the zones and has not completed', async (t) => {
  const earlier = `open(my $mark, '>', "$ENV{TABLES}/.xcatha-makedns")`;
  for (const [what, command, args, plugin, expected] of [
    ['killed', 'makedns', '-n', `${stop}; kill TERM => $$`, 'marked'],
    ['an error', 'makedns', '-n', `${stop}; xCAT::SvrUtils::sendmsg('No reply')`, 'marked'],
    ['killed before the deletion', 'makedns', '-n', 'kill TERM => $$', 'unmarked'],
    ['help after an interrupted run', 'makedns', '-n -h', earlier, 'marked'],
    ['external DNS after an interrupted run', 'makedns', '-n -e', `${earlier}; ${complete}`, 'marked'],
    ['as a slave, which reports no success', 'makedns', '-ns', stop, 'unmarked'],
    ['without -n', 'makedns', '-d cn-n1', stop, 'unmarked'],
    ['another command', 'makedhcp', '-n', stop, 'unmarked'],
  ])
    t.equal(perl(t, command, makedns(args, plugin)).lines.at(-1), `done: ${expected}`, what);
});

test('a flush that fails is an error of the command', async (t) => {
  const error = 'client: error errorcode (xcatha: a power cut may lose the result of this command: no space left)';
  const { lines } = perl(t, 'makehosts', xcatd, { flush: 'echo no space left; exit 1' });
  t.strictSame(lines, ['client: data', 'flushed', error, 'client: serverdone']);
});

test('a module that is left after xcatha was removed fails no command', async (t) => {
  t.strictSame(perl(t, 'nodeset', xcatd, { isRemoved: true }).lines, ['client: data', 'client: serverdone']);
});

test('other commands wait only for the SQLite files, and only if those have changed', async (t) => {
  t.strictSame(perl(t, 'lsxcatd', xcatd).lines, ['client: data', 'client: serverdone']);
  const { lines } = perl(t, 'chdef', xcatd, { tablesChanged: true });
  t.strictSame(lines, ['client: data', 'tables flushed', 'client: serverdone']);
});

test('programs that bypass xcatd flush when they exit, and keep their exit code', async (t) => {
  const env = { XCATBYPASS: '1' };
  t.strictSame(perl(t, 'chtab', 'exit 0', { tablesChanged: true }), { status: 0, lines: ['tables flushed'] });
  t.strictSame(perl(t, '/opt/xcat/sbin/nodeset', 'exit 3', { env }), { status: 3, lines: ['flushed'] });
  t.strictSame(perl(t, 'nodeset', 'fork ? wait : exit', { env }), { status: 0, lines: ['flushed'] }, 'not in children');
  t.match(perl(t, 'nodeset', 'exit 0', { env, flush: 'exit 1' }), { status: 1, lines: ['flushed', /^Error: xcatha/] });
  t.strictSame(perl(t, 'nodeset', 'exit 0'), { status: 0, lines: [] }, 'a client leaves it to xcatd');
});

test('the flush is told which command has run', async (t) => {
  t.match(perl(t, 'makehosts', xcatd, { flush: 'echo after $0 >&2' }).lines.join(), 'after makehosts');
});

test('a write to a table that names files returns its result, whatever its arguments', async (t) => {
  const program = `package xCAT::Table;
    sub commit {}
    sub delEntries { my $self = shift; 'deleted' }
    print bless({ tabname => 'linuximage', autocommit => 1 })->delEntries([{ imagename => 'gpu' }]);`;
  t.match(JSON.stringify(perl(t, 'rmdef', program)), 'deleted');
});
