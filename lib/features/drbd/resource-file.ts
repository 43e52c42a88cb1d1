import { isIPv4 } from '../../host/network/ip-address';
import { fenceHandlers } from '../../host/storage/drbd-configuration';

// The configuration of the DRBD resource that the set-up makes, for DRBD 8.4 and 9.

export const drbdResource = 'xcat';
export const resourceFile = `/etc/drbd.d/${drbdResource}.res`;

/** A node and its replication address. */
export interface DrbdHost {
  readonly node: string;
  readonly ip: string;
}

/** What has to be the same on both nodes. */
export interface DrbdLayout {
  /** The two nodes and their replication addresses, in the order of their node ids. */
  readonly hosts: readonly DrbdHost[];
  readonly port: number;
  readonly minor: number;
}

function heading(set: string): string {
  return `# Written by xcatha-setup for data set ${set}.`;
}

/** Whether the set-up has written this file for the data set. */
export function isWrittenForDataSet(text: string | undefined, set: string): boolean {
  return text?.startsWith(heading(set)) ?? false;
}

function addressLine(ip: string, port: number): string {
  return `address ${isIPv4(ip) ? ip : `ipv6 [${ip}]`}:${port};`;
}

/** `secret` authenticates the peer. A pair that was set up by an earlier release has none. */
export function resourceText(
  set: string,
  { hosts, port, minor }: DrbdLayout,
  disk: string,
  major: number,
  secret?: string,
): string {
  const [fence, unfence] = fenceHandlers(major);
  const fencing = 'fencing resource-and-stonith;';
  const section = (name: string, ...lines: string[]): string[] => [
    `${name} {`,
    ...lines.map((line) => `  ${line}`),
    '}',
  ];
  const handlers = [`fence-peer "${fence}";`, `unfence-peer "${unfence}";`];
  const net = ['protocol C;', ...(secret ? ['cram-hmac-alg sha256;', `shared-secret "${secret}";`] : [])];
  const ofVersion =
    major >= 9
      ? [
          ...section('options', 'auto-promote no;'),
          ...section('net', ...net, fencing),
          ...section('handlers', ...handlers),
        ]
      : [
          ...section('net', ...net),
          ...section('disk', fencing),
          // The module of the mainline kernel never calls unfence-peer; only the resource agent does.
          ...section('handlers', ...handlers, `after-resync-target "${unfence}";`),
        ];
  const ofHosts = hosts.flatMap(({ node, ip }, index) =>
    section(`on "${node}"`, ...(major >= 9 ? [`node-id ${index};`] : []), addressLine(ip, port)),
  );
  const volume = [`device /dev/drbd${minor} minor ${minor};`, `disk "${disk}";`, 'meta-disk internal;'];
  const lines = [
    `${heading(set)} Your changes are kept.`,
    '# "disk" is the disk of this node, so do not copy the file to the other one. Pacemaker starts the resource.',
    ...section(`resource ${drbdResource}`, ...volume, ...ofVersion, ...ofHosts),
  ];
  return `${lines.join('\n')}\n`;
}

/** The disk that the text of a resource file names. */
export function parseDiskPath(text: string | undefined): string | undefined {
  return /^\s*disk\s+"?(\/[^";]*)/m.exec(text ?? '')?.[1];
}

/** The shared secret in the text of a resource file. */
export function parseSecret(text: string | undefined): string | undefined {
  const [, quoted, bare] = /^[^#\n]*\bshared-secret\s+(?:"((?:[^"\\]|\\.)*)"|([^\s;]+))/m.exec(text ?? '') ?? [];
  return quoted ?? bare;
}

/** Replaces the disk in a resource file, keeping the administrator's other changes. */
export function replaceDisk(text: string, disk: string): string {
  return text.replace(/^(\s*disk\s+)"?\/[^;]*;/m, (_line, start: string) => `${start}"${disk}";`);
}

/** Replaces the peer of `survivor` in a resource file. @throws Error unless the file names `survivor` and exactly one peer. */
export function replacePeer(text: string, survivor: string, { node, ip }: DrbdHost): string {
  const section = /^([ \t]*on\s+)"?([^\s"{]+)"?(\s*\{[^}]*?)\baddress\s[^;]*:(\d+)\s*;/gm;
  const names = [...text.matchAll(section)].map(([, , name]) => name);
  if (names.length !== 2 || !names.includes(survivor))
    throw new Error(
      `${resourceFile} does not have one section "on" with an address for ${survivor}, and one for its peer`,
    );
  return text.replace(section, (whole, start: string, name: string, middle: string, port: string) =>
    name === survivor ? whole : `${start}"${node}"${middle}${addressLine(ip, Number(port))}`,
  );
}
