import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'tap';
import { loadPerlModules, withSettings } from '../../../../lib/host/programs/perl';
import { Deadline } from '../../../../lib/ocf/deadline';

const modules = { 'Good.pm': 'print "noise"; 1;', 'Needy.pm': 'use Absent::Driver; 1;', 'Fatal.pm': 'kill 9, $$;' };

test('modules are loaded with all that they need, and the first failure is quoted', async (t) => {
  const directory = t.testdir(modules);
  const load = (names: string[], all = false) => loadPerlModules(names, { directory, all }, Deadline.in(120_000));
  const good = await load(['Good', 'Socket']);
  t.match(good, { loaded: ['Good', 'Socket'], failure: undefined });
  t.ok(good.files.includes(join(directory, 'Good.pm')) && good.files.some((file) => file.endsWith('/Socket.so')));
  const { loaded, failure } = await load(['Needy', 'Good']);
  t.same([loaded, failure], [[], { name: 'Needy', error: "Can't locate Absent/Driver.pm" }]);
  t.same((await load(['Needy', 'Good'], true)).loaded, ['Good']);
  await t.rejects(load(['Fatal']), /perl does not run/, 'a crash of perl is an error');
});

const declarations = 'my $text; # setting\nmy @list; # setting\nmy %set; # setting\nmy $other;\n';

test('settings reach Perl unchanged, as a scalar, an array and the keys of a hash', async (t) => {
  const text = "it's $& \\ @home\nmy $other; # setting";
  const source = `${declarations} print join '|', $text, @list, %set, $other // 'undefined'`;
  const program = withSettings(source, { text, list: ['a b', ''], set: ['key'] });
  t.equal(execFileSync('perl', ['-e', program], { encoding: 'utf8' }), `${text}|a b||key|1|undefined`);
});

test('a setting that only one side knows is an error', async (t) => {
  t.throws(() => withSettings(declarations, { text: 1, list: [] }), /setting set has no value/);
  t.throws(() => withSettings(declarations, { text: 1, list: [], set: [], other: 1 }), /has no setting other/);
});
