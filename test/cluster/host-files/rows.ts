import { goconserver } from '../../conformance/services/standins';
import type { LabNode } from '../../lab';
import type { Site } from '../support/site';
import { setMeta } from './served';

/** A way to run a daemon behind the cluster's back. */
export interface Row {
  readonly resource: 'xcat-network' | 'xcat-services' | 'xcat-db' | 'xcat-shareddata';
  /** How the resource is taken from the cluster, in order. `moved`: the group moves meanwhile, to a host with older files. */
  readonly how: readonly ('stopped' | 'unmanaged' | 'moved')[];
  /** What the administrator runs then. It must succeed. */
  readonly command: (site: Site) => string;
  /** A text that the command writes to the host's own files, and that must be in `.xcatha/kept` afterwards. */
  readonly kept?: string;
  /** Runs on the active node while the pair is still healthy. */
  readonly prepare?: (site: Site, active: LabNode) => Promise<void>;
  readonly needs?: 'database server' | 'makegocons';
}

/** A host has a configuration of its own only if xCAT has made one there. */
const configureDhcp = "echo 'subnet 10.88.0.0 netmask 255.255.255.0 {}' >/etc/dhcp/dhcpd.conf";

const refused = (command: string) => `${command} 2>&1 | grep 'xcat-network is stopped'`;

/** The last three rows change the DHCP or console server, so they stay last. */
export const rows: Readonly<Record<string, Row>> = {
  'makedns-makedhcp': {
    resource: 'xcat-network',
    how: ['stopped'],
    command: ({ names }) =>
      `${refused('makedns -n')}; ${refused('makedhcp -n')}; systemctl start ${names.named}
      echo "// written meanwhile" >/etc/bind/meanwhile.conf`,
    kept: 'written meanwhile',
  },
  'conserver-on-other-host': {
    resource: 'xcat-services',
    how: ['stopped', 'moved'],
    command: ({ names }) => `grep -q '^console ' /etc/conserver.cf; systemctl start ${names.conserver}`,
    // The other host gets a configuration of its own, which is outdated by the next compute node.
    prepare: async (site, active) => {
      const text = await active.readFile('/etc/conserver.cf');
      await site.other(active).writeFile('/etc/conserver.cf', text);
    },
  },
  named: { resource: 'xcat-network', how: ['stopped'], command: ({ names }) => `systemctl start ${names.named}` },
  dhcpd: {
    resource: 'xcat-network',
    how: ['stopped'],
    command: ({ names }) => `${configureDhcp}; systemctl start ${names.dhcpd}`,
  },
  'web-server': { resource: 'xcat-network', how: ['stopped'], command: ({ names }) => `systemctl start ${names.http}` },
  'edit-without-daemon': {
    resource: 'xcat-network',
    how: ['stopped'],
    command: () => 'echo "# edited meanwhile" >>/etc/default/isc-dhcp-server',
    kept: 'edited meanwhile',
  },
  'stopped-and-unmanaged': {
    resource: 'xcat-network',
    how: ['stopped', 'unmanaged'],
    command: ({ names }) => `${configureDhcp}; systemctl start ${names.named} ${names.dhcpd}`,
  },
  'unmanaged-restart': {
    resource: 'xcat-network',
    how: ['unmanaged'],
    command: ({ names }) => `systemctl restart ${names.named} ${names.dhcpd}; makedns compute; makedhcp compute`,
  },
  'unmanaged-unmount': {
    resource: 'xcat-network',
    how: ['unmanaged'],
    command: ({ names: { named } }) =>
      `systemctl stop ${named}; umount /etc/bind /var/lib/bind; systemctl start ${named}`,
  },
  xcatd: { resource: 'xcat-services', how: ['stopped'], command: () => 'systemctl start xcatd' },
  database: {
    resource: 'xcat-db',
    how: ['stopped'],
    command: ({ engine }) => `systemctl start ${engine.server?.unit}`,
    needs: 'database server',
  },
  'without-shared-data': {
    resource: 'xcat-shareddata',
    how: ['stopped'],
    command: ({ names }) => `${configureDhcp}; systemctl start ${names.named} ${names.dhcpd} ${names.conserver}`,
  },
  kea: {
    resource: 'xcat-network',
    how: ['stopped'],
    command: () => `${refused('makedhcp -n')}; systemctl start kea-dhcp4-server`,
    prepare: async (site, active) => {
      await site.xcat(active, 'chtab', 'key=dhcpbackend', 'site.value=kea');
      await restart(active, 'xcat-network');
    },
  },
  'other-console-server': {
    resource: 'xcat-services',
    how: ['stopped'],
    command: () => 'systemctl start goconserver',
    prepare: installGoconserver,
  },
  goconserver: {
    resource: 'xcat-services',
    how: ['stopped'],
    command: () => 'systemctl start goconserver',
    prepare: async (site, active) => {
      await installGoconserver(site);
      await active.run(['systemctl', 'mask', '--runtime', '--now', site.names.conserver]);
      await site.xcat(active, 'makegocons');
      await restart(active, 'xcat-services');
      await active.run(['systemctl', 'unmask', '--runtime', site.names.conserver]);
    },
    needs: 'makegocons',
  },
};

async function restart(node: LabNode, resource: string): Promise<void> {
  await setMeta(node, resource, 'target-role', 'Stopped');
  await setMeta(node, resource, 'target-role');
}

async function installGoconserver({ lab }: Site): Promise<void> {
  for (const node of lab.nodes)
    if ((await node.exec(['test', '-x', '/usr/bin/goconserver'])).code !== 0) await goconserver.install(node);
}

/** The rows that CI runs. */
export const quickRows: readonly string[] = ['makedns-makedhcp', 'conserver-on-other-host'];
