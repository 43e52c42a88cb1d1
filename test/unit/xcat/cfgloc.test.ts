import { test } from 'tap';
import { engineProblem } from '../../../lib/inspection/rules/local-xcat';
import { cfglocProblem, parseCfgloc, parseConnection, parseEngine, replaceCfglocHost } from '../../../lib/xcat/cfgloc';

test('no cfgloc, or an empty one, means SQLite', async (t) => {
  for (const text of [null, '', '\n']) {
    const absence = text === null ? 'missing' : 'empty';
    t.strictSame(parseCfgloc(text), { engine: 'sqlite', host: undefined, word: 'SQLite', absence });
  }
});

test('parseCfgloc returns the engine and host, but never the password', async (t) => {
  const text = 'Pg:dbname=xcatdb;host=10.88.0.100|xcatadm|s3cret\n';
  t.strictSame(parseCfgloc(text), { engine: 'postgresql', host: '10.88.0.100', word: 'Pg' });
  t.notMatch(JSON.stringify(parseCfgloc(text)), /s3cret/);
  t.strictSame(parseCfgloc('SQLite:/etc/xcat'), { engine: 'sqlite', host: undefined, word: 'SQLite' });
  t.strictSame(parseCfgloc('mysql:dbname=xcatdb;host=db1|u|p\n'), { engine: 'mariadb', host: 'db1', word: 'mysql' });
  t.strictSame(parseCfgloc('DB2:whatever'), { engine: 'other', host: undefined, word: '' });
  t.strictSame(['SQLite', 'Pg', 'MySQL', 'frob'].map(parseEngine), ['sqlite', 'postgresql', 'mariadb', 'other']);
});

test('parseConnection returns the host, port, database, user and password, which for xCAT ends at a bar', async (t) => {
  t.strictSame(parseConnection('Pg:dbname=xcatdb;host=10.88.0.100|xcatadm|a|b\n'), {
    host: '10.88.0.100',
    port: 5432,
    database: 'xcatdb',
    user: 'xcatadm',
    password: 'a',
  });
  t.match(parseConnection('mysql:dbname=x;host=h;port=3307|u|p'), { host: 'h', port: 3307, database: 'x' });
  t.match(parseConnection('mysql:host=h|u|p'), { port: 3306, database: 'xcatdb' });
});

test('replaceCfglocHost changes only the host', async (t) => {
  const secret = '|xcatadm|pass;host=x|word\n';
  t.equal(
    replaceCfglocHost(`Pg:dbname=xcatdb;host=localhost${secret}`, '10.0.0.100'),
    `Pg:dbname=xcatdb;host=10.0.0.100${secret}`,
  );
  t.equal(
    replaceCfglocHost(`mysql:host=127.0.0.1;dbname=xcatdb${secret}`, 'localhost'),
    `mysql:host=localhost;dbname=xcatdb${secret}`,
  );
  t.equal(
    replaceCfglocHost(`mysql:dbname=xcatdb${secret}`, '10.0.0.100'),
    `mysql:dbname=xcatdb;host=10.0.0.100${secret}`,
  );
});

test('a cfgloc that xCAT cannot read is still parsed, and its flaw is reported', async (t) => {
  const line = 'Pg:dbname=xcatdb;host=10.0.0.100|xcatadm|s3cret';
  const cases: readonly (readonly [string, RegExp])[] = [
    [`${line}\r\n`, /has CRLF line ends/],
    [`${line}\r`, /has CR line ends/],
    [`\uFEFF${line}\n`, /byte order mark/],
    [Buffer.from(`\uFEFF${line}\r\n`, 'utf16le').toString(), /UTF-16/],
    [`\n${line}\n`, /empty line or a comment/],
    [`# ours\n${line}\n`, /empty line or a comment/],
    [`  ${line}\n`, /blanks/],
    [`${line} \n`, /blanks/],
    [line.replace('Pg', 'PG'), /begins with PG.*write Pg$/],
  ];
  for (const [text, flaw] of cases) {
    t.match(parseCfgloc(text), { engine: 'postgresql', host: '10.0.0.100', flaw }, JSON.stringify(text));
    t.notMatch(parseCfgloc(text).flaw, /s3cret/);
    t.equal(parseConnection(text).password, 's3cret');
  }
  const more = `${line}\n# formerly: SQLite\r\n`;
  t.strictSame([parseCfgloc(more).flaw, parseConnection(more).password], [undefined, 's3cret'], 'xCAT reads one line');
});

const here = { held: [], hosts: '' };

test('nothing of a line whose fields cannot be told apart is returned or quoted', async (t) => {
  const source = 'mysql:dbname=xcatdb;host=10.0.0.100';
  const lines = [
    ...[',', ';', ':', ' ', '\t', '/', '\u00a6', '\uff5c', ''].flatMap((other) => [
      `${source}${other}xcatadmin${other}s3cret`,
      `${source}${other}xcatadmin|s3cret`,
      `${source}|xcatadmin${other}s3cret`,
      `mysql:host=10.0.0.100;dbname=xcatdb${other}xcatadmin${other}s3cret`,
    ]),
    `${source}|s3cret`,
    `${source}||s3cret`,
    `${source}|xcatadmin,s3cret|`,
    `${source}|xcatadmin\ns3cret`,
    `${source};user=xcatadmin;password=s3cret`,
    `${source},password=s3cret|xcatadmin|`,
    `s3cret|xcatadmin|${source}`,
    `s3cret:host=s3cret|xcatadmin|x`,
    's3cret',
  ];
  for (const line of lines) {
    const location = parseCfgloc(`${line}\n`);
    const problems = [cfglocProblem(location, 'mariadb'), engineProblem('mariadb', '10.0.0.100', line, here)];
    t.match(problems, [{ id: 'bad-cfgloc' }, { severity: 'problem' }], JSON.stringify(line));
    t.notMatch(JSON.stringify([location, parseConnection(line), problems]), /s3cret/);
    t.equal(parseConnection(line).user, '');
  }
});

test('lines that xCAT can use have no flaw', async (t) => {
  for (const line of [
    'Pg:dbname=xcatdb;host=db.example.org;sslmode=require|site-admin|a, b;c=d',
    'Pg:dbname=xcatdb;host=/run/postgresql|xcatadm|',
    'mysql:database=xcatdb|xcatadmin|secret|',
    'SQLite:/etc/xcat',
  ])
    t.equal(parseCfgloc(`${line}\n`).flaw, undefined, line);
});

test('the set-up refuses a MariaDB account without a password', async (t) => {
  const problemOf = (password: string) =>
    engineProblem('mariadb', '10.0.0.100', `mysql:dbname=xcatdb;host=localhost|xcatadmin|${password}\n`, here);
  t.match(problemOf(''), { evidence: /has no password/ });
  t.equal(problemOf('secret'), undefined);
});
