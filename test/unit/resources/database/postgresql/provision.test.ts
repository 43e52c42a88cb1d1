import { test } from 'tap';
import { hbaRule, replaceHbaRules } from '../../../../../lib/resources/database/postgresql/provision';

const mark = ' # ours';

test('a pg_hba.conf rule has a prefix length for an address, but not for a host name', async (t) => {
  const line = (from: string) => hbaRule('xcatadm', from, 'scram-sha-256', mark);
  t.equal(line('10.88.0.1'), 'host xcatdb xcatadm 10.88.0.1/32 scram-sha-256 # ours');
  t.equal(line('fd00:88::1'), 'host xcatdb xcatadm fd00:88::1/128 scram-sha-256 # ours');
  t.equal(line('mn1.xl.test'), 'host xcatdb xcatadm mn1.xl.test scram-sha-256 # ours', 'as corosync may know a node');
});

test("xcatha's pg_hba.conf rules come first, without duplicates, and can be removed again", async (t) => {
  const own = '# comment\nlocal all all peer\n';
  const lines = ['10.0.0.1', '10.0.0.1', '10.0.0.2'].map((from) => hbaRule('xcatadm', from, 'md5', mark));
  const opened = replaceHbaRules(own, [mark], lines);
  t.equal(opened, `${lines[0]}\n${lines[2]}\n${own}`);
  t.equal(replaceHbaRules(opened, [mark], lines), opened, 'adding them again changes nothing');
  t.equal(replaceHbaRules(opened, [' # of others'], []), opened);
  t.equal(replaceHbaRules(opened, [mark], []), own);
});
