import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';

const lib = '../../../../../lib';
const configuration = (domain: string) => `subnet 10.0.0.0 netmask 255.255.255.0 {
  next-server 10.0.0.1;
  option domain-name "${domain}";
}
`;

/** Runs the hook of dhcpd's unit on a file for old.test, and returns its text afterwards. */
async function afterHook(t: Test, whileChecking: (path: string) => void): Promise<string> {
  const path = join(t.testdir({ 'dhcpd.conf': configuration('old.test') }), 'dhcpd.conf');
  const { correctDhcpConfiguration } = t.mockRequire(`${lib}/resources/services/dhcp/configuration`, {
    [`${lib}/resources/services/dhcp/dhcpd`]: { iscConfPaths: [path] },
    [`${lib}/resources/vip/state`]: { virtualAddressesHere: () => [{ ip: '10.0.0.100', prefix: 24 }] },
    [`${lib}/host/network/addresses`]: { nicAddresses: async () => [{ ip: '10.0.0.1', prefix: 24 }] },
    [`${lib}/resources/services/data/checkers`]: { checkNewConfig: async () => whileChecking(path) },
  });
  await correctDhcpConfiguration('isc');
  return readFileSync(path, 'utf8');
}

test('the hook corrects the DHCP configuration if there is no concurrent write', async (t) => {
  t.match(await afterHook(t, () => {}), /next-server 10\.0\.0\.100;.*old\.test/s);
});

test('a file that is rewritten while the checker runs keeps its new text, and is corrected too', async (t) => {
  const text = await afterHook(t, (path) => writeFileSync(path, configuration('new.test')));
  t.match(text, /next-server 10\.0\.0\.100;.*new\.test/s);
});
