import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'tap';
import { directReadCommand } from '../../../../lib/host/storage/direct-read';

const mib = 2 ** 20;
const large = Buffer.alloc(5 * mib + 3, 'ab\0\n\u00e4');

function read(path: string, part: 'all' | 'start') {
  const [program, ...args] = directReadCommand(path, part);
  return spawnSync(program, args, { maxBuffer: 8 * mib, env: { PATH: process.env.PATH, LC_ALL: 'C' } });
}

test('a file of any size is read whole, or its start only', async (t) => {
  const top = t.testdir({ large, small: 'text', empty: '' });
  t.ok(read(join(top, 'large'), 'all').stdout.equals(large));
  t.ok(read(join(top, 'large'), 'start').stdout.equals(large.subarray(0, 2 * mib)));
  t.equal(String(read(join(top, 'small'), 'all').stdout), 'text');
  t.equal(read(join(top, 'empty'), 'all').status, 0);
});

test('an error is reported as the system words it', async (t) => {
  const path = join(t.testdir({}), 'absent');
  const { status, stderr } = read(path, 'all');
  t.strictSame([status, String(stderr)], [1, `${path}: No such file or directory\n`]);
});
