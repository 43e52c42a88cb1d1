import { join } from 'node:path';
import { fingerprint } from '../../host/files/fingerprint';
import { namesIn, readLocalFile } from '../../host/files/local-file';
import type { Deadline } from '../../ocf/deadline';
import { flushHookFile } from '../../services/xcatd/flush-hook';
import { homeDirectories } from '../../xcat/files/users';
import type { Scope } from './scope';

/** Values by name. What a node does not have is left out. */
export type Values = Readonly<Record<string, string>>;

/** Digests of a node's local files. */
export interface Digests {
  /** By source, as the synclist has it. */
  readonly synclists: Values;
  /** By file. */
  readonly plugins: Values;
  /** By user. */
  readonly credentials: Values;
}

/** Where xcatd loads plugins, table definitions and monitoring plugins from. */
const pluginDirectories = ['plugin', 'schema', 'monitoring'].map((kind) => `/opt/xcat/lib/perl/xCAT_${kind}`);

/** Computes this node's digests. Some are of secrets, so only root may see them. */
export async function measure({ sources, users, following }: Scope, deadline: Deadline): Promise<Digests> {
  const plugins = pluginDirectories
    .flatMap((directory) => namesIn(directory).map((name) => join(directory, name)))
    .filter((file) => file.endsWith('.pm') && file !== flushHookFile);
  const homes = await homeDirectories(users, deadline);
  const credentialsOf = (user: string) => {
    const files = ['client-cred.pem', 'ca.pem'].map((name) => `${homes.get(user)}/.xcat/${name}`);
    return files.map((file) => fingerprint(file, following) ?? '').join('');
  };
  return {
    synclists: valuesOf(sources, (source) => fingerprint(source, following)),
    plugins: valuesOf(plugins.sort(), (file) => fingerprint(file, following)),
    credentials: valuesOf([...homes.keys()], credentialsOf),
  };
}

/** The kernel's settings for routing packets of other hosts. */
export function forwarding(): Values {
  const settings = ['net.ipv4.ip_forward', 'net.ipv6.conf.all.forwarding'];
  return valuesOf(settings, (name) => readLocalFile(`/proc/sys/${name.replaceAll('.', '/')}`)?.trim() ?? '0');
}

export function valuesOf(names: readonly string[], valueFor: (name: string) => string | undefined): Values {
  return Object.fromEntries(names.map((name) => [name, valueFor(name)]).filter(([, value]) => value));
}
