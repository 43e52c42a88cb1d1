/** The columns of a table that can name the management node as a server. */
export interface ServerColumns {
  /** The column that identifies a row. */
  readonly key: string;
  /** Those that hold a comma-separated list of servers. */
  readonly lists?: readonly string[];
  /** Those that hold URLs, kernel command lines, HOST:/PATH or arguments of scripts. */
  readonly texts?: readonly string[];
}

/**
 * The columns that can name the management node, by table. Left out are those that describe a physical host, the per-host interfaces
 * (dhcp/attributes.ts), and the settings that single-host-settings.ts reports. docs/addresses.md has the reasons.
 */
export const serverColumns: Readonly<Record<string, ServerColumns>> = {
  site: { key: 'key' },
  networks: {
    key: 'netname',
    lists: ['gateway', 'dhcpserver', 'tftpserver', 'nameservers', 'ntpservers', 'logservers'],
  },
  noderes: {
    key: 'node',
    lists: ['servicenode', 'xcatmaster', 'tftpserver', 'nfsserver', 'monserver', 'nimserver', 'nameservers'],
  },
  nodehm: { key: 'node', lists: ['conserver'] },
  bootparams: {
    key: 'node',
    texts: ['kernel', 'initrd', 'kcmdline', 'addkcmdline', 'dhcpstatements', 'adddhcpstatements'],
  },
  boottarget: { key: 'bprofile', texts: ['kernel', 'initrd', 'kcmdline'] },
  chain: { key: 'node', texts: ['currstate', 'currchain', 'chain', 'ondiscover'] },
  iscsi: { key: 'node', lists: ['server'], texts: ['kernel', 'initrd', 'kcmdline'] },
  linuximage: { key: 'imagename', texts: ['addkcmdline', 'pkgdir', 'otherpkgdir', 'dump'] },
  osimage: { key: 'imagename', texts: ['environvar', 'postscripts', 'postbootscripts'] },
  postscripts: { key: 'node', texts: ['postscripts', 'postbootscripts'] },
  litetree: { key: 'priority', texts: ['directory'] },
  statelite: { key: 'node', texts: ['statemnt'] },
  nics: { key: 'node', texts: ['nicextraparams'] },
  routes: { key: 'routename', lists: ['gateway'] },
  virtsd: { key: 'node', texts: ['location'] },
  vm: { key: 'node', texts: ['storage', 'cfgstore'] },
  vmmaster: { key: 'name', texts: ['storage'] },
};

/** The keys of the site table that can name the management node. */
export const siteColumns = {
  lists: [
    'master',
    'internalmaster',
    'nameservers',
    'ntpservers',
    'logservers',
    'ddnsserver',
    'sharedtftp',
    'nimprime',
  ],
  texts: ['installloc', 'tftpflags', 'ubuntu_apt_mirror'],
};

/** The tables that can name the management node. */
export const serverTables = Object.keys(serverColumns);

export function keyColumnOf(table: string): string {
  return serverColumns[table]?.key ?? 'node';
}
