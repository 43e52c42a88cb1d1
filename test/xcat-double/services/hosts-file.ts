import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';

const HOSTS = '/etc/hosts';

/** One line of /etc/hosts that names an IPv4 address. */
export interface HostEntry {
  readonly address: string;
  readonly names: readonly string[];
}

/** The IPv4 entries of /etc/hosts in the order of the file. */
export function readHosts(): HostEntry[] {
  return readHostsLines()
    .map(parseLine)
    .filter((entry) => entry !== undefined);
}

export function readHostsLines(): string[] {
  return readFileSync(HOSTS, 'utf8').replace(/\n$/, '').split('\n');
}

/** Saves the previous file and writes in place, as xCAT does, so owner and mode stay. */
export function writeHostsLines(lines: readonly string[]): void {
  copyFileSync(HOSTS, `${HOSTS}.xcatbak`);
  writeFileSync(HOSTS, `${lines.join('\n')}\n`);
}

function parseLine(line: string): HostEntry | undefined {
  const [address = '', ...names] = line.replace(/#.*/, '').trim().split(/\s+/);
  return /^[\d.]+$/.test(address) && names.length > 0 ? { address, names } : undefined;
}
