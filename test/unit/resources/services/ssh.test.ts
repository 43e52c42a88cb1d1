import { readFileSync } from 'node:fs';
import { test } from 'tap';
import { parseSshdSettings } from '../../../../lib/host/sshd';
import { Deadline } from '../../../../lib/ocf/deadline';
import { savedStateIn } from '../../../../lib/resources/saved-state/saved-state';
import {
  installSsh,
  loadSshNftRules,
  savedHostKeys,
  saveHostKeys,
  sshDirectory,
  sshFiles,
  sshNftRules,
  uninstallSsh,
} from '../../../../lib/resources/services/ssh';
import { machine } from '../../agents/machine';

function taken(addresses: string[], ...listeners: string[]): string[] {
  const rules = sshNftRules(addresses, parseSshdSettings(listeners.map((one) => `listenaddress ${one}\n`).join('')));
  return [...rules.matchAll(/daddr (\S+) tcp dport (\d+) fib daddr type local tproxy \w+ to (\S+)/g)].map((match) =>
    match.slice(1).join(' '),
  );
}

test("the nftables rules cover the ports of the host's sshd, on each virtual address", async (t) => {
  t.strictSame(taken(['10.0.0.100', 'fd00::100'], '[::]:22', '0.0.0.0:22', '0.0.0.0:2222'), [
    '10.0.0.100 22 127.0.0.1:10922',
    '10.0.0.100 2222 127.0.0.1:10922',
    'fd00::100 22 [::1]:10922',
  ]);
});

test('a virtual address that sshd does not listen on gets no rule', async (t) => {
  t.strictSame(taken(['10.0.0.100', 'fd00::100', '10.1.0.100'], '10.0.0.1:22', '10.1.0.100:22'), [
    '10.1.0.100 22 127.0.0.1:10922',
  ]);
});

test('keys and certificates are found wherever sshd has them, and are passed as its options', async (t) => {
  const text =
    'hostkeyagent none\nhostkey /srv/key\nhostkeyalgorithms ssh-ed25519\nhostcertificate /srv/key-cert.pub\n';
  t.strictSame(parseSshdSettings(text), { hostKeys: ['/srv/key'], certificates: ['/srv/key-cert.pub'], listeners: [] });
  const files = sshFiles({ keys: ['key'], certificates: ['certificate'] }, ['10.0.0.100']);
  t.strictSame(Object.keys(files), ['ssh_host_1_key', 'ssh_host_1-cert.pub', 'settings']);
  t.match(files.settings, '"-h /etc/ssh/xcatha/ssh_host_1_key -c /etc/ssh/xcatha/ssh_host_1-cert.pub"');
});

for (const [title, named, passed] of [
  ['sshd_config names no key', [], [1, 2]],
  ['sshd_config names the same keys, as on the first node with EL8', ['rsa', 'ed25519'], []],
  ['sshd_config names one of these keys', ['ed25519'], [1]],
  ['sshd_config names the keys of another host', ['other rsa', 'other ed25519'], [1, 2]],
  ['sshd_config names another key first, which sshd would prefer', ['other rsa', 'rsa'], [1, 2]],
] as const) {
  test(`sshd gets each host key of the virtual address once if ${title}`, async (t) => {
    const installed = sshFiles({ keys: ['rsa', 'ed25519'], certificates: ['certificate'] }, ['10.0.0.100']);
    const own = named.map((text, index) => [`/etc/ssh/key${index}`, text]);
    const files = [...Object.entries(installed).map(([name, text]) => [`${sshDirectory}/${name}`, text]), ...own];
    const keys = [`${sshDirectory}/ssh_host_1_key`, `${sshDirectory}/ssh_host_2_key`, ...own.map(([path]) => path)];
    const sshd = () =>
      [...keys.map((path) => `hostkey ${path}`), `hostcertificate ${sshDirectory}/ssh_host_1-cert.pub`].join('\n');
    machine(t, {
      files: { ...Object.fromEntries(files), '/run/xcatha-ssh-keys': 'stale' },
      programs: { sshd, nft: () => undefined },
    });
    await loadSshNftRules();
    const options = [
      ...passed.map((number) => `-h ${sshDirectory}/ssh_host_${number}_key`),
      `-c ${sshDirectory}/ssh_host_1-cert.pub`,
    ];
    t.equal(readFileSync('/run/xcatha-ssh-keys', 'utf8'), `HOST_KEYS="${options.join(' ')}"\n`);
  });
}

const hostKey = { '/etc/ssh/ssh_host_rsa_key': 'own' };

test("an installation deletes the keys that are no longer used, and a removal all of them, but never the host's own", async (t) => {
  const mn1 = machine(t, { files: hostKey, programs: { sshd: () => 'port 22', systemctl: () => '' } });
  const install = (...keys: string[]) => installSsh(sshFiles({ keys, certificates: [] }, []), Deadline.in(60_000));
  await install('rsa', 'ed25519');
  await install('rsa');
  const left = [...Object.keys(hostKey), `${sshDirectory}/settings`, `${sshDirectory}/ssh_host_1_key`];
  t.strictSame(Object.keys(mn1.files()).sort(), left);
  await uninstallSsh(Deadline.in(60_000));
  t.strictSame(mn1.files(), hostKey);
});

test("the saved host keys can be deleted, and root's saved keys stay", async (t) => {
  const files = { '/shared/.xcatha/luggage/root-keys.json': '{}' };
  const mn1 = machine(t, { files });
  const savedState = savedStateIn('/shared', Deadline.in(60_000));
  const keys = { keys: ['rsa'], certificates: [] };
  await saveHostKeys(keys, savedState);
  t.strictSame(await savedHostKeys(savedState), keys);
  await saveHostKeys(undefined, savedState);
  t.strictSame(mn1.files(), files);
});
