// Databases that a site keeps beside xCAT's, with everything that ties a dump to a database's name or to the server.

export const otherDatabases = {
  mariadb: {
    client: 'mariadb --default-character-set=utf8mb4 -N',
    create: `
      CREATE DATABASE slurm CHARACTER SET latin1;
      CREATE DATABASE \`-a b/c=d\`;
      CREATE TABLE slurm.job (name text);
      CREATE TABLE slurm.audit (name text);
      CREATE SEQUENCE slurm.ids;
      CREATE TRIGGER slurm.noted AFTER INSERT ON slurm.job FOR EACH ROW INSERT INTO slurm.audit VALUES (NEW.name);
      CREATE FUNCTION slurm.jobs() RETURNS int READS SQL DATA RETURN (SELECT COUNT(*) FROM slurm.job);
      CREATE EVENT slurm.cleanup ON SCHEDULE EVERY 1 DAY DO DELETE FROM slurm.audit;
      ALTER DATABASE slurm CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;
      CREATE VIEW \`-a b/c=d\`.seen AS SELECT name, slurm.jobs() AS total FROM slurm.job;
      INSERT INTO slurm.job VALUES ('Größe');
      CREATE ROLE reader;
      GRANT SELECT ON slurm.* TO reader;
      CREATE USER report@localhost IDENTIFIED BY 'first';
      GRANT reader TO report@localhost;`,
    change: `
      INSERT INTO slurm.job VALUES ('later');
      DROP TRIGGER slurm.noted;
      ALTER DATABASE slurm CHARACTER SET ascii;
      ALTER USER report@localhost IDENTIFIED BY 'second';`,
    survey: `
      SELECT * FROM \`-a b/c=d\`.seen;
      SELECT * FROM slurm.audit;
      SHOW CREATE DATABASE slurm;
      SHOW CREATE SEQUENCE slurm.ids;
      SELECT trigger_schema, trigger_name FROM information_schema.triggers WHERE trigger_schema <> 'sys';
      SELECT event_schema, event_name FROM information_schema.events;
      SHOW CREATE USER report@localhost;`,
    surveyOfRoles: 'SHOW GRANTS FOR reader; SHOW GRANTS FOR report@localhost;',
    intoScratch: 'mariadb --force scratch',
  },
  postgresql: {
    client: 'runuser -u postgres -- env --chdir=/ PGCLIENTENCODING=UTF8 psql -qAt -v ON_ERROR_STOP=1',
    create: String.raw`
      CREATE ROLE report LOGIN PASSWORD 'first';
      CREATE ROLE reader ROLE report;
      CREATE DATABASE slurm OWNER report TEMPLATE template0 ENCODING 'LATIN1' LC_COLLATE 'C' LC_CTYPE 'C';
      CREATE DATABASE "-a b/c=d";
      REVOKE CONNECT ON DATABASE slurm FROM PUBLIC;
      COMMENT ON DATABASE slurm IS 'jobs';
      ALTER DATABASE slurm SET work_mem = '9MB';
      ALTER ROLE report IN DATABASE slurm SET work_mem = '5MB';
      CREATE TABLE note AS SELECT 'in the database postgres' AS text;
      \c slurm
      CREATE TABLE job AS SELECT 'Größe'::text AS name;
      GRANT SELECT ON job TO reader;
      \c "dbname='-a b/c=d'"
      CREATE VIEW seen AS SELECT 1 AS one;`,
    change: String.raw`
      ALTER ROLE report PASSWORD 'second';
      ALTER DATABASE slurm SET work_mem = '8MB';
      \c slurm
      INSERT INTO job VALUES ('later');`,
    survey: String.raw`
      SELECT datdba::regrole, encoding, shobj_description(oid, 'pg_database') FROM pg_database WHERE datname = 'slurm';
      SELECT has_database_privilege('reader', 'slurm', 'CONNECT');
      SELECT setrole::regrole, setconfig FROM pg_db_role_setting ORDER BY 2;
      SELECT rolpassword FROM pg_authid WHERE rolname = 'report';
      SELECT * FROM note;
      \c slurm
      SELECT name, has_table_privilege('reader', 'job', 'SELECT') FROM job;
      \c "dbname='-a b/c=d'"
      SELECT * FROM seen;`,
    surveyOfRoles: "SELECT pg_has_role('report', 'reader', 'member');",
    intoScratch: 'runuser -u postgres -- psql -q scratch',
  },
};
