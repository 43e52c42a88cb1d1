import { existsSync } from 'node:fs';

/** Where BIND's files are on this machine. */
export interface NameServerPaths {
  readonly configuration: string;
  /** Zone files and their journals. */
  readonly directory: string;
  /** Where named is told to look for them. */
  readonly zones: string;
  /** What xCAT calls the server when it restarts it. */
  readonly spokenName: string;
}

/** Looks for BIND's files as xCAT does: where the site table says, else RHEL's places before SUSE's before Debian's. */
export function nameServerPaths(
  isThere: (path: string) => boolean = existsSync,
  site: ReadonlyMap<string, string> = new Map(),
): NameServerPaths {
  const isDebian = !isThere('/etc/named.conf') && isThere('/etc/bind');
  const directory =
    [site.get('binddir'), '/var/named/', '/var/lib/named/'].find((path) => path && isThere(path)) ?? '/var/lib/bind/';
  return {
    configuration: site.get('bindconf') || (isDebian ? '/etc/bind/named.conf' : '/etc/named.conf'),
    directory,
    zones: site.get('bindzones') || directory,
    spokenName: isDebian ? 'bind9' : 'named',
  };
}
