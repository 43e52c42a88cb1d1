import { parseShellVariables } from './files/shell-variables';
import { readTextFile } from './files/text-file';

/** The distribution of a node, from os-release(5). */
export interface OsRelease {
  /** In lower case, such as debian, ubuntu, rocky, sles. */
  readonly id: string;
  /** The ids of the distributions that it derives from, the closest first. */
  readonly like: readonly string[];
  /** Such as 12, 22.04 or 9.5; empty where there is none. */
  readonly version: string;
}

/** The distribution of this node. Throws system errors other than a missing file. */
export function osRelease(): OsRelease {
  return parseOsRelease(readTextFile('/etc/os-release') ?? readTextFile('/usr/lib/os-release') ?? '');
}

export function parseOsRelease(text: string): OsRelease {
  const values = parseShellVariables(text);
  return {
    id: (values.get('ID') ?? 'unknown').toLowerCase(),
    like: (values.get('ID_LIKE') ?? '').toLowerCase().split(/\s+/).filter(Boolean),
    version: values.get('VERSION_ID') ?? '',
  };
}
