import { copyFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { setTimeout as setFileTimeout, test } from 'tap';
import { apacheConfiguration } from '../../lib/host/programs/apache';
import { Deadline } from '../../lib/ocf/deadline';

// The real Apache lists its configuration. This runs inside a node's image: see in-image.ts.
setFileTimeout(0);

const listedBy = (program: string) => apacheConfiguration(program, Deadline.in(120_000));

test('the configuration is listed on Debian, and with the script and the directories of SUSE', async (t) => {
  const expected = await listedBy('apache2ctl');
  t.match(expected.virtualHosts, [{ addresses: ['*:80'] }]);

  const splitting = '/usr/sbin/splitting-apache2ctl';
  writeFileSync(splitting, '#!/bin/sh\nexec apache2ctl $@\n', { mode: 0o755 });
  t.strictSame(await listedBy(splitting), expected, 'through a script that splits its arguments');

  mkdirSync('/usr/lib64/apache2-prefork', { recursive: true });
  copyFileSync('/usr/lib/apache2/modules/mod_info.so', '/usr/lib64/apache2-prefork/mod_info.so');
  rmSync('/usr/lib/apache2/modules/mod_info.so');
  t.strictSame(await listedBy(splitting), expected, 'with mod_info in the directory of a multi-processing module');

  rmSync('/usr/lib64/apache2-prefork/mod_info.so');
  await t.rejects(listedBy(splitting), /cannot list its configuration without mod_info/);
});
