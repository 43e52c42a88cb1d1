import { test } from 'tap';
import {
  attachedDataSets,
  attachedPathsAndSources,
  clearAttachedDataSet,
  dataSetInUse,
  dataSetOfResource,
  pathAliases,
  recordAttachedDataSet,
  requireOnSharedData,
} from '../../../lib/xcat/attached-data';

test("of several attached data sets, the one with /etc/xcat is xCAT's", async (t) => {
  process.env.HA_RSCTMP = t.testdir();
  t.equal(dataSetInUse(), undefined);
  t.doesNotThrow(() => requireOnSharedData('/var/lib/mysql'), 'nothing is attached');
  recordAttachedDataSet('a-first', {
    directory: '/more',
    attachments: [{ path: '/srv/extra', source: '/more/srv/extra' }],
  });
  t.equal(dataSetInUse()?.directory, '/more', 'the only one');
  const attachments = ['/install', '/etc/xcat'].map((path) => ({ path, source: `/shared${path}` }));
  recordAttachedDataSet('xcat-shareddata', { directory: '/shared', attachments });
  t.equal(dataSetInUse()?.directory, '/shared');
  t.equal(dataSetOfResource('a-first')?.directory, '/more');
  t.equal(dataSetOfResource('never-here'), undefined);
  t.strictSame(
    attachedDataSets('xcat-shareddata').map(({ directory }) => directory),
    ['/more'],
  );
  t.doesNotThrow(() => requireOnSharedData('/srv/extra/db'), 'a path on any attached set is accepted');
  t.throws(() => requireOnSharedData('/var/lib/mysql'), /is not on the shared directory/);
  t.strictSame(pathAliases('/srv/extra/db'), ['/srv/extra/db', '/more/srv/extra/db']);
  t.equal(attachedPathsAndSources().length, 6);
  clearAttachedDataSet('xcat-shareddata');
  t.equal(dataSetOfResource('xcat-shareddata'), undefined);
  t.equal(dataSetInUse()?.directory, '/more');
});
