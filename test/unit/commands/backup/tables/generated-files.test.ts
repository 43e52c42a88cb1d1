import { type Test, test } from 'tap';
import { fileAdvice } from '../../../../../lib/commands/backup/tables/generated-files';
import { remedyText } from '../../../../../lib/findings/remedy';
import { onHost } from '../../../readiness/comparison/hosts';

const keyFile = (secret: string) => `key xcat_key { algorithm hmac-md5; secret "${secret}"; };`;
const passwd = [{ key: 'omapi', username: 'xcat_key', password: 'restored' }];
const files = { '/etc/named.conf': keyFile('restored'), '/etc/dhcp/dhcpd.conf': keyFile('restored') };

function advice(t: Test, changed: string, fileSettings: object, other = {}, created = '2020-01-01') {
  const plan = { fileSettings, path: '/backup', backup: { created, files: ['xcat.tar'] } };
  return onHost(t, 'mn1', { files: { ...files, ...other } }, async () => remedyText(fileAdvice([changed], plan)));
}

test('a configuration is made anew only if its key differs from the restored one', async (t) => {
  const changed = 'passwd.omapi/xcat_key';
  t.equal(await advice(t, changed, { passwd }), '');
  const ofDhcp = await advice(t, changed, { passwd }, { '/etc/dhcp/dhcpd.conf': keyFile('sesame') });
  t.match(ofDhcp, /^DHCP has another omapi key.*makedhcp -n/);
  t.notMatch(ofDhcp, /makedns|sesame/);
  t.match(await advice(t, changed, {}), /makedns -n.*makedhcp -n/, 'the backup has no key');
  for (const [key, value] of [
    ['dhcpomapialgorithm', 'hmac-sha256'],
    ['dhcpomapikeyname', 'other'],
  ])
    t.match(await advice(t, `site.${key}`, { passwd, site: [{ key, value }] }), /makedns -n.*makedhcp -n/, key);
});

test('other settings matter only to a configuration that uses them, and was written after the backup', async (t) => {
  t.match(
    await advice(t, 'site.forwarders', {}),
    /^the configuration of DNS .* site\.forwarders.*makedns -n(?!.*makedhcp)/,
  );
  t.equal(await advice(t, 'site.forwarders', {}, {}, '2999-01-01'), '');
  t.equal(await advice(t, 'site.maxssh', {}), '');
});

test('the missing keys of a zone are taken from the backup', async (t) => {
  const zone = [{ sshkeydir: '/etc/xcat/sshkeys/z1/.ssh' }];
  t.match(await advice(t, 'zone', { zone }), /tar -xf \/backup\/xcat\.tar .* \.\/etc\/xcat\/sshkeys\/z1\/\.ssh/);
  t.equal(await advice(t, 'zone', { zone }, { '/etc/xcat/sshkeys/z1/.ssh/id_rsa': '' }), '');
});
