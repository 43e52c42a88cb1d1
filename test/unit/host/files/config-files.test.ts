import { execFileSync } from 'node:child_process';
import { test } from 'tap';
import { readConfigFiles, readIncludes } from '../../../../lib/host/files/config-files';
import { referencedFiles } from '../../../../lib/xcat/files/includes';

/** Files f0, f1, ... of which each names the next. */
const chain = (length: number, text: (next: string) => string) =>
  Object.fromEntries(Array.from({ length }, (_none, at) => [`f${at}`, text(`f${at + 1}`)]));

test('an include that is a FIFO or a device is refused by name; /dev/null is empty', async (t) => {
  const top = t.testdir({ a: 'include "pipe";', b: '<?include "/dev/zero"?>', c: 'include "/dev/null";' });
  execFileSync('mkfifo', [`${top}/pipe`]);
  t.throws(() => readConfigFiles(`${top}/a`), { message: `${top}/pipe is a FIFO, not a regular file` });
  t.throws(() => readConfigFiles(`${top}/b`), /\/dev\/zero is a device/);
  t.equal(readConfigFiles(`${top}/c`).get('/dev/null'), '');
});

test('includes that are nested too deeply are refused with the file and the limit', async (t) => {
  const top = t.testdir(chain(110, (next) => `include "${next}";\n#INCLUDE:${next}#\n`));
  const [main, message] = [`${top}/f0`, `${top}/f101 is nested deeper than the limit of 100 includes`];
  t.throws(() => readConfigFiles(main), { message });
  t.throws(() => [...readIncludes([main], (text) => [`${top}/${text.split('"')[1]}`])], { message });
  const image = { imagename: 'compute', pkglist: main };
  t.same(referencedFiles({ osimage: [image], linuximage: [image] }, []).unread, [message]);
});

test('files that include each other are read once', async (t) => {
  const top = t.testdir({ f0: 'include "f1";', f1: 'include "f0";' });
  t.same([...readConfigFiles(`${top}/f0`).keys()], [`${top}/f0`, `${top}/f1`]);
});
