import { existsSync, renameSync } from 'node:fs';
import type { Output } from '../protocol/output';
import type { DhcpSetup } from './dhcp-networks';

/** A host as the DHCP server shall know it; without an address when its name does not resolve. */
export interface DhcpHost {
  readonly name: string;
  readonly mac: string;
  readonly address: string | undefined;
  /** Its boot method; empty where the tftp directory lacks xNBA, without which the real one names a boot file only for iPXE. */
  readonly netboot: string;
  /** Its chain.currstate. */
  readonly state: string;
  /** Its own noderes.tftpserver or xcatmaster, as an address. */
  readonly nextServer: string | undefined;
}

/** What the DHCP server says of a host. */
export interface KnownHost {
  readonly address: string | undefined;
  readonly mac: string | undefined;
}

/** The operations of makedhcp on a DHCP server. They throw on failure. */
export interface DhcpServer {
  /** Writes a new configuration and starts the server on it. Reports where the old one was saved. `named`: site.dhcpinterfaces. */
  configure(setup: DhcpSetup, output: Output, named: readonly string[]): Promise<void>;
  /** Throws what xCAT says when the server does not run. */
  mustRun(): Promise<void>;
  /** Adds hosts, replacing any of the same name. */
  put(hosts: readonly DhcpHost[]): Promise<void>;
  remove(names: readonly string[]): Promise<void>;
  lookUp(names: readonly string[]): Promise<KnownHost[]>;
}

/** Moves a configuration out of the way of a new one. */
export function setAside(file: string, output: Output): void {
  if (!existsSync(file)) return;
  renameSync(file, `${file}.xcatbak`);
  output.data(`Renamed existing dhcp configuration file to  ${file}.xcatbak\n`);
}
