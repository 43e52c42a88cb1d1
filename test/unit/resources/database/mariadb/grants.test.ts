import { test } from 'tap';
import { missingPrivileges } from '../../../../../lib/resources/database/mariadb/grants';

function missing(...grants: string[]): string[] {
  return missingPrivileges(grants.join('\n'));
}

test("MariaDB's root account has the privileges that the set-up needs", async (t) => {
  const login = "IDENTIFIED VIA mysql_native_password USING 'invalid' OR unix_socket";
  t.strictSame(missing(`GRANT ALL PRIVILEGES ON *.* TO \`root\`@\`localhost\` ${login} WITH GRANT OPTION`), []);
});

test('an account with just the required privileges is accepted, also through a role or a pattern', async (t) => {
  const grants = [
    'GRANT `dba` TO `a`@`localhost`',
    'GRANT RELOAD, CREATE USER ON *.* TO `dba`',
    'GRANT SELECT ON `mysql`.* TO `a`@`localhost`',
    'GRANT ALL PRIVILEGES ON `xcat%`.* TO `a`@`localhost` WITH GRANT OPTION',
  ];
  t.strictSame(missing(...grants), []);
});

test('missing privileges are listed', async (t) => {
  t.strictSame(missing('GRANT USAGE ON *.* TO `a`@`localhost`', 'GRANT SELECT ON `mysql`.* TO `a`@`localhost`'), [
    'CREATE USER',
    'ALL on xcatdb.*',
    'GRANT OPTION on xcatdb.*',
  ]);
  const others = [
    'GRANT PROXY ON ``@`%` TO `a`@`localhost` WITH GRANT OPTION',
    'GRANT ALL PRIVILEGES ON `slurm`.* TO `a`@`localhost` WITH GRANT OPTION',
  ];
  t.strictSame(missing('GRANT ALL PRIVILEGES ON *.* TO `a`@`localhost`', ...others), ['GRANT OPTION on xcatdb.*']);
});
