import { execFileSync } from 'node:child_process';
import { type Test, test } from 'tap';
import { databaseContext } from '../../../../lib/local-services';
import { Deadline } from '../../../../lib/ocf/deadline';
import {
  allowCreatingTables,
  findClosedSchema,
  grantCommand,
} from '../../../../lib/resources/database/postgresql/schema-privilege';
import { machine } from '../../agents/machine';

const context = () => databaseContext(Deadline.in(600_000));

/** A server that gives xCAT's account this answer. Returns the list of what the superuser runs, and in which database. */
function server(t: Test, answer: string | { code: number; stderr: string }): string[] {
  const statements: string[] = [];
  const runuser = (args: readonly string[], input: string) => {
    statements.push(`${args.at(-1)}: ${input}`);
    return '';
  };
  machine(t, {
    files: { '/etc/xcat/cfgloc': 'Pg:dbname=cluster;host=10.0.0.100|Site-Admin|secret\n' },
    programs: { psql: () => answer, runuser },
  });
  return statements;
}

test('the privilege is granted to the account of cfgloc, in the schema that the server names', async (t) => {
  const statements = server(t, 'xcat');
  await allowCreatingTables(context());
  t.strictSame(statements, ['cluster: GRANT CREATE ON SCHEMA "xcat" TO "Site-Admin";\n']);
});

test('nothing is granted to an account that can create tables', async (t) => {
  const statements = server(t, '');
  await allowCreatingTables(context());
  t.strictSame(statements, []);
});

test('a failed query is no evidence that the account has the privilege', async (t) => {
  server(t, { code: 2, stderr: 'FATAL:  sorry, too many clients already' });
  await t.rejects(findClosedSchema(context()), /cannot read the privileges of Site-Admin: .*too many clients/);
});

test('names stay text in the printed command', async (t) => {
  const command = grantCommand({ schema: 'a"b', user: "it's $HOME", database: 'my db', port: 5433 });
  const words = execFileSync('sh', ['-c', `printf '%s|' ${command}`], { encoding: 'utf8' });
  t.equal(words, `runuser|-u|postgres|--|psql|-p|5433|-d|my db|-c|GRANT CREATE ON SCHEMA "a""b" TO "it's $HOME"|`);
});
