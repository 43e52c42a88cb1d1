import type { SiteTable } from '../../../xcat/client';
import { xcatDirectories } from '../../../xcat/directories';

// Apart from named-conf.ts, so that a monitor does not load the parser.

/** Exists from when `makedns -n` deletes the zones until it succeeds (xcatd/flush-hook.ts). Zones that are only partial load without an error. */
export const makednsMark = `${xcatDirectories.configuration.path}/.xcatha-makedns`;

/** The files that makedns may have written. */
export function namedConfPaths({ bindConfig }: Pick<SiteTable, 'bindConfig'>): string[] {
  return bindConfig === undefined ? ['/etc/named.conf', '/etc/bind/named.conf'] : [bindConfig];
}
