import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import type { MachineOptions } from '../agents/machine';

// The simulated node on which each release has written its sample, and on which today's code opens it.

export const adminsLine = '10.0.0.9 printer';
export const nodeLine = '10.0.0.11 node1 node1.cluster';

/** The node's own disk before xcatha. */
export const ownFiles: Readonly<Record<string, string>> = {
  '/etc/hosts': '127.0.0.1 localhost\n10.0.0.1 mn1\n',
  '/etc/resolv.conf': 'nameserver 10.0.0.254\n',
  '/etc/nsswitch.conf': 'hosts: dns files\n',
  '/etc/conserver.cf': 'console node1 {\n}\n',
  '/etc/xcat/site.sqlite': 'own',
  '/etc/xcat/policy.sqlite': 'own',
  '/etc/xcat/nodelist.sqlite': 'own',
  '/root/.xcat/client-cred.pem': 'own',
};

/** The key that compute nodes accept. */
export const rootKey = {
  '/root/.ssh/id_rsa': 'first private key\n',
  '/root/.ssh/id_rsa.pub': 'ssh-rsa FIRST root@mn1\n',
};

/** xCAT's data on the shared directory. */
export const sharedFiles: Readonly<Record<string, string>> = {
  '/shared/etc/xcat/site.sqlite': 'shared',
  '/shared/etc/xcat/policy.sqlite': 'shared',
  '/shared/etc/xcat/nodelist.sqlite': 'shared',
  '/shared/root/.xcat/client-cred.pem': 'shared',
  '/shared/tftpboot/xcat/xnba.kpxe': 'shared',
  '/shared/install/postscripts/_ssh/authorized_keys': rootKey['/root/.ssh/id_rsa.pub'],
};

const xcatd = [
  'SSL listener',
  'DB Access',
  'UDP listener',
  'Discovery worker',
  'install monitor',
  'Command log writer',
];
const tables: Readonly<Record<string, string>> = {
  site: '#key,value,comments,disable\n"master","10.0.0.100",,\n"xcatdport","3001",,\n"xcatiport","3002",,\n"domain","cluster",,\n',
  nodelist: '#node,groups\n"node1","all"\n',
};

export const software = {
  units: {
    xcatd: { processes: xcatd.map((title) => `xcatd: ${title}`), ports: [3001, 3002] },
    apache2: { processes: ['/usr/sbin/apache2'], ports: [80] },
    conserver: { processes: ['/usr/sbin/conserver'], ports: [782] },
  },
  programs: {
    lsxcatd: () => 'dbengine=SQLite\n',
    tabdump: ([table = '']) => tables[table] ?? '',
    nodels: () => 'node1\n',
    'xcat-vip': () => '',
    sync: () => '',
    cp: (args) => {
      const [from = '', to = ''] = args.slice(-2);
      writeFileSync(to, readFileSync(from));
      return '';
    },
    makeconservercf: () => '',
    makehosts: () => {
      appendFileSync('/etc/hosts', `${nodeLine} \n`);
      return '';
    },
  },
} satisfies MachineOptions;
