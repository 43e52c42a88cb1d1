import { join } from 'node:path';
import { test } from 'tap';
import { loadPerlModules } from '../../../../lib/host/programs/perl';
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
