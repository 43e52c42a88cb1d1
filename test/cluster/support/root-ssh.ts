import type { Site } from './site';

/** Lets root log in from each host to the other, as the quick start advises. */
export async function allowRootSsh(site: Site): Promise<void> {
  for (const to of site.lab.nodes) {
    const from = site.other(to);
    await to.run(['systemctl', '--quiet', 'enable', '--now', 'ssh']);
    await to.run(['tee', '-a', '/root/.ssh/authorized_keys'], { input: await from.readFile('/root/.ssh/id_rsa.pub') });
    const hostKey = await to.readFile('/etc/ssh/ssh_host_ed25519_key.pub');
    await from.run(['tee', '-a', '/root/.ssh/known_hosts'], { input: `${to.name} ${hostKey}` });
  }
}
