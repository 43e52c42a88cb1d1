import { test } from 'tap';
import { ensureImage } from '../lab/image';
import { profiles } from '../lab/profiles';
import { withThrowawayRoot } from '../lab/throwaway-root';
import { assertSqlWorks } from './encodings/scenario';
import type { Installation } from './encodings/servers';

function mariadb(characterSet: string, collation: string, ...more: string[]): Installation {
  const lines = [`character-set-server=${characterSet}`, `collation-server=${collation}`, ...more];
  return { engine: 'mariadb', options: lines.join('\n') };
}

const forClients = (characterSet: string) => `[client]\ndefault-character-set=${characterSet}`;
const postgresql = (...initdb: string[]): Installation => ({ engine: 'postgresql', initdb });

const installations: Record<string, Installation> = {
  'MariaDB with utf8mb4_unicode_ci': mariadb('utf8mb4', 'utf8mb4_unicode_ci', forClients('utf8mb4')),
  'MariaDB whose clients lack some characters': mariadb('utf8', 'utf8_unicode_ci', forClients('utf8')),
  'MariaDB in Russian and latin1': mariadb('latin1', 'latin1_german2_ci', 'lc_messages=ru_RU', forClients('latin1')),
  // This gives Perl's driver the connection that it has with Connector/C up to 3.1.
  'MariaDB with latin1 connections': mariadb('latin1', 'latin1_swedish_ci', 'skip-character-set-client-handshake'),
  'PostgreSQL in LATIN1': postgresql('--locale=C', '--encoding=LATIN1'),
  'PostgreSQL in SQL_ASCII': postgresql('--locale=C', '--encoding=SQL_ASCII'),
  'PostgreSQL with a Turkish collation': postgresql('--locale=C.UTF-8', '--locale-provider=icu', '--icu-locale=tr-TR'),
};

for (const [name, installation] of Object.entries(installations)) {
  test(`set-up, monitor, backup and both restores work on ${name}`, async (t) => {
    const image = await ensureImage(profiles.debian12, { log: (line) => t.comment(line) });
    await withThrowawayRoot([image], (root) => assertSqlWorks(t, root, installation));
  });
}
