import type { ProfileName, ServerEngine } from '../lab';

// The versions that `make test-versions` runs. Each comes from Debian if one of its releases has it, and otherwise from conda-forge.

/** One version of a database server. */
export interface ServerVersion {
  readonly engine: ServerEngine;
  /** PostgreSQL's major version, or MariaDB's series. */
  readonly version: string;
  /** The nodes that it runs on. */
  readonly profile: ProfileName;
  /** The source of the packages that replace the profile's own server. Unset if the profile has this version. */
  readonly from?: 'bullseye' | 'conda-forge';
}

export const servers = {
  'postgresql-10': { engine: 'postgresql', version: '10', profile: 'debian12', from: 'conda-forge' },
  'postgresql-13': { engine: 'postgresql', version: '13', profile: 'debian12', from: 'bullseye' },
  'postgresql-16': { engine: 'postgresql', version: '16', profile: 'debian12', from: 'conda-forge' },
  'postgresql-18': { engine: 'postgresql', version: '18', profile: 'debian12', from: 'conda-forge' },
  'mariadb-10.5': { engine: 'mariadb', version: '10.5', profile: 'debian12', from: 'bullseye' },
  'mariadb-11.8': { engine: 'mariadb', version: '11.8', profile: 'debian13' },
} as const satisfies Record<string, ServerVersion>;

/** The servers of the other test targets. */
export const defaultServers = {
  postgresql: { engine: 'postgresql', version: '15', profile: 'debian12' },
  mariadb: { engine: 'mariadb', version: '10.11', profile: 'debian12' },
} as const satisfies Record<ServerEngine, ServerVersion>;

/** The releases of Debian with the oldest and the newest pcs and crmsh. */
export const shellSuites = { oldest: 'bullseye', newest: 'testing' } as const;

/** What the program runs on, besides aarch64. All are from conda-forge. */
export const runtimes = {
  /** That of Enterprise Linux 8. */
  glibc: '2.28',
} as const;
