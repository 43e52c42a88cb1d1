import type { Deadline } from '../../ocf/deadline';
import { failureCause, run } from './run';

export interface LoadedModules {
  readonly loaded: readonly string[];
  /** The first module that did not load, with Perl's error. */
  readonly failure?: { readonly name: string; readonly error: string } | undefined;
  /** The Perl files and shared libraries that were read. */
  readonly files: readonly string[];
}

/** Modules may print, so our lines are marked. */
const loader = String.raw`
  $| = 1;
  my ($goes_on, @names) = @ARGV;
  @ARGV = ();
  for my $name (@names) {
    my $file = "$name.pm" =~ s{::}{/}gr;
    if (eval { require $file; 1 }) { print "\n#loaded $name\n"; next }
    print "\n#failed $name $@\n";
    last unless $goes_on;
  }
  open(my $maps, '<', '/proc/self/maps');
  print "\n#file $_" for values %INC, map { m{ (/.*)} } <$maps>;
  print "\n#done\n";`;

/** Loads modules in one Perl process, up to the first failure or `all` of them. @throws Error if Perl itself does not run. */
export async function loadPerlModules(
  names: readonly string[],
  { directory, all }: { readonly directory: string; readonly all: boolean },
  deadline: Deadline,
): Promise<LoadedModules> {
  const result = await run('perl', ['-I', directory, '-e', loader, all ? '1' : '0', ...names], { deadline });
  const marked = (mark: string) => result.stdout.match(new RegExp(`(?<=^#${mark} ).+`, 'gm')) ?? [];
  if (!/^#done$/m.test(result.stdout)) throw new Error(`perl does not run: ${failureCause(result)}`);
  const [, name, error = ''] = /^(\S+) (.*?)(?: in @INC| at \S+ line|$)/.exec(marked('failed')[0] ?? '') ?? [];
  const failure = name === undefined ? undefined : { name, error };
  return { loaded: marked('loaded'), failure, files: [...new Set(marked('file'))] };
}

export function perlString(text: string): string {
  return `'${text.replace(/['\\]/g, '\\$&')}'`;
}

type Setting = string | number | readonly string[];

/**
 * Gives a value to each variable that a Perl file declares with a line such as `my $name; # setting`. A list becomes an array, or the keys
 * of a hash. @throws Error unless `settings` has exactly those names.
 */
export function withSettings(source: string, settings: Readonly<Record<string, Setting>>): string {
  const unused = new Set(Object.keys(settings));
  const text = source.replace(/^my ([$@%])(\w+); # setting$/gm, (_line, sigil: string, name: string) => {
    if (!unused.delete(name)) throw new Error(`the Perl setting ${name} has no value`);
    const values = [settings[name]].flat().map((value) => perlString(String(value)));
    if (sigil === '$') return `my $${name} = ${values[0]};`;
    return `my ${sigil}${name} = ${sigil === '%' ? 'map { $_ => 1 } ' : ''}(${values.join(', ')});`;
  });
  if (unused.size > 0) throw new Error(`the Perl file has no setting ${[...unused].join(', ')}`);
  return text;
}
