import { writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { Deadline } from '../../../../lib/ocf/deadline';
import {
  makeRootKeysPermanent,
  restoreRootKeys,
  revertRootKeys,
  savePendingRootKeys,
  saveRootKeys,
} from '../../../../lib/resources/saved-state/root-keys';
import { savedStateIn } from '../../../../lib/resources/saved-state/saved-state';
import { recordAttachedDataSet } from '../../../../lib/xcat/attached-data';
import { machine } from '../../agents/machine';
import { recordingLog } from '../../support';

const key = '/root/.ssh/id_rsa';
const accepted = { private: 'accepted', public: 'ssh-rsa ACCEPTED root@mn2\n' };
const own = { [key]: 'own', [`${key}.pub`]: 'ssh-rsa OWN root@mn1\n', '/etc/ssh/ssh_config.d/site.conf': 'site' };

/** A node whose own key the compute nodes do not accept. `sshFiles` returns the files of ssh on its disk. */
function node(t: Test, more: Readonly<Record<string, string>> = {}) {
  const shared = {
    '/install/postscripts/_ssh/authorized_keys': accepted.public,
    '/shared/.xcatha/luggage/root-keys.json': JSON.stringify({ id_rsa: accepted }),
  };
  const mn1 = machine(t, { files: { ...own, ...shared, ...more } });
  const isOfSsh = ([path]: [string, string]) => /^\/(root\/\.ssh|etc\/ssh)\//.test(path);
  return {
    mn1,
    log: recordingLog(),
    savedState: savedStateIn('/shared', Deadline.in(60_000)),
    sshFiles: () => Object.fromEntries(Object.entries(mn1.files()).filter(isOfSsh)),
  };
}

test("a key that was changed on the active node is kept by the stop, and so is the node's own", async (t) => {
  const { savedState, log, sshFiles } = node(t);
  await restoreRootKeys(savedState, log);
  writeFileSync(key, 'new');
  await revertRootKeys(log);
  t.match(sshFiles(), { [key]: 'new', '/root/.ssh/.id_rsa.xcatha-before': 'own' });
  t.match(log.lines.at(-1), 'original key is /root/.ssh/.id_rsa.xcatha-before');
});

test('no key is replaced while an original that an earlier run has set aside is in the way', async (t) => {
  const aside = { '/root/.ssh/.id_rsa.xcatha-local': 'earlier' };
  const { savedState, log, sshFiles } = node(t, aside);
  await t.rejects(restoreRootKeys(savedState, log), /\.id_rsa\.xcatha-local is in the way/);
  t.strictSame(sshFiles(), { ...own, ...aside });
  t.match(log.lines[0], /^warning: .*\.id_rsa\.xcatha-local is in the way/);
  await t.resolves(makeRootKeysPermanent(savedState, log), 'a removal goes on');
});

test('such an original is no error if compute nodes accept another key of this node', async (t) => {
  const further = { '/root/.ssh/id_ecdsa': accepted.private, '/root/.ssh/id_ecdsa.pub': accepted.public };
  const { savedState, log } = node(t, { ...further, '/root/.ssh/.id_rsa.xcatha-local': 'earlier' });
  await t.resolves(restoreRootKeys(savedState, log));
});

test('keys in a /root/.ssh that is itself shared are neither replaced nor saved', async (t) => {
  const further = { '/root/.ssh/id_ecdsa': accepted.private, '/root/.ssh/id_ecdsa.pub': accepted.public };
  const { mn1, savedState, log } = node(t, further);
  recordAttachedDataSet('data', { directory: '/shared', attachments: [{ path: '/root', source: '/shared/root' }] });
  await restoreRootKeys(savedState, log);
  await saveRootKeys(savedState);
  await savePendingRootKeys(savedState);
  t.strictSame(mn1.changes(), []);
});

test("a removal makes the accepted key permanent, keeps the node's own, and deletes only xcatha's settings of ssh", async (t) => {
  const { savedState, log, sshFiles } = node(t);
  await makeRootKeysPermanent(savedState, log);
  await revertRootKeys(log);
  t.strictSame(sshFiles(), {
    ...own,
    [key]: accepted.private,
    [`${key}.pub`]: accepted.public,
    [`${key}.xcatha-before`]: own[key],
    [`${key}.pub.xcatha-before`]: own[`${key}.pub`],
  });
});

const authorizedKeys = '/install/postscripts/_ssh/authorized_keys';

for (const [what, text] of [
  ["another site's", 'ssh-rsa FOREIGN root@other\n'],
  ["this host's own", own[`${key}.pub`]],
  ['an empty file', ''],
]) {
  test(`if the authorized keys are overwritten with ${what}, the working key is installed and stays saved`, async (t) => {
    const { mn1, savedState, log, sshFiles } = node(t, { [authorizedKeys]: text });
    await restoreRootKeys(savedState, log);
    t.equal(sshFiles()[key], accepted.private);
    t.strictSame(JSON.parse(mn1.files()['/shared/.xcatha/luggage/root-keys.json']), { id_rsa: accepted });
  });
}

test('a new key that has been authorized replaces the saved one', async (t) => {
  const renewed = { private: 'renewed', public: 'ssh-rsa RENEWED root@mn2\n' };
  const { savedState, log, sshFiles } = node(t, {
    [authorizedKeys]: renewed.public,
    '/shared/.xcatha/luggage/root-keys-coming.json': JSON.stringify({ id_rsa: renewed }),
  });
  await restoreRootKeys(savedState, log);
  t.equal(sshFiles()[key], renewed.private);
});
