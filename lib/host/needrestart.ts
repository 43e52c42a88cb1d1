import type { Deadline } from '../ocf/deadline';
import { isInstalled, runForOutput, runOk } from './programs/run';

// needrestart runs after apt, and can restart every service that still uses an old library.

const configuration = '/etc/needrestart/needrestart.conf';
const queryMs = 10_000;

/**
 * Prints the units that the configuration lets needrestart restart without asking. needrestart cannot be asked, because it lists only what
 * is outdated now. Its configuration is Perl code, which also reads conf.d.
 */
const unitFilter = String.raw`
  my ($file, $default_mode, @units) = @ARGV;
  our %nrconf = (restart => $default_mode);
  do $file;
  die $@ if $@;
  exit if $nrconf{restart} ne 'a';
  my %choices = %{ $nrconf{override_rc} || {} };
  for my $unit (@units) {
    my $name = "$unit.service";
    next if grep { $name =~ $_ } @{ $nrconf{blacklist_rc} || [] };
    my @matching = grep { $name =~ $_ } keys %choices;
    print "$unit\n" if @matching ? grep { $choices{$_} } @matching : !$nrconf{defno};
  }`;

/** Those of these services that needrestart would restart after an upgrade of a library. @throws Failure as runOk. */
export async function autoRestartedUnits(units: readonly string[], deadline: Deadline): Promise<string[]> {
  if (!isInstalled('needrestart') || !isInstalled('apt-config')) return [];
  const options = { deadline, timeoutMs: queryMs };
  const hook = /needrestart\/apt-pinvoke.*/.exec(await runForOutput('apt-config', ['dump'], options))?.[0];
  if (hook === undefined) return [];
  // From Ubuntu 24.04 on, apt's hook has this option, which changes the default from asking to restarting.
  const defaultMode = hook.includes(' -m u') ? 'a' : 'i';
  const { stdout } = await runOk('perl', ['-e', unitFilter, configuration, defaultMode, ...units], options);
  return stdout.split('\n').filter((line) => units.includes(line));
}
