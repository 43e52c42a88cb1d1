import { resolve } from 'node:path';
import { isRowEnabled, type Row } from './client';

// The settings that make xCAT keep data outside its standard directories (docs/xcat.md, section 6).

/** A path in one of xCAT's tables. */
export interface ConfiguredPath {
  /** For messages: `site.tftpdir`, `linuximage.rootimgdir of compute`. */
  readonly namedBy: string;
  readonly path: string;
  /**
   * `data`: a directory that xCAT fills or serves. `moving`: a file that it only reads, and that moves with the management node.
   * `input`: a file or directory that another program has in use. `configuration`: one that DNS or DHCP needs to start.
   */
  readonly kind: 'data' | 'moving' | 'input' | 'configuration';
  /** It may be a path on another host, such as a service node. */
  readonly mayBeElsewhere?: boolean;
}

/**
 * By table: the columns with paths, or in the site table the keys. Not listed: site.bindconf, which xcat-services saves, and
 * osimage.synclists, which move.
 */
const settings = {
  site: {
    data: ['installdir', 'tftpdir', 'tftpflags', 'xcatconfdir', 'binddir', 'bindzones', 'masterimgdir'],
    input: ['namedincludes', 'iscsidir'],
  },
  noderes: { data: ['tftpdir'] },
  linuximage: {
    data: ['rootimgdir', 'pkgdir', 'otherpkgdir', 'kerneldir'],
    moving: ['template', 'pkglist', 'otherpkglist', 'exlist', 'postinstall', 'partitionfile', 'driverupdatesrc'],
  },
  osimage: { data: ['cfmdir'] },
} as const;

export type TableWithPaths = keyof typeof settings;

/** Whether a column, or a key of the site table, is one of those. */
export function isPathSetting(table: string, column: string): boolean {
  const byKind = Object.entries(settings).find(([name]) => name === table)?.[1] ?? {};
  return Object.values(byKind).flat().includes(column);
}

/** All paths in these tables, each once. */
export async function configuredPaths(
  read: (table: TableWithPaths) => Promise<readonly Row[]>,
): Promise<ConfiguredPath[]> {
  const tables = Object.keys(settings) as TableWithPaths[];
  const found = await Promise.all(tables.map(async (table) => placesIn(table, await read(table))));
  const byPath = new Map<string, ConfiguredPath>();
  for (const place of found.flat()) if (!byPath.has(place.path)) byPath.set(place.path, place);
  return [...byPath.values()];
}

function placesIn(table: TableWithPaths, rows: readonly Row[]): ConfiguredPath[] {
  const byKind: Partial<Record<ConfiguredPath['kind'], readonly string[]>> = settings[table];
  return rows.filter(isRowEnabled).flatMap((row) => {
    const values: Row = table === 'site' ? { [row.key ?? '']: row.value ?? '' } : row;
    const owner = row.imagename ?? row.node;
    return (['data', 'moving', 'input'] as const).flatMap((kind) =>
      (byKind[kind] ?? []).flatMap((name) =>
        pathsInValue(name, values[name] ?? '').map((path) => ({
          namedBy: `${table}.${name}${owner ? ` of ${owner}` : ''}`,
          path: resolve(path),
          kind,
          ...(table === 'noderes' && { mayBeElsewhere: true }),
        })),
      ),
    );
  });
}

/** A value is a list of paths and URLs. A path may have a prefix, as in `s:/root/partitions.sh` and `rpm:/root/driver.rpm`. */
export function pathsInValue(name: string, value: string): string[] {
  // The operands of in.tftpd are its directories; the options here take a file.
  if (name === 'tftpflags')
    return value.replace(/(^|\s)(-m|--map-?file|-P|--pidfile)\s+\S+/g, ' ').match(/(?<!\S)\/\S+/g) ?? [];
  return value.split(',').flatMap((entry) => /^(?:\w+:)*(\/(?!\/).*)$/.exec(entry.trim())?.[1] ?? []);
}
