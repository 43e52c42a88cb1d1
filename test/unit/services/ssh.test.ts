import { test } from 'tap';
import { parseSshdSettings } from '../../../lib/host/sshd';
import { sshFiles, sshRules } from '../../../lib/services/ssh';

function taken(addresses: string[], ...listeners: string[]): string[] {
  const rules = sshRules(addresses, parseSshdSettings(listeners.map((one) => `listenaddress ${one}\n`).join('')));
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
