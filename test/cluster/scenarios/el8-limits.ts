import type { Test } from 'tap';
import { checkedPrograms, type LabNode, unlistedUses } from '../../lab';
import type { Site } from '../support/site';

// What a scenario asserts on the profile el8.

/** Also fails for a refused call whose failure xcatha has only logged or ignored. */
export async function usesOnlyListed(t: Test, site: Site): Promise<void> {
  for (const node of site.lab.nodes.filter((each) => each.hasPower())) {
    t.strictSame(await unlistedUses(node), [], `xcatha has used only what test/platform lists on ${node.name}`);
  }
}

/** Shows that the profile was watching. It leaves refusals on the node, so it comes last. */
export async function refusesUnlisted(t: Test, node: LabNode): Promise<void> {
  const checked = await checkedPrograms(node);
  // The set-up runs the first, and agents the others: by its path, and through timeout.
  for (const program of ['rsync', 'stat', 'arping']) t.ok(checked.includes(program), `${program} was checked`);
  const calls = ['nsenter --mount --target=1 umount --namespace=1 /none', '/usr/bin/lsns', 'systemctl thaw none'];
  await node.run(['ln', '-s', '/bin/sh', '/root/xcatha']);
  await node.run(['/root/xcatha', '-c', `${calls.join('; ')}; true`]);
  t.strictSame(await unlistedUses(node), ['lsns', 'systemctl thaw', 'umount --namespace=1']);
}

/** Starts sshd on the nodes, and lets the client outside in. */
export async function startSshd({ lab }: Site): Promise<void> {
  await lab.outside.run(['ssh-keygen', '-q', '-N', '', '-t', 'ed25519', '-f', '/root/key']);
  const key = await lab.outside.run(['cat', '/root/key.pub']);
  for (const node of lab.nodes) {
    await node.run(['tee', '--append', '/root/.ssh/authorized_keys'], { input: key });
    await node.run(['systemctl', '--quiet', 'enable', '--now', 'ssh']);
  }
}

/** The client asks for all host keys, as OpenSSH does by default from 8.5 on. From its second login on, it knows the key. */
export async function sshIsQuiet(t: Test, { lab }: Site): Promise<void> {
  const options = ['StrictHostKeyChecking=accept-new', 'UpdateHostKeys=yes', 'BatchMode=yes', 'LogLevel=ERROR'];
  const login = ['ssh', '-i', '/root/key', ...options.flatMap((option) => ['-o', option]), lab.vip, 'true'];
  const { code, stderr } = await lab.outside.exec(login);
  t.strictSame({ code, stderr }, { code: 0, stderr: '' }, 'ssh to the virtual address prints nothing');
}
