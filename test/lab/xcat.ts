import { restoreLabels } from './guest/selinux';
import { network } from './network';
import type { LabNode } from './node';

/** What /etc/profile.d/xcat.sh sets for a login. */
export const xcatEnvironment = {
  XCATROOT: '/opt/xcat',
  PATH: '/opt/xcat/bin:/opt/xcat/sbin:/opt/xcat/share/xcat/tools:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
};

/** The address under which xCAT is installed: the host's own, as at a site in production, or the virtual one, as xCAT's HA manual says. */
export type XcatAddress = 'own' | 'virtual';

/**
 * Configures a freshly laid-out xCAT on a node, and gives the node ssh host keys of its own. xcatd is left running and enabled at boot, as
 * its package does. Does nothing on a node without xCAT, or whose xCAT is configured already. Throws when xcatd does not answer afterwards.
 */
export async function installXcat(node: LabNode, address: XcatAddress, signal?: AbortSignal): Promise<void> {
  const has = async (path: string) => (await node.exec(['test', '-e', path])).code === 0;
  if (!(await has('/opt/xcat/sbin/xcatconfig')) || (await has('/etc/xcat/site.sqlite'))) return;

  // All nodes come from one image, and so would their keys. An RSA key of the default size takes seconds to make.
  const rsaKey = 'ssh-keygen -q -t rsa -b 2048 -N "" -f /etc/ssh/ssh_host_rsa_key';
  await node.run(['sh', '-ec', `rm -f /etc/ssh/ssh_host_*; ${rsaKey}; ssh-keygen -A`]);
  await node.run(['systemctl', '--quiet', 'enable', 'xcatd']);
  const configure = () =>
    node.run(['xcatconfig', '-i'], { env: xcatEnvironment, timeoutMs: 600_000, ...(signal && { signal }) });
  await (address === 'own' ? configure() : withVirtualAddress(node, configure));
  await restoreLabels(node, ['/etc', '/install', '/root', '/tftpboot']);
  if (await has('/etc/apache2/conf-available/xcat.conf.apach24')) await enableApacheConf(node);
  // A container has no NFS: a site that exports nothing. A server that cannot run would be degraded for ever.
  if (await has('/run/host/container-manager')) await node.run(['truncate', '--size=0', '/etc/exports']);
  await mustAnswer(node);
}

/** Runs a task while the node holds the virtual address and host name. */
async function withVirtualAddress(node: LabNode, task: () => Promise<unknown>): Promise<void> {
  const resolvConf = await node.readFile('/etc/resolv.conf');
  const address = `${network.vip}/${network.prefix}`;
  await node.run(['ip', 'address', 'add', address, 'dev', 'eth0', 'label', 'eth0:0']);
  await node.run(['hostname', network.vipHostname]);
  await node.writeFile('/etc/resolv.conf', `nameserver ${network.vip}\nsearch ${network.domain}\n`);
  await task();
  await node.writeFile('/etc/resolv.conf', resolvConf);
  await node.run(['hostname', node.name]);
  await node.run(['ip', 'address', 'delete', address, 'dev', 'eth0']);
}

/** xcatconfig succeeds and xcatd is active even if no client can connect, for example without certificates. */
async function mustAnswer(node: LabNode): Promise<void> {
  const { code, stdout, stderr } = await node.exec(['tabdump', 'site'], { env: xcatEnvironment, timeoutMs: 120_000 });
  if (code === 0 && stdout.includes('"master"')) return;
  const said = (stderr || stdout).trim() || 'nothing';
  throw new Error(
    `${node.name}: xCAT does not answer after its configuration: tabdump site ended with ${code} and said ${said}`,
  );
}

// xCAT's package for Debian does this after its files are there.
async function enableApacheConf(node: LabNode): Promise<void> {
  const source = '/etc/apache2/conf-available/xcat.conf.apach24';
  await node.run(['ln', '-s', '-f', source, '/etc/apache2/conf-enabled/xcat.conf']);
  await node.run(['a2enmod', '-q', 'headers']);
  await node.run(['systemctl', 'try-reload-or-restart', 'apache2']);
}
