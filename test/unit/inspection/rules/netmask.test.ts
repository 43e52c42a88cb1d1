import { test } from 'tap';
import { findingText } from '../../../../lib/findings/finding';
import {
  netmaskChangeProblem,
  netmaskFinding,
  netmaskWarning,
  networkRowFindings,
} from '../../../../lib/inspection/rules/netmask';
import { checked, goodFacts, passiveFacts } from '../../commands/check/samples';
import { printed } from '../../support';

const on = (nic: string, ip: string, prefix: number) => ({ nic, ip, prefix, label: undefined });
const main = (prefix?: number) => ({ id: 'xcat-vip', ip: '10.0.0.100', nic: 'eth0', prefix });
const further = (prefix: number, id = 'xcat-vip-10.1.0.100') => ({ id, ip: '10.1.0.100', nic: 'eth1', prefix });
const finding = printed(netmaskFinding);

test("check warns on either node whose netmask is not the virtual address's, and finds nothing else", async (t) => {
  const addresses = (...known) => ({ addresses: { known } });
  const active = await goodFacts(addresses(on('eth0', '10.88.0.2', 23), on('eth0', '10.88.0.100', 24)));
  const passive = await passiveFacts(addresses(on('eth0', '10.88.0.1', 23)));
  for (const facts of [active, passive]) {
    const found = checked(facts).filter(({ state }) => state !== 'ok' && state !== 'skipped');
    t.match(found, [
      { id: 'group-parameters', state: 'warning', evidence: /^10.88.0.100 has \/24, but eth0 has \S+\/23/ },
    ]);
  }
});

test('one command corrects all addresses, whether their prefixes are too short or too long', async (t) => {
  const held = [on('eth0', '10.0.0.1', 23), on('eth1', '10.1.0.1', 24)];
  t.match(finding([main(24), further(23)], held), /: xcatha-setup --netmask 23 --extra-vip 10.1.0.100\/24,eth1$/);
  t.match(finding([main(23), further(23)], held), /^10.1.0.100 has .*: xcatha-setup --extra-vip 10.1.0.100\/24,eth1$/);
  t.match(finding([main(23), further(23, 'bmc-vip')], held), /resource (param|update) bmc-vip .*cidr_netmask.24$/);
});

test('another virtual address in the network does not count as the own one', async (t) => {
  const second = { id: 'xcat-vip-10.0.0.101', ip: '10.0.0.101', prefix: 24 };
  const held = [on('eth0', '10.0.0.100', 24), on('eth0', '10.0.0.101', 24), on('eth0', '10.0.0.1', 23)];
  t.match(finding([main(24), second], held), /--netmask 23 --extra-vip 10.0.0.101\/23,eth0$/);
});

test('an address without cidr_netmask is judged by the prefix with which it runs', async (t) => {
  const own = on('eth0', '10.0.0.1', 23);
  t.equal(finding([main()], [own]), undefined);
  t.match(finding([main()], [own, on('eth0', '10.0.0.100', 24)]), /^10.0.0.100 has \/24/);
});

test('a host prefix, an interface without an address, and one of several own prefixes are no finding', async (t) => {
  const six = { id: 'xcat-vip-fd00--100', ip: 'fd00::100', nic: 'eth0' };
  const held = [on('eth0', '10.0.0.2', 16), on('eth0', '10.0.0.1', 24), on('eth0', 'fd00::1', 64)];
  for (const address of [main(32), main(24), further(24), { ...six, prefix: 128 }, { ...six, prefix: 64 }])
    t.equal(finding([address], held), undefined, `${address.ip}/${address.prefix}`);
  t.match(finding([{ ...six, prefix: 32 }], held), /--extra-vip fd00::100\/64,eth0$/);
});

test("a row of xCAT's networks table with the former netmask is reported, unless another row has the new one", async (t) => {
  const address = { ip: '10.0.1.100', prefix: 23 };
  const held = [on('eth0', '10.0.1.1', 23), on('eth0', '10.0.1.100', 23)];
  const former = { netname: 'prov', net: '10.0.1.0', mask: '255.255.255.0' };
  const rowFindings = (...rows) => printed(networkRowFindings)([address], held, rows);
  t.match(rowFindings(former), [/: chdef -t network -o prov net=10.0.0.0 mask=255.255.254.0;/]);
  t.strictSame(rowFindings(former, { netname: 'new', net: '10.0.0.0', mask: '255.255.254.0' }), []);
  t.strictSame(rowFindings({ netname: 'relayed', net: '10.5.0.0', mask: '255.255.0.0' }), []);
});

test("the set-up's warning names the prefix length to give", async (t) => {
  const warning = netmaskWarning(on('eth0', '10.0.0.100', 24), [on('eth0', '10.0.0.1', 23)]);
  t.match(warning && findingText(warning), /give --netmask 23$/);
});

test('a node that is set up may change the netmask to its own, and to no other', async (t) => {
  const own = [on('eth0', '10.0.0.1', 23)];
  const change = (from: number | undefined, to: number, isNew = false) =>
    printed(netmaskChangeProblem)(on('eth0', '10.0.0.100', to), from, own, isNew);
  t.equal(change(24, 23), undefined);
  t.equal(change(24, 24), undefined, 'a run without a change');
  t.equal(change(undefined, 32, true), undefined, 'the first node');
  t.match(change(23, 24), /^--netmask is 24 here, and the virtual address has \/23: give --netmask 23;/);
  t.match(change(24, 23, true), /on a node that is set up$/);
});
