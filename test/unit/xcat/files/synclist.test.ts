import { test } from 'tap';
import { imageSynclists } from '../../../../lib/readiness/comparison/scope';
import { synclistSources } from '../../../../lib/xcat/files/synclist';
import { policyUsers } from '../../../../lib/xcat/files/users';

const synclist = `# accounts -> nodes
/etc/passwd -> /etc/passwd
/etc/a.conf   /etc/b.conf -> (cn1,rack2) /etc/
/srv/site/* -> /opt/site/
/srv//tree/ -> /opt/tree/
/etc/{group,gshadow} -> /etc/
not a rule

EXECUTE:
/srv/site/reload.post
EXECUTEALWAYS:
/srv/always.sh now
APPEND:
/srv/motd -> /etc/motd
/srv/no-arrow
MERGE:
/srv/shadow -> /etc/shadow
/etc/passwd -> /etc/passwd
`;
const sources = [
  ...['/etc/passwd', '/etc/a.conf', '/etc/b.conf', '/srv/site/*', '/srv/tree', '/etc/group', '/etc/gshadow'],
  ...['/srv/site/reload.post', '/srv/always.sh', '/srv/motd', '/srv/shadow'],
];

test('the sources of all synclist clauses are listed once, without destinations', async (t) => {
  t.strictSame(synclistSources(synclist), sources);
});

test("a BOM, CRLF and tabs do not change a synclist's sources", async (t) => {
  t.strictSame(synclistSources(`\uFEFF${synclist.replaceAll('\n', ' \r\n')}`), sources);
  t.strictSame(synclistSources(synclist.replaceAll(' ', '\t')), sources);
});

test("an image's variables are replaced, and a path that is still unknown is left out", async (t) => {
  // biome-ignore lint/suspicious/noTemplateCurlyInString: xCAT's syntax
  const text = '$TOP/a ${TOP}/b /$OTHER/c relative/d -> /etc/\n';
  t.strictSame(synclistSources(text, 'X=1, TOP=/srv'), ['/srv/a', '/srv/b']);
});

test('an image may have several synclists, and a disabled one has none', async (t) => {
  const images = [{ synclists: '/a.synclist, /b.synclist', environvar: 'X=1' }, { synclists: '/c', disable: '1' }, {}];
  t.strictSame(imageSynclists({ osimage: images }), [
    { path: '/a.synclist', environment: 'X=1' },
    { path: '/b.synclist', environment: 'X=1' },
  ]);
});

test('policyUsers omits root, and users whose rule denies or is disabled', async (t) => {
  const rows = [
    ...['root', 'alice', '*', '', '--help'].map((name) => ({ name, rule: 'allow' })),
    { name: 'bob', rule: 'deny' },
    { name: 'carol', rule: 'allow', disable: 'yes' },
    { name: 'dave', rule: 'allow', disable: 'no' },
  ];
  t.strictSame(policyUsers({ policy: rows }), ['alice', 'dave']);
});
