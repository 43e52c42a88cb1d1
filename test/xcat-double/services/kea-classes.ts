import type { DhcpHost } from './dhcp-server';

// Kea chooses an x86 node's boot file by classes: the firmware gets the boot loader, and that gets the node's script.

export interface KeaClass {
  readonly name: string;
  readonly test: string;
  readonly 'boot-file-name': string;
  readonly 'user-context': { readonly 'xcat-node': string };
}

/** What iPXE can do, as it says in option 175. */
const features = { http: 19, bzimage: 24, pxe: 33, efi: 36 } as const;

export const optionDefinitions = [
  { name: 'gpxe-encap-opts', code: 175, space: 'dhcp4', type: 'empty', encapsulate: 'gpxe' },
  ...Object.entries(features).map(([name, code]) => ({ name, code, space: 'gpxe', type: 'uint8' })),
];

const reports = (...names: (keyof typeof features)[]) =>
  names.map((name) => `option[175].option[${features[name]}].exists`).join(' and ');
const isXnba = "option[77].text == 'xNBA'";

const architectures = { bios: [0], uefi: [7, 9, 16] } as const;

/** For each firmware, the boot loader's file, and how a request shows that it is running. */
const loaders: Readonly<Record<string, Record<keyof typeof architectures, { file: string; isRunning: string }>>> = {
  xnba: {
    bios: { file: 'xcat/xnba.kpxe', isRunning: isXnba },
    uefi: { file: 'xcat/xnba.efi', isRunning: isXnba },
  },
  ipxe: {
    bios: { file: 'xcat/ipxe/i386/undionly.kpxe', isRunning: reports('http', 'bzimage', 'pxe') },
    uefi: { file: 'xcat/ipxe/x86_64-sb/snponly-shim.efi', isRunning: reports('http', 'efi') },
  },
};

/** None for a node that boots from its disk. `facing` is the server if the node's attributes name none. */
export function nodeClasses({ name, mac, netboot, nextServer, state }: DhcpHost, facing: string): KeaClass[] {
  const digits = mac.replaceAll(':', '').toLowerCase();
  const nodeClass = (suffix: string, tests: readonly string[], file: string): KeaClass => ({
    name: `xcat-${netboot}-${name}-${digits}${suffix}`,
    test: [...tests, `pkt4.mac == 0x${digits}`].join(' and '),
    'boot-file-name': file,
    'user-context': { 'xcat-node': name },
  });
  if (state === 'boot') return [];
  if (netboot === 'pxe') return [nodeClass('', [], 'pxelinux.0')];
  const loader = loaders[netboot];
  if (!loader) return [];
  const script = `http://${nextServer ?? facing}/tftpboot/xcat/${netboot}/nodes/${name}`;
  return (['bios', 'uefi'] as const).flatMap((firmware) => {
    const { file, isRunning } = loader[firmware];
    const codes = architectures[firmware].map((code) => `option[93].hex == 0x${code.toString(16).padStart(4, '0')}`);
    const isFirmware = `(${codes.join(' or ')})`;
    return [
      nodeClass(`-${firmware}`, [isRunning, isFirmware], firmware === 'uefi' ? `${script}.uefi` : script),
      nodeClass(`-${firmware}-first-stage`, [isFirmware, `not (${isRunning})`], file),
    ];
  });
}
