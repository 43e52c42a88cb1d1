import { resolve } from 'node:path';
import { runToEnd } from '../../../host/programs/run';
import type { Deadline } from '../../../ocf/deadline';
import { Failure } from '../../../ocf/failure';
import { tlsFiles } from '../../../xcat/certificates';
import { isPerlTrue, type Row, readTableIfReachable, siteMap } from '../../../xcat/client';
import { configurationDirectory } from '../../../xcat/layout';
import { portMistake } from '../../../xcat/working-site';
import type { SavedState } from '../../saved-state/saved-state';

// Settings of the site table with which xcatd works on no node. The table is read without xcatd.

/** The settings that xcatd passes to IO::Socket::SSL for each connection, and their names there. */
const tlsSettings = { xcatsslversion: 'SSL_version', xcatsslciphers: 'SSL_cipher_list' };

/** Prints a verdict on an option, but only if this host's TLS library works without it. */
const tryTlsOption = `
  require IO::Socket::SSL;
  sub works { eval { IO::Socket::SSL::SSL_Context->new(SSL_verify_mode => 0, @_) } }
  print works(@ARGV) ? 'accepted' : 'rejected' if works();`;

/** Returns the mistake in the site table that keeps xcatd from starting or answering, if any. @throws Failure `storage-*`, `xcat-table`. */
export async function siteFault(savedState: SavedState): Promise<Failure | undefined> {
  // Without its database the read would take all the time there is, and delay the recovery.
  const deadline = savedState.deadline.within(savedState.deadline.remaining() / 2);
  const rows = await readTableIfReachable('site', deadline);
  const mistake = rows && (await siteMistake(rows, savedState, deadline));
  return mistake === undefined ? undefined : new Failure('site-invalid', mistake);
}

/** Describes such a mistake in the given rows of the site table, if any. @throws Failure `storage-*`. */
export async function siteMistake(
  rows: readonly Row[],
  savedState: SavedState,
  deadline: Deadline = savedState.deadline,
): Promise<string | undefined> {
  return portMistake(rows) ?? (await directoryMistake(rows, savedState)) ?? (await tlsMistake(rows, deadline));
}

async function directoryMistake(rows: readonly Row[], { directory, storage }: SavedState): Promise<string | undefined> {
  const value = siteMap(rows).get('xcatconfdir') ?? '';
  // xcatd runs in the root directory.
  const given = resolve('/', value);
  if (!isPerlTrue(value) || given === configurationDirectory) return undefined;
  const [[credentials]] = tlsFiles(given);
  const kinds = await storage.kinds([credentials, directory + credentials]);
  if (kinds.some((kind) => kind !== 'absent')) return undefined;
  return `site.xcatconfdir is ${JSON.stringify(value)}, where xcatd finds no certificate`;
}

async function tlsMistake(rows: readonly Row[], deadline: Deadline): Promise<string | undefined> {
  const values = siteMap(rows);
  for (const [key, option] of Object.entries(tlsSettings)) {
    const value = values.get(key)?.trim() ?? '';
    if (!isPerlTrue(value)) continue;
    const { stdout } = await runToEnd('perl', ['-e', tryTlsOption, option, value], { deadline });
    if (stdout === 'rejected') return `site.${key} is ${JSON.stringify(value)}, with which xcatd accepts no connection`;
  }
  return undefined;
}
