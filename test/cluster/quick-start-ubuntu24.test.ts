import type { LabNode } from '../lab';
import { clusterOf } from '../lab/cluster';
import { quickStartTests } from './scenarios/quick-start';
import { type } from './support/backup-steps';
import { installStep } from './support/guide-commands';
import { createCluster, follow } from './support/quick-start-steps';

const waitOnline = '/usr/lib/systemd/systemd-networkd-wait-online';

quickStartTests({
  profile: 'ubuntu24',
  secondNetwork: true,
  packageKind: 'deb',
  drivers: { postgresql: 'libdbd-pg-perl', mariadb: 'libdbd-mysql-perl' },
  restartNetwork: `systemctl restart systemd-networkd systemd-resolved && ${waitOnline}`,

  async isAsInstalled(t, node) {
    await node.run([waitOnline]);
    t.match(await node.run(['networkctl']), /eth0 +ether +routable +configured/);
    t.match(await node.run(['resolvectl', 'dns', 'eth1']), '10.89.0.53');
    t.match(await type(node, '. /etc/profile.d/xcat.sh; tabdump site'), '"forwarders","127.0.0.53"');
    t.equal(await node.run(['systemctl', 'is-active', 'ssh.socket']), 'active\n');
  },

  async install({ lab }) {
    const [discard] = installStep('Create the cluster', 'debian.md');
    const [, , [installPackage]] = installStep('Packages', 'debian.md');
    const prepare = async (node: LabNode) => {
      // As the packages do.
      await node.run(['systemctl', 'start', 'corosync', 'pacemaker']);
      await type(node, `cd /shared && ${installPackage}`);
      // Pacemaker can miss a stop in its first second.
      await clusterOf([node]).waitQuorate({ nodes: ['node1'] });
      await follow(node, discard);
    };
    await Promise.all(lab.nodes.map(prepare));
    await createCluster(lab);
  },
});
