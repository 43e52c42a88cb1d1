/** What a boot loader is told to start. */
export interface BootEntry {
  /** The kernel and the initrd: URLs, or paths on the tftp server. */
  readonly files: readonly string[];
  /** The kernel's command line, by name. */
  readonly parameters: ReadonlyMap<string, string>;
}

/** iPXE expands this variable in scripts, and in the file name that DHCP gives. */
export function withNextServer(text: string, nextServer: string): string {
  return text.replace(/\$\{next-server\}/g, nextServer);
}

/** Reads a script for xNBA or iPXE, as nodeset writes it for netboot=xnba and ipxe. */
export function readIpxeScript(text: string): BootEntry {
  const files = [...text.matchAll(/^\s*imgfetch\b.* (\S+)\s*$/gm)].map(([, url = '']) => url);
  return { files, parameters: parametersOf(/^\s*imgargs kernel (.*)/m.exec(text)?.[1]) };
}

/** Reads a configuration of pxelinux, as nodeset writes it for netboot=pxe. */
export function readPxelinuxConfig(text: string): BootEntry {
  const parameters = parametersOf(/^\s*APPEND (.*)/im.exec(text)?.[1]);
  const files = [/^\s*KERNEL (\S+)/im.exec(text)?.[1], parameters.get('initrd')];
  return { files: files.filter((file) => file !== undefined), parameters };
}

/** The files in which pxelinux looks for its configuration, in order: by MAC, by ever shorter prefixes of the address, the default. */
export function pxelinuxConfigNames(mac: string, address: string): string[] {
  const hex = Buffer.from(address.split('.').map(Number)).toString('hex').toUpperCase();
  const prefixes = [...hex].map((_, index) => hex.slice(0, hex.length - index));
  return [`01-${mac.replaceAll(':', '-')}`, ...prefixes, 'default'].map((name) => `pxelinux.cfg/${name}`);
}

function parametersOf(commandLine = ''): Map<string, string> {
  return new Map([...commandLine.matchAll(/([^\s=]+)=(\S*)/g)].map(([, name = '', value = '']) => [name, value]));
}
