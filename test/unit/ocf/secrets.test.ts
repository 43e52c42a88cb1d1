import { createHash } from 'node:crypto';
import { test } from 'tap';
import { maskKeys } from '../../../lib/ocf/secrets';

const key = 'cVh3N0xtMlJ0OVp6QjRuS2Q4VnBZczFIZzZKZjNXYUU=';

test('a secret key is masked in any surrounding text', async (t) => {
  const keys = [
    key,
    key.slice(0, -1),
    key.slice(0, 30),
    `secret${key.slice(0, 24)}`,
    'q7/Zx+Lm2Rt9//zB4nKd8w==',
    '/7aZx+Lm2Rt9/zB4nKd8w==',
    'c2VjcmV0MTI=',
    'MIIEvQIBADANBgkqhkiG9w0BAQEFAASCBKcwggSjAgEAAoIBAQC7x2Lm9Rt4Zz8B',
    '9f86d081884c7d659a2feaa0c55ad0',
    '0x9F86D081884C7D659A2FEAA0C55AD015A3BF4F1B',
  ];
  for (const one of keys)
    for (const form of ['%', 'bad % here', "near '%...'", 'key=%;', '"%"', '\x1b[31m%\x1b[0m', '/etc/a.conf:3:%'])
      t.equal(maskKeys(form.replace('%', one)), form.replace('%', '***'), JSON.stringify(form.replace('%', one)));
});

test('a secret key is masked directly after a path or a label such as id', async (t) => {
  for (const before of ['/etc/bind/', '/etc/bind/named.conf', '/etc/bind/x-', 'id "', 'uuid=', 'serial: ', 'digest '])
    for (const one of [key, key.slice(0, 30), 'q7/Zx+Lm2Rt9//zB4nKd8w==', 'q7_Zx-Lm2Rt9aQzB4nKd8w=='])
      t.match(maskKeys(`${before}${one}'`), /^(\/etc\/bind\/[a-z.-]*(q7\/|q7_)?|[a-z]+[ :="]+)\*\*\*'$/, before + one);
});

test('a secret key with a name as its prefix is masked completely', async (t) => {
  for (const name of ['key-', 'xcat_key_'])
    t.match(maskKeys(`${name}q7ZxLm2Rt9zB4nKd8wQp/aGoodEnoughWord==`), /^[a-z_-]*\*\*\*$/, name);
});

test("a short fragment of a key is masked in a parser's error, or if it follows the rest of the key", async (t) => {
  const at = '/etc/kea/kea-dhcp-ddns.conf:2.10-56 (near 6):';
  t.equal(maskKeys(`${at} Invalid control in "cVh3N`), `${at} Invalid control in "***`);
  t.equal(maskKeys(`${key.slice(0, 30)} ${key.slice(30, 38)}`), '*** ***');
});

/** How many of 1000 keys of that size are not masked whole, if `length` characters of each are quoted. */
function missed(bytes: number, length: number, digitsOnly = false, encoding = 'base64'): number {
  const keys = Array.from({ length: 1000 }, (_, seed) => {
    const random = createHash('sha512').update(String(seed)).digest();
    const source = digitsOnly ? Buffer.from(random.toString('base64').replace(/\W/g, '')) : random;
    return source.toString(encoding, 0, bytes).slice(0, length);
  });
  return keys.filter((one) => maskKeys(`near ${one}`) !== 'near ***').length;
}

test('random keys of the usual sizes are masked', async (t) => {
  t.equal(missed(32, 44, true), 0, 'as xCAT generates them, from letters and digits');
  t.equal(missed(32, 30, true), 0, 'as BIND quotes those');
  t.equal(missed(64, 88), 0);
  t.equal(missed(32, 44), 0);
  t.ok(missed(32, 43, false, 'base64url') <= 2, 'in the alphabet for URLs');
  t.ok(missed(32, 30) <= 2, 'a few look like words');
  t.ok(missed(16, 24) <= 2, 'a few look like words');
});

test('names, paths, addresses and ids stay readable', async (t) => {
  const texts = [
    '/install/netboot/rhels8.6/x86_64/compute/rootimg.cpio.gz /opt/xcat/lib/perl/xCAT_plugin/DBobjectdefs.pm',
    '/HADATA/xCATmn01/Db2/etc/xcat /xCATdrbd/etc/my.cnf /tmp/xcatha-Ab3dE9/0 xCAT/NetworkUtils.pm IO/Socket/SSL.pm',
    '/dev/disk/by-id/dm-uuid-LVM-Vcoy23AF5q0BcBE0cB3UqtZrjCk5GUJg /dev/mapper/3600a098038303053453f463045727a69',
    'wwid 3600a098038303053453f463045727a69 (3600a098038303053453f463045727a69) naa.600a098038303053453f463045727a69',
    'fsid=9f86d081884c7d659a2feaa0c55ad015 machine_id: 9f86d081884c7d659a2feaa0c55ad015',
    'UUID=3e6be9de-8139-11d1-9106-a43f08d823a6 SHA256:OwIcQRSmxxN+eSk6nIXYg6Y67C8Vcoy23AF5q0BcBE0',
    'HPCmn01 xCATmn02.Cluster.Example.COM R1C2n3u4 x3000c0s1b0n0 c910f03c05k21 enP2p1s0f0np0/10.0.0.100 enx525400aabbcc',
    '52:54:00:Aa:bB:cc 80:00:02:08:fe:80:00:00:00:00:00:00:00:02:c9:03:00:0a:bc:de fe80::5054:FF:feAa:bBcc%eth0',
    'NetworkManager-wait-online.service postgresql@15-main.service ocf:heartbeat:IPaddr2 [xcatd-certificates]',
    'no ExecStartPre=, PIDFile= or StartLimitIntervalSec= setting; RequiresMountsFor=/a NTPSynchronized=yes',
    'XCATBYPASS=1 restorexCATdb; MySQL/MariaDB/PostgreSQL; DHCP4_CONFIG_LOAD_FAIL D2TsigKey SSLCertificateKeyFile',
    `/etc/named.conf:4: unknown option 'allowRecursion' near "DhcpDdns", 'HPCmn01' and '/xCATdrbd'`,
    'useNFSv4onAIX=0 useNFSv4onAIX= useSSHonAIX="" userID= OpenBMC=',
    'Version 2.19.0 (git commit 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b, built today)',
    'docker-9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08.scope',
    'xcatha-degraded-HPCmn01-R1C2n3u4 HPCmn01_R1C2n3u4_enP2p1s0f0np0 UUID=Vcoy23-AF5q-0BcB-E0cB-3Uqt-ZrjC-k5GUJg',
    '/HADATA/.xcatha/kept/dhcpd-2026-12-29T13-00-00-000Z/etc/dhcp/dhcpd.conf /run/xcatha/tmp-Ab3dE9/etc/kea/kea-dhcp4.conf',
    '/dev/mapper/Samsung_SSD_970_S4EWNX0N123456K serial=S4EWNX0N123456K id="xcat-services-meta_attributes"',
    '/install/custom/ThinkSystemSR650V3/lnvgy_fw_uefi /opt/xCAT-test/xcat_inventory/repodata/9f86d081884c7d659a2feaa0c55ad015-other.xml.gz',
    '123456789012345678901234567890 bytes; internationalization; Donaudampfschifffahrtsgesellschaft',
  ];
  for (const text of texts) t.equal(maskKeys(text), text);
});

test('JSON stays valid if a key follows an escape', async (t) => {
  const masked = maskKeys(JSON.stringify([`\n${key}`, `\x01${key}`, `\\${key}`, `"${key}"`]));
  t.strictSame(JSON.parse(masked), ['\n***', '\x01***', '\\***', '"***"']);
});
