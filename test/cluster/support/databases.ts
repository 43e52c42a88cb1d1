import type { Names } from './profile-names';

/** xCAT's databases. */
export const engineNames = ['sqlite', 'postgresql', 'mariadb'] as const;

export type EngineName = (typeof engineNames)[number];

/** The names and paths of a database engine on a lab profile. */
export interface Engine {
  readonly name: EngineName;
  /** The name that xCAT uses for the engine. */
  readonly word: string;
  /** The paths that are kept in the shared directory. */
  readonly paths: readonly string[];
  /** The server's unit and program; SQLite has none. */
  readonly server?: { readonly unit: string; readonly program: string };
}

const words: Readonly<Record<EngineName, string>> = { sqlite: 'SQLite', postgresql: 'Pg', mariadb: 'mysql' };
const common = ['/install', '/etc/xcat', '/root/.xcat', '/tftpboot'];

/** Describes an engine with a profile's unit names and paths. */
export function engineOf(name: EngineName, names: Names): Engine {
  const word = words[name];
  if (name === 'sqlite') return { name, word, paths: common };
  const { paths, ...server } = names[name];
  return { name, word, paths: [...common, ...paths], server };
}
