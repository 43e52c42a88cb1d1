// Quoting as standard SQL has it, for PostgreSQL and SQLite. MariaDB has its own.

export function sqlString(value: string): string {
  return `'${value.replaceAll("'", "''")}'`;
}

export function sqlName(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}
