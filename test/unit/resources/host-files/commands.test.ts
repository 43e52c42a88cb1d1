import { test } from 'tap';
import { fileRefusal } from '../../../../lib/resources/host-files/commands';

const lines = [
  ...[
    'updatenode',
    'updatenode -F',
    'updatenode -VF',
    'updatenode --sync',
    'updatenode -S',
    'updatenode -P',
    'updatenode -k',
  ],
  ...[
    'xdcp',
    'xdcp -F',
    'packimage',
    'genimage',
    'nodeset osimage',
    'nodeset boot',
    'nodeset stat',
    'rinstall',
    'xdsh',
  ],
];

function refused(report) {
  return lines.filter((line) => fileRefusal(line.split(' ')[0], line.split(' ').slice(1), report));
}

const inConflict = (use: string) => ({ unsettled: [{ name: '/srv/file', reason: 'differs', uses: [use] }] });

test('only the commands that need a file in conflict are refused', async (t) => {
  const syncing = ['updatenode', 'updatenode -F', 'updatenode -VF', 'updatenode --sync', 'xdcp -F', 'packimage'];
  t.strictSame(refused(inConflict('source')), syncing);
  t.strictSame(refused(inConflict('template')), ['nodeset osimage', 'rinstall']);
  t.strictSame(refused(inConflict('list')), [
    'updatenode',
    'updatenode -S',
    'packimage',
    'genimage',
    'nodeset osimage',
    'rinstall',
  ]);
  t.strictSame(refused(inConflict('credentials')), []);
  t.match(fileRefusal('packimage', [], inConflict('source')), /^\/srv\/file differs/);
});

test('they are refused until the start has compared the files, but not because saving fails', async (t) => {
  t.match(
    fileRefusal('xdcp', ['-F'], { unsettled: [], isUnchecked: true, failure: 'no answer' }),
    /not got.*no answer/,
  );
  t.strictSame(refused({ unsettled: [], failure: 'the storage is full' }), []);
});

test('a command that runs nodeset itself, or copies the files of an image, is refused for those files', async (t) => {
  const commands = ['nodeimport', 'snmove', 'imgexport', 'geninitrd', 'imgimport', 'constructor'];
  const refusedFor = (use: string) => commands.filter((command) => fileRefusal(command, [], inConflict(use)));
  t.strictSame(refusedFor('template'), ['nodeimport', 'snmove', 'imgexport']);
  t.strictSame(refusedFor('plain'), ['nodeimport', 'snmove', 'imgexport', 'geninitrd']);
  t.strictSame(refusedFor('source'), []);
});
