/** The exit reasons that only an administrator can fix. docs/exit-reasons.md marks the same ones. */
export const permanentFailures: readonly string[] = [
  'bad-parameter',
  'not-root',
  'missing-program',
  'no-host-address',
  'no-hostname',
  'bad-manifest',
  'wrong-set',
  'bad-set-record',
  'wrong-database',
  'data-missing',
  'path-foreign',
  'path-mounted',
  'path-fixed',
  'database-mismatch',
  'bad-cfgloc',
  'sqlite-tables',
  'sqlite-damaged',
  'db-no-server',
  'db-no-data',
  'db-version',
  'data-not-shared',
  'db-owner',
  'db-not-on-vip',
  'db-access',
  'db-tables',
  'service-absent',
  'xcatd-certificates',
];

/** Whether a retry might succeed, by the exit reason. An action that was killed has none, and counts as transient. */
export function isTransient(reason: string): boolean {
  const id = /^\[([a-z-]+)\]/.exec(reason)?.[1];
  return id === undefined || !permanentFailures.includes(id);
}
