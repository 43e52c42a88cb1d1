import { existsSync, readdirSync } from 'node:fs';
import { writtenTables } from '../database/written-tables';
import { withTitleOf } from './borrowed-title';

const directory = '/opt/xcat/lib/perl/xCAT_schema';

/** The site's Perl modules that a real xCAT program would load when it starts. */
export function schemaModules(): string[] {
  const names = existsSync(directory) ? readdirSync(directory) : [];
  return names.filter((name) => name.endsWith('.pm')).map((name) => `${directory}/${name}`);
}

/**
 * What a module sees of xCAT's programs. The command itself runs in the double, which begins when Perl has said "go", and closes the
 * input when it is done.
 */
const loading = `BEGIN { $0 = shift; require for @ARGV } 
  sub xCAT::Table::setAttribs {}
  sub xCAT::Table::commit {}
  sub work {
    print 'go';
    open(STDOUT, '>', '/dev/null');
    while (my $line = <STDIN>) {
      my ($table) = $line =~ /^wrote the table (\\w+)$/ or return $line;
      xCAT::Table::setAttribs({ tabname => $table, autocommit => 1 });
    }
    return undef;
  }`;
const programs = {
  client: `${loading} work()`,
  launcher: `${loading} sub plugin_command {} work()`,
  xcatd: `${loading}
    sub send_response { print STDERR "Error: $_\\n" for @{ $_[0]{error} }; $code ||= $_[0]{errorcode}[0] }
    sub xCAT::Utils::stopservice {}
    sub xCAT::SvrUtils::sendmsg {}
    sub plugin_command {
      while (defined(my $line = work())) {
        xCAT::SvrUtils::sendmsg($line);
        xCAT::Utils->stopservice('named') if $line =~ /^Completed getting reverse zones/;
      }
      send_response({ serverdone => [undef] });
    }
    plugin_command({ command => [$0], arg => [split ' ', $ENV{ARGUMENTS}], _xcat_authname => [$ENV{CLIENT_NAME}] }, 'client');
    exit $code`,
};

/**
 * Runs a command while Perl runs the modules' code around it. `work` passes the messages of makedns to `tell`. Returns the command's
 * result unless the modules have kept it from running, and their error if any. `clientName` is from the client's certificate.
 */
export async function withModules<T>(
  modules: readonly string[],
  program: keyof typeof programs,
  [command, ...args]: readonly string[],
  work: (tell: (message: string) => void) => Promise<T>,
  clientName?: string,
): Promise<{ result?: T; error?: string }> {
  // The real daemon keeps a module that has been deleted since its start, but this one cannot load it.
  const present = modules.filter((file) => existsSync(file));
  if (present.length === 0) return { result: await work(() => {}) };
  const perl = Bun.spawn(['perl', '-e', programs[program], command, ...present], {
    stdin: 'pipe',
    stdout: 'pipe',
    stderr: 'pipe',
    env: { ...process.env, ARGUMENTS: args.join(' '), ...(clientName && { CLIENT_NAME: clientName }) },
  });
  const tell = (message: string) => {
    perl.stdin.write(`${message}\n`);
    void perl.stdin.flush();
  };
  const finish = () => {
    for (const table of writtenTables) tell(`wrote the table ${table}`);
    return perl.stdin.end();
  };
  const isAdmitted = (await withTitleOf(perl.pid, perl.stdout.text())) !== '';
  const result = isAdmitted ? await work(tell).finally(finish) : undefined;
  const error = (await perl.stderr.text()).replace(/^Error: /, '').trim();
  return (await perl.exited) === 0 ? { result } : { result, error };
}
