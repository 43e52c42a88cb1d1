import { readFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { agent as vip } from '../../../../../agents/xcat-vip';
import { Deadline } from '../../../../../lib/ocf/deadline';
import { noLog } from '../../../../../lib/ocf/log';
import { readdressDaemon } from '../../../../../lib/resources/services/data/daemon-configs';
import { readdressIfValid } from '../../../../../lib/resources/services/data/peer-addresses';
import { correctDhcpConfiguration } from '../../../../../lib/resources/services/dhcp/configuration';
import { correctDnsConfiguration } from '../../../../../lib/resources/services/dns/addresses';
import { unknownSite } from '../../../../../lib/xcat/client';
import { machine, type Program, unshareFor } from '../../../agents/machine';

// A configuration is overwritten with new addresses only if its server does not reject the new text.

const [hostIp, virtualIp] = ['10.0.0.1', '10.0.0.100'];
const servers = new Map([[hostIp, virtualIp]]);
const [dhcpFile, dnsFile] = ['/etc/dhcp/dhcpd.conf', '/etc/bind/named.conf'];
const files = {
  [dhcpFile]: `subnet 10.0.0.0 netmask 255.255.255.0 {\n  next-server ${hostIp};\n}\n`,
  [dnsFile]: 'options { };\n',
  '/usr/sbin/dhcpd': '',
  '/usr/bin/named-checkconf': '',
};
const read = (path: string) => readFileSync(path, 'utf8');
const deadline = () => Deadline.in(60_000);

/** A node with the virtual address and a running DHCP server, whose checkers reject any file that contains `rejected`. */
async function node(t: Test, rejected: string) {
  const checker: Program = (args) =>
    read(args.at(-1)).includes(rejected) ? { code: 1, stderr: 'line 1: syntax error' } : '';
  const programs = { unshare: unshareFor({ dhcpd: checker, 'named-checkconf': checker }) };
  const mn1 = machine(t, { files, programs, units: { 'isc-dhcp-server': { processes: ['dhcpd'] } } });
  await mn1.run(vip, 'start', { ip: virtualIp, nic: 'eth0', hostname: 'xcatmn' });
  mn1.systemd.systemctl(['start', 'isc-dhcp-server'], '');
  mn1.changes();
  return mn1;
}

for (const isRejected of [true, false]) {
  const rejected = isRejected ? virtualIp : 'nothing';
  const outcome = isRejected ? 'keeps a file whose new text is rejected' : 'rewrites a file whose new text is accepted';

  test(`the set-up ${outcome}`, async (t) => {
    const mn1 = await node(t, rejected);
    const readdressing = readdressDaemon('isc-dhcp-server', unknownSite, servers, deadline());
    await (isRejected ? t.rejects(readdressing, /dhcpd would reject/) : readdressing);
    t.equal(read(dhcpFile).includes(virtualIp), !isRejected);
    t.equal(mn1.changes().includes('systemctl stop isc-dhcp-server.service'), !isRejected);
    t.strictSame(mn1.systemd.running(), ['isc-dhcp-server']);
  });

  test(`a takeover ${outcome}`, async (t) => {
    await node(t, rejected);
    const file = { path: dhcpFile, text: read(dhcpFile) };
    const text = await readdressIfValid(file, { servers, listeners: servers }, 'dhcpd', {
      deadline: deadline(),
      log: noLog,
    });
    t.equal(text.includes(virtualIp), !isRejected);
  });

  test(`the start of the DHCP server ${outcome}`, async (t) => {
    await node(t, rejected);
    await correctDhcpConfiguration('isc');
    t.equal(read(dhcpFile).includes(virtualIp), !isRejected);
  });

  test(`the start of the name server ${outcome}`, async (t) => {
    await node(t, rejected);
    await correctDnsConfiguration({}, deadline());
    t.equal(read(dnsFile).includes(virtualIp), !isRejected);
  });
}
