import { readFileSync } from 'node:fs';
import type { Test } from 'tap';
import { getLease } from '../cluster/clients/dhcp-client';
import { defineImage, image, provision } from '../cluster/sites/diskless-image';
import { check } from '../cluster/support/check-results';
import type { Site } from '../cluster/support/site';
import type { LabNode } from '../lab';
import { waitFor, waitUntil } from '../lab/processes';

// What a pair under SELinux must do. Many denials are not logged, so these ask the services and do not rely on the log.

export const limit = { timeoutMs: 600_000 };
export const sh = (node: Pick<LabNode, 'run'>, script: string) => node.run(['bash', '-lec', script], limit);

const computeNode = { name: 'cn1', address: '10.88.0.11', mac: '52:54:00:00:00:11' };
const bootFile = `xcat/xnba/nodes/${computeNode.name}`;
export const imageRoot = `${image.directory}/rootimg`;
/** The types of some files of an installed system. The policy has no contexts for an image's root, so a lost one does not come back. */
const imageTypes = { '.': 'root_t', etc: 'etc_t', 'etc/shadow': 'shadow_t', 'etc/passwd': 'passwd_file_t' };

/** Has a single host serve a diskless node. */
export async function provisionNode(site: Site, node: LabNode): Promise<void> {
  await defineImage(site, node);
  await sh(node, `mkdir -p ${imageRoot}/etc; cd ${imageRoot}; echo root | tee etc/shadow etc/passwd`);
  await labelImage(node);
  await provision(site, node, computeNode.name);
}

export async function labelImage(node: LabNode): Promise<void> {
  const commands = Object.entries(imageTypes).map(([path, type]) => `chcon system_u:object_r:${type}:s0 ${path}`);
  await sh(node, [`cd ${imageRoot}`, ...commands].join('\n'));
}

/** Like assertAnswers, and each daemon must run in its own domain. */
export async function assertServes(t: Test, site: Site, node: LabNode, address: string = site.lab.vip): Promise<void> {
  await assertAnswers(t, site, node, address);
  await assertDomains(t, site, node);
}

/** Asserts that a node, and no other, serves at an address, and that the image's labels are as they were. */
export async function assertAnswers(t: Test, site: Site, node: LabNode, address: string): Promise<void> {
  t.strictSame(await holdersOf(site, address), [node.name], `${address} is on ${node.name} alone`);
  const ask = async (...argv: string[]) => {
    const { stdout, stderr } = await site.lab.outside.exec(argv);
    return stdout + stderr;
  };
  const get = (url: string) => ask('curl', '--silent', '--show-error', '--fail', '--max-time', '60', url);
  const name = `${computeNode.name}.${site.lab.domain}`;
  t.equal(await ask('dig', '+short', '+time=20', `@${address}`, name), `${computeNode.address}\n`, 'DNS');
  const lease = await getLease(site, computeNode.mac).catch(String);
  t.has(lease, { address: computeNode.address, nextServer: address }, 'DHCP');
  t.match(await get(`tftp://${address}/${bootFile}`), image.name, 'TFTP');
  t.match(await get(`http://${address}/tftpboot/${bootFile}`), image.name, 'HTTP, /tftpboot');
  t.equal(await get(`http://${address}/install/postscripts/syslog`), '#!/bin/sh\n', 'HTTP, /install');
  t.match(await site.xcat(node, 'lsxcatd', '-d'), `dbengine=${site.engine.word}`, 'xcatd');

  const labels = await sh(node, `cd ${imageRoot}; stat --format=%C ${Object.keys(imageTypes).join(' ')}`);
  t.strictSame(labels.match(/\w+_t\b/g), Object.values(imageTypes), "the image's labels are unchanged");
}

async function holdersOf({ lab }: Site, address: string): Promise<string[]> {
  const holders: string[] = [];
  for (const node of lab.nodes.filter((node) => node.hasPower()))
    if ((await node.run(['ip', '-oneline', 'address'])).includes(` ${address}/`)) holders.push(node.name);
  return holders;
}

async function assertDomains(t: Test, site: Site, node: LabNode): Promise<void> {
  const expected = {
    named: ['named_t'],
    dhcpd: ['dhcpd_t'],
    httpd: ['httpd_t'],
    'in.tftpd': ['tftpd_t'],
    'xcatd: ssl': ['xcat_t'],
    ...(site.engine.name === 'postgresql' && { postmaster: ['postgresql_t'] }),
  };
  // xcatha starts its own TFTP server as IN.tftpd.
  const processes = (await node.run(['ps', '-e', '-o', 'label,comm'])).toLowerCase().split('\n');
  const domainsOf = (program: string) =>
    new Set(processes.filter((line) => line.includes(` ${program}`)).map((line) => line.split(':')[2]));
  const found = Object.fromEntries(Object.keys(expected).map((program) => [program, [...domainsOf(program)]]));
  t.strictSame(found, expected, 'each daemon runs in its own domain');
}

/** systemd reports a path unit as active even if it may not watch the file. */
export async function assertWatched(t: Test, node: LabNode, file: string, service: string): Promise<void> {
  const show = (property: string) => node.run(['systemctl', 'show', '--value', `--property=${property}`, service]);
  const started = () => show('InactiveExitTimestampMonotonic');
  const before = await started();
  const hasStarted = async () => {
    // Again each time, because systemd ignores events while the service runs.
    await sh(node, `truncate --size=+0 ${file}`);
    return (await started()) !== before;
  };
  await t.resolves(waitUntil(hasStarted, 60_000, `${service} starts`), `a write to ${file} starts ${service}`);
}

/** `sync` starts chpasswd from xcatha's domain, with its input on a socket. It enters a confined domain, and succeeds if it gets no input. */
export async function assertChpasswdReads(t: Test, node: LabNode): Promise<void> {
  const script = `import socket, subprocess
ours, theirs = socket.socketpair()
ours.sendall(b'no-such-user:x\\n')
ours.shutdown(socket.SHUT_WR)
print(subprocess.run(['chpasswd', '-e'], stdin=theirs, stdout=theirs, stderr=theirs).returncode)`;
  const code = await node.run(['runcon', '-t', 'unconfined_service_t', 'env', 'python3', '-c', script]);
  t.equal(code, '1\n', 'chpasswd reads what xcatha sends it');
}

/** The findings of `check` about SELinux that are not in order. */
export async function selinuxFindings(node: LabNode): Promise<string[]> {
  const findings = await waitFor(
    async () => (await check(node)).filter(({ id }) => id.includes('selinux')),
    (found) => found.every(({ state }) => state !== 'unknown'),
    'the checks of SELinux have their facts',
    120_000,
  );
  if (findings.length === 0) throw new Error('check has no rule about SELinux');
  return findings.filter(({ state }) => state !== 'ok').map(({ id, evidence }) => `${id}: ${evidence}`);
}

/** Denials that Debian's programs cause under this policy without xcatha. */
const debiansOwnDenials = [
  // At each boot.
  /\{ audit_control \}.* comm="systemd" /,
  // pam_motd, at each login.
  / comm="sshd" name="motd\.dynamic/,
];

/** What SELinux has refused on a guest. The console's log covers all boots. */
export function enforcedDenials(node: LabNode): string[] {
  const lines = readFileSync(node.consoleLog, 'utf8').match(/(avc: +denied|op=security_).*/g) ?? [];
  const enforced = lines.filter((line) => !line.includes('permissive=1'));
  const unexpected = enforced.filter((line) => !debiansOwnDenials.some((pattern) => pattern.test(line)));
  return [...new Set(unexpected.map((line) => line.replace(/ (pid|ino)=\d+/g, '')))];
}

/** The permissive domains of the policy that a guest's kernel has loaded. */
export async function permissiveDomains(node: LabNode): Promise<string[]> {
  const script = `import setools
print(*sorted(str(type) for type in setools.SELinuxPolicy('/sys/fs/selinux/policy').types() if type.ispermissive))`;
  return (await node.run(['python3', '-c', script])).trim().split(' ');
}

/** The modules of a guest's policy store, and all that has been changed in it with semanage. */
export function policyChanges(node: LabNode): Promise<string> {
  const changes = 'cat /etc/selinux/targeted/contexts/files/file_contexts.{subs,local}';
  const local = "find /var/lib/selinux/targeted/active -maxdepth 1 -name '*.local' -exec cat {} +";
  return sh(node, `semodule --list-modules=full; { ${changes}; ${local}; } | sed '/^#/d; /^$/d'`);
}
