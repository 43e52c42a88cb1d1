import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { test } from 'tap';
import type { BackupIndex } from '../../../../lib/commands/backup/format';
import { dumpVersionProblems } from '../../../../lib/commands/backup/restore/tables';
import { run } from '../../../../lib/host/programs/run';
import { portableMariadbDump } from '../../../../lib/resources/database/dump-compatibility';

test('a dump of MariaDB is loaded without the lines that older versions reject', async (t) => {
  const file = join(t.testdir(), 'database.sql');
  const data = `INSERT INTO t VALUES ('\xff\r/*M!999999\\- enable the sandbox mode */ '),('${'x'.repeat(200_000)}');`;
  const optional = [
    '/*M!999999\\- enable the sandbox mode */ ',
    '/*!999999\\- enable the sandbox mode */',
    '/*M!100616 SET @OLD_NOTE_VERBOSITY=@@NOTE_VERBOSITY, NOTE_VERBOSITY=0 */;',
  ];
  const rest = `/*!40101 SET NAMES utf8mb4 */;\n${data}\n`;
  writeFileSync(
    file,
    `${optional.join('\n')}\n${rest}/*M!100616 SET NOTE_VERBOSITY=@OLD_NOTE_VERBOSITY */;\n-- end`,
    'latin1',
  );
  t.ok((await buffer(portableMariadbDump(file))).toString('latin1') === `\n\n\n${rest}\n-- end`);
  const early = await run('sh', ['-c', 'echo ERROR >&2; exit 1'], { input: Readable.from(portableMariadbDump(file)) });
  t.match(early, { code: 1, stderr: 'ERROR' }, 'a client that ends early is reported with its error');
});

test('a dump that the installed server cannot load is refused', async (t) => {
  const path = t.testdir({ 'definitions.sql': '' });
  const dumps = [{ file: 'definitions.sql' }, { file: 'database.sql' }];
  const problem = async (database: string, saved: string, installed: string, dump = '') => {
    writeFileSync(join(path, 'database.sql'), dump);
    const backup = { database, versions: { databaseVersion: saved }, dumps } as unknown as BackupIndex;
    const here = { xcatVersion: '2.19.0', distribution: 'debian 12', databaseVersion: installed };
    return (await dumpVersionProblems({ path, backup }, async () => here)).join();
  };
  t.match(
    await problem('postgresql', '15', '14'),
    'it is from PostgreSQL 15, and this node has 14: install version 15',
  );
  t.match(await problem('postgresql', '10', '9.6'), 'PostgreSQL 10');
  const create = (locale: string) =>
    `CREATE DATABASE xcatdb WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE = '${locale}';\n`;
  t.equal(await problem('postgresql', '15', '15', create('C.UTF-8')), '');
  t.equal(await problem('postgresql', '9.6', '15', create('C')), '');
  t.match(
    await problem('postgresql', '15', '15', create('xx_YY.UTF-8')),
    'the locale xx_YY.UTF-8, which this node lacks',
  );

  const collated =
    'CREATE DATABASE `xcatdb` /*!40100 DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_uca1400_ai_ci */;\n';
  t.match(
    await problem('mariadb', '11.8', '10.5', collated),
    'uses utf8mb4_uca1400_ai_ci, which MariaDB has since 10.10',
  );
  t.equal(await problem('mariadb', '11.8', '10.11', collated), '');
  t.match(await problem('mariadb', '10.11', '10.6', 'CREATE TABLE `job` (\n  `id` uuid NOT NULL\n);\n'), 'uses uuid,');
  const asData = "CREATE TABLE `vpd` (\n  `uuid` text\n);\nINSERT INTO `vpd` VALUES\n('utf8mb4_uca1400_ai_ci');\n";
  t.equal(await problem('mariadb', '10.11', '10.5', asData), '');
});
