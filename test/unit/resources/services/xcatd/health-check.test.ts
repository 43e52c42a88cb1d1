import { test } from 'tap';
import { databaseProblem } from '../../../../../lib/resources/services/xcatd/health-check';
import { parseCfgloc } from '../../../../../lib/xcat/cfgloc';

function problem(engine: string, host: string | undefined, cfgloc: string, database: string) {
  return databaseProblem({ engine, host }, { database, databaseHost: parseCfgloc(cfgloc).host });
}

const onVip = 'Pg:dbname=xcatdb;host=10.0.0.100|xcatadm|secret';

test('xcatd is healthy if it uses the database that cfgloc names', async (t) => {
  t.equal(problem('Pg', '10.0.0.100', onVip, 'postgresql'), undefined);
  t.equal(problem('mysql', '10.0.0.100', 'mysql:dbname=xcatdb;host=10.0.0.100|a|b', 'mariadb'), undefined);
  t.equal(problem('SQLite', undefined, '', 'sqlite'), undefined);
});

test('xcatd on another engine or database host is reported as wrong-data', async (t) => {
  t.match(problem('SQLite', undefined, onVip, 'postgresql'), {
    id: 'wrong-data',
    message: /works on SQLite, expected postgresql/,
  });
  const elsewhere = problem('Pg', '10.0.0.2', onVip, 'postgresql');
  t.match(elsewhere, { id: 'wrong-data', message: /host 10\.0\.0\.2, .*cfgloc says 10\.0\.0\.100/ });
  t.notMatch(elsewhere?.message, 'secret');
});
