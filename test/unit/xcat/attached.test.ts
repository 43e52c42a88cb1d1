import { test } from 'tap';
import {
  attachedBy,
  attachedPlaces,
  attachedSet,
  attachedSets,
  forgetAttached,
  namesOfPath,
  rememberAttached,
  requireOnSharedData,
} from '../../../lib/xcat/attached';

test("of several attached data sets, the one with /etc/xcat is xCAT's", async (t) => {
  process.env.HA_RSCTMP = t.testdir();
  t.equal(attachedSet(), undefined);
  t.doesNotThrow(() => requireOnSharedData('/var/lib/mysql'), 'nothing is attached');
  rememberAttached('a-first', { directory: '/more', attachments: [{ path: '/srv/extra', source: '/more/srv/extra' }] });
  t.equal(attachedSet()?.directory, '/more', 'the only one');
  const attachments = ['/install', '/etc/xcat'].map((path) => ({ path, source: `/shared${path}` }));
  rememberAttached('xcat-shareddata', { directory: '/shared', attachments });
  t.equal(attachedSet()?.directory, '/shared');
  t.equal(attachedBy('a-first')?.directory, '/more');
  t.equal(attachedBy('never-here'), undefined);
  t.strictSame(
    attachedSets('xcat-shareddata').map(({ directory }) => directory),
    ['/more'],
  );
  t.doesNotThrow(() => requireOnSharedData('/srv/extra/db'), 'a path on any attached set is accepted');
  t.throws(() => requireOnSharedData('/var/lib/mysql'), /is not on the shared directory/);
  t.strictSame(namesOfPath('/srv/extra/db'), ['/srv/extra/db', '/more/srv/extra/db']);
  t.equal(attachedPlaces().length, 6);
  forgetAttached('xcat-shareddata');
  t.equal(attachedBy('xcat-shareddata'), undefined);
  t.equal(attachedSet()?.directory, '/more');
});
