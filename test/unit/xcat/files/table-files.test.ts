import { test } from 'tap';
import { tableFiles } from '../../../../lib/xcat/files/table-files';

test("noderes.nfsdir names the directory of statelite nodes' roots, which need not be on this host", async (t) => {
  const filesFor = (nfsdir: string) => tableFiles({ noderes: [{ node: 'lite', nfsdir }] });
  t.match(filesFor('/srv/lite/'), [
    { path: '/srv/lite/netboot', namedBy: 'noderes.nfsdir of lite', isData: true, isRequired: false },
  ]);
  t.match(filesFor('//srv/one-root'), [{ path: '/srv/one-root' }]);
  for (const value of ['', 'relative', '|(.*)|/srv/($1)|']) t.strictSame(filesFor(value), [], value);
});
