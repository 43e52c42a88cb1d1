import { test } from 'tap';
import { credentialHomes } from '../../../../lib/xcat/files/users';
import { machine } from '../../agents/machine';
import { directoryServer, xcatRelease } from './directory-server';

test("conserver's credentials count only if the policy table names that user", async (t) => {
  const accounts = 'alice:x:1000:100::/home/alice:/bin/sh\nconserver:x:1001:100::/home/conserver:/bin/sh\n';
  const files = { '/etc/passwd': accounts, '/home/alice/.xcat/ca.pem': '', '/home/conserver/.xcat/ca.pem': '' };
  machine(t, { files, programs: { getent: () => accounts } });
  const users = async (policy) => Object.keys(await credentialHomes({ policy }, [], t.fail));
  t.strictSame(await users([]), ['alice']);
  t.strictSame(await users([{ name: 'conserver', rule: 'allow' }]), ['alice', 'conserver']);
});

test('the members of a group in the policy table count if they have a certificate, also those from LDAP', async (t) => {
  const gids = { listed: 100, primary: 500, revoked: 500, uncertified: 500, other: 100 };
  const names = Object.keys(gids);
  const passwd = names.map((name, at) => `${name}:x:${7000 + at}:${gids[name]}::/home/${name}:/bin/sh\n`).join('');
  const issued = (name: string, state = 'V') => `${state}\t470105000000Z\t\t02\tunknown\t/CN=${name}\n`;
  const index = ['xcatmn', 'listed', 'primary', 'other'].map((name) => issued(name)).join('') + issued('revoked', 'R');
  const files = {
    ...xcatRelease('2.20.1'),
    ...Object.fromEntries(names.map((name) => [`/home/${name}/.xcat/ca.pem`, ''])),
    '/etc/xcat/ca/index': index,
  };
  machine(t, { files, programs: { getent: directoryServer({ passwd, group: 'hpc:x:500:listed,root\n' }) } });
  const users = async (rule) => Object.keys(await credentialHomes({ policy: [{ name: '%hpc', ...rule }] }, [], t.fail));
  t.strictSame(await users({ rule: 'allow' }), ['listed', 'primary']);
  t.strictSame(await users({ rule: 'deny' }), []);
  t.strictSame(await users({ rule: 'allow', disable: '1' }), []);
});
