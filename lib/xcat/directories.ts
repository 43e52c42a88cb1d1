/** One of xCAT's directories. */
interface XcatDirectory {
  /** Where it is unless the site table says otherwise. */
  readonly path: string;
  /** The key of the site table that moves it. */
  readonly siteKey?: string;
  /** It belongs on the shared directory, whatever the database. */
  readonly isShared?: boolean;
  /** Compute nodes load files from it, and packages and the site's jobs write to it. */
  readonly isServed?: boolean;
}

/** The order of the shared ones is that of the registered parameter `links`. */
export const xcatDirectories = {
  install: { path: '/install', siteKey: 'installdir', isShared: true, isServed: true },
  /** With SQLite, it has the tables too. Its key moves only the certificates that xcatd reads. */
  configuration: { path: '/etc/xcat', siteKey: 'xcatconfdir', isShared: true },
  /** Root's certificate. */
  credentials: { path: '/root/.xcat', isShared: true },
  tftp: { path: '/tftpboot', siteKey: 'tftpdir', isShared: true, isServed: true },
  programs: { path: '/opt/xcat' },
  perl: { path: '/opt/xcat/lib/perl' },
} as const satisfies Record<string, XcatDirectory>;

/** The default paths of the directories that have a property. */
export function defaultPaths(property: 'isShared' | 'isServed'): string[] {
  const all: XcatDirectory[] = Object.values(xcatDirectories);
  return all.filter((directory) => directory[property]).map(({ path }) => path);
}

/** The directories from which compute nodes load files. */
export interface ServedDirectories {
  readonly install: string;
  readonly tftp: string;
}

/** What the site table says of them. */
interface SiteSettings {
  readonly installDirectory?: string | undefined;
  readonly tftpDirectory?: string | undefined;
}

/** Where a site has those directories. Without a site, xCAT's defaults. */
export function servedDirectories(site: SiteSettings = {}): ServedDirectories {
  return {
    install: site.installDirectory ?? xcatDirectories.install.path,
    tftp: site.tftpDirectory ?? xcatDirectories.tftp.path,
  };
}
