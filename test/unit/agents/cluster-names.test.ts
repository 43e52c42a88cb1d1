import { readFileSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { agent as vip } from '../../../agents/xcat-vip';
import { addressesOfName } from '../../../lib/host/names/name-service';
import { Deadline } from '../../../lib/ocf/deadline';
import { restoreClusterHostLines, restoreVirtualNames } from '../../../lib/resources/services/data/cluster-names';
import { type Machine, machine } from './machine';

const address = { ip: '10.0.0.100', hostname: 'xcatmn' };
const generated = '127.0.0.1 localhost\n10.0.0.11 cn1 cn1.cluster \n';
const cib = `<cib><configuration><resources><primitive id="fence"><instance_attributes id="a">
  <nvpair id="b" name="ip" value="MN2-bmc"/><nvpair id="c" name="password_script" value="/root/printer"/>
</instance_attributes></primitive></resources></configuration></cib>`;

const hosts = () => readFileSync('/etc/hosts', 'utf8');

/** An active node on which makehosts has replaced `before` with `after`. */
async function afterMakehosts(t: Test, before: string, after: string): Promise<Machine> {
  const files = {
    '/etc/hosts': before,
    '/etc/corosync/corosync.conf': '# not the printer\nnodelist {\nnode {\nring0_addr: mn2\n}\n}\n',
  };
  const mn1 = machine(t, { files, programs: { cibadmin: () => cib } });
  await mn1.run(vip, 'start', address);
  writeFileSync('/proc/self/mountinfo', '2 1 0:40 / /shared rw - nfs4 filer:/xcat rw\n');
  writeFileSync('/etc/hosts.xcatbak', hosts());
  writeFileSync('/etc/hosts', after);
  return mn1;
}

async function keepNames(): Promise<void> {
  await restoreClusterHostLines(Deadline.in(60_000));
  await restoreVirtualNames(0, Deadline.in(60_000));
}

test('after makehosts -n, the virtual host name resolves until the address stops', async (t) => {
  const mn1 = await afterMakehosts(t, generated, generated);
  await keepNames();
  t.strictSame(addressesOfName(hosts(), 'xcatmn'), [address.ip]);
  t.equal((await mn1.run(vip, 'monitor', address)).code, 0);
  await mn1.run(vip, 'stop', address);
  await keepNames();
  t.equal(hosts(), generated);
});

test('after makehosts -n, only the /etc/hosts lines that the cluster uses are restored, without duplicates', async (t) => {
  const used = '10.0.0.100 xcatmn\n10.0.0.2\tmn2.cluster mn2 # peer\n10.0.0.62 mn2-BMC\n10.0.0.5 filer\n';
  await afterMakehosts(t, `${used}10.0.0.70 printer\n`, generated);
  await keepNames();
  await keepNames();
  t.equal(hosts(), generated + used);
});

test('a cluster node to which makehosts gives a new address does not get its old line back', async (t) => {
  await afterMakehosts(t, '10.0.0.2 mn2 peer\n', '10.0.0.3 mn2 mn2.cluster \n');
  await keepNames();
  t.strictSame(addressesOfName(hosts(), 'mn2'), ['10.0.0.3']);
});

test('an /etc/hosts that a killed makehosts has emptied stays empty', async (t) => {
  await afterMakehosts(t, '10.0.0.2 mn2\n', '');
  await keepNames();
  t.equal(hosts(), '');
});
