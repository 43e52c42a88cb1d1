// The boot loaders for which nodeset and mknb write scripts (docs/xcat.md, section 6). All paths are below the TFTP directory.

/** The language of a loader's scripts. */
export type ScriptSyntax = 'ipxe' | 'pxelinux' | 'grub2' | 'petitboot' | 'yaboot';

export interface Loader {
  /** The values of noderes.netboot that select it. */
  readonly methods: readonly string[];
  /** It holds the scripts of nodes and networks, and what the site has added to them. */
  readonly directory?: string;
  /** Where nodeset writes a node's script, under the node's name. */
  readonly nodes?: string;
  /** Where mknb writes the scripts with which the unknown machines of each network start a discovery. */
  readonly networks?: readonly string[];
  /** A loader without one has no states: a node's link in `nodes` leads to the installer. */
  readonly syntax?: ScriptSyntax;
  /** Matches the further names of a node's script, if they are in the TFTP directory itself. */
  readonly topLinks?: RegExp;
  /** A node's links to the loader, which DHCP names. The node boots from its disk only without them. */
  readonly loaderLinks?: (node: string) => readonly string[];
}

export const loaders: readonly Loader[] = [
  {
    methods: ['ipxe'],
    directory: 'xcat/ipxe',
    nodes: 'xcat/ipxe/nodes',
    networks: ['xcat/ipxe/nets'],
    syntax: 'ipxe',
  },
  {
    methods: ['xnba'],
    directory: 'xcat/xnba',
    nodes: 'xcat/xnba/nodes',
    networks: ['xcat/xnba/nets'],
    syntax: 'ipxe',
  },
  {
    methods: ['pxe', 'vsmppxe'],
    directory: 'pxelinux.cfg',
    nodes: 'pxelinux.cfg',
    // The firmware of POWER and s390x reads this language too.
    networks: ['pxelinux.cfg', 'pxelinux.cfg/p', 'pxelinux.cfg/s390x'],
    syntax: 'pxelinux',
  },
  {
    methods: ['grub2', 'grub2-http', 'grub2-tftp'],
    directory: 'boot/grub2',
    nodes: 'boot/grub2',
    networks: ['boot/grub2'],
    syntax: 'grub2',
    loaderLinks: (node) => [`boot/grub2/grub2-${node}`, `boot/grub2/grub2-${node}.efi`],
  },
  {
    methods: ['petitboot'],
    directory: 'petitboot',
    nodes: 'petitboot',
    syntax: 'petitboot',
    topLinks: /^[0-9A-F]{8}$/,
  },
  {
    methods: ['yaboot'],
    directory: 'etc',
    nodes: 'etc',
    networks: ['etc'],
    syntax: 'yaboot',
    topLinks: /^yaboot\.conf/,
    loaderLinks: (node) => [`yb/node/yaboot-${node}`],
  },
  { methods: ['nimol'], directory: 'vios/nodes', nodes: 'vios/nodes' },
  // DHCP gives a switch the URL of its installer, and a guest of z/VM is started through its reader.
  { methods: ['onie'] },
  { methods: ['zvm'] },
];

/** The values of noderes.netboot that xcatha knows. */
export const bootMethods: readonly string[] = loaders.flatMap(({ methods }) => methods);

/** Whether a node's boot files are understood. Without a method, nodeset writes none. */
export function isKnownBootMethod(netboot: string): boolean {
  return netboot === '' || bootMethods.includes(netboot);
}

export const loaderDirectories: readonly string[] = loaders.flatMap(({ directory }) => directory ?? []);

/** Here nodeset writes the nodes' precreated postscripts, which no loader reads. */
export const postscriptsDirectory = 'mypostscripts';

export const networkScriptDirectories: readonly string[] = loaders.flatMap(({ networks = [] }) => networks);

/** mknb names a script after its network: ADDRESS_PREFIX, or the leading digits in hexadecimal. Both find and JavaScript read this pattern. */
export const networkScriptName = '([0-9A-Fa-f.:]+_[0-9]+(\\.[a-z]+)?|(grub\\.cfg-)?[0-9A-Fa-f]{1,8})';

const networkScriptPath = new RegExp(`^(${networkScriptDirectories.join('|')})/${networkScriptName}$`);

/** Whether mknb may have written the file at this path below the TFTP directory. */
export function isNetworkScript(path: string): boolean {
  return networkScriptPath.test(path);
}
