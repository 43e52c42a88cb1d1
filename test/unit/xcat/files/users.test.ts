import { test } from 'tap';
import { credentialHomes } from '../../../../lib/xcat/files/users';
import { machine } from '../../agents/machine';

test("conserver's credentials count only if the policy table names that user", async (t) => {
  const accounts = 'alice:x:1000:100::/home/alice:/bin/sh\nconserver:x:1001:100::/home/conserver:/bin/sh\n';
  const files = { '/etc/passwd': accounts, '/home/alice/.xcat/ca.pem': '', '/home/conserver/.xcat/ca.pem': '' };
  machine(t, { files, programs: { getent: () => accounts } });
  const users = async (policy) => Object.keys(await credentialHomes({ policy }, [], t.fail));
  t.strictSame(await users([]), ['alice']);
  t.strictSame(await users([{ name: 'conserver', rule: 'allow' }]), ['alice', 'conserver']);
});
