import type { SiteTable } from '../../xcat/client';

// Apart from named-conf.ts, so that a monitor does not load the parser.

/** The files that makedns may have written. */
export function namedConfigurations({ bindConfig }: Pick<SiteTable, 'bindConfig'>): string[] {
  return bindConfig === undefined ? ['/etc/named.conf', '/etc/bind/named.conf'] : [bindConfig];
}
