import type { CheckFacts } from '../../../../../lib/commands/check/inspect';
import type { Defect } from './edits';

/** Other checks that report a mismatch when the SQLite sample's group is given a database server. */
const others = ['data-set', 'nodes-agree', 'database-cfgloc', 'xcatd-answers'];

function onMariadb({ settings }: CheckFacts): Partial<CheckFacts> {
  return { settings: settings && { ...settings, database: 'mariadb' } };
}

export const databaseDefects: readonly Defect[] = [
  {
    id: 'database-cfgloc',
    state: 'problem',
    evidence: /10\.88\.0\.1, not/,
    look: () => ({ cfgloc: { known: { engine: 'sqlite', host: '10.88.0.1', word: 'SQLite' } } }),
  },
  {
    id: 'database-answers',
    state: 'problem',
    evidence: /Too many connections/,
    advice: /^see db-connections in /,
    look: () => ({ databaseAnswer: { known: { problem: 'Too many connections', id: 'db-connections', risks: [] } } }),
  },
  {
    id: 'database-answers',
    state: 'problem',
    evidence: /damaged/,
    look: () => ({ databaseAnswer: { known: { problem: 'site.sqlite is damaged', risks: [] } } }),
  },
  {
    id: 'database-answers',
    on: 'passive',
    state: 'problem',
    evidence: /ERROR 1044/,
    look: (good) => ({
      ...onMariadb(good),
      databaseAnswer: { known: { problem: 'MariaDB at 10.88.0.100: ERROR 1044', id: 'db-access', risks: [] } },
    }),
    also: others,
  },
  {
    id: 'database-clients',
    state: 'problem',
    evidence: /no access: mn1 \(10\.88\.0\.1\)$/,
    look: (good) => ({
      ...onMariadb(good),
      withoutAccess: { known: [{ name: 'mn1', kind: 'node', addresses: ['10.88.0.1'] }] },
    }),
    also: others,
  },
  {
    id: 'database-clients',
    state: 'warning',
    evidence: /no access: sn1/,
    look: (good) => ({
      ...onMariadb(good),
      withoutAccess: { known: [{ name: 'sn1', kind: 'service', addresses: ['10.88.0.50'] }] },
    }),
    also: others,
  },
  {
    id: 'database-schema',
    state: 'warning',
    evidence: /^xcatadm may not create tables in the schema public of xcatdb$/,
    look: (good) => ({
      settings: good.settings && { ...good.settings, database: 'postgresql' },
      closedSchema: { known: { schema: 'public', user: 'xcatadm', database: 'xcatdb', port: 5432 } },
    }),
    also: others,
  },
  {
    id: 'database-durable',
    state: 'warning',
    evidence: /trx_commit=0/,
    look: (good) => ({
      ...onMariadb(good),
      databaseAnswer: { known: { problem: undefined, risks: ['innodb_flush_log_at_trx_commit=0'] } },
    }),
    also: others,
  },
  {
    id: 'database-version',
    state: 'problem',
    evidence: /from PostgreSQL 15/,
    look: (good) => ({
      settings: good.settings && { ...good.settings, database: 'postgresql' },
      databaseMisfit: { known: 'data is from PostgreSQL 15' },
    }),
    also: ['data-set', 'nodes-agree', 'database-cfgloc', 'xcatd-answers'],
  },
  {
    id: 'database-files',
    state: 'problem',
    evidence: /\/srv\/undo \(innodb_undo_directory\)$/,
    look: () => ({ databaseFilesOutside: { known: [{ what: 'innodb_undo_directory', path: '/srv/undo' }] } }),
  },
  {
    id: 'database-dump',
    state: 'warning',
    evidence: /is off, and there is no recent backup/,
    look: () => ({ backupSchedule: { known: { jobs: [], usesTimer: false } } }),
  },
  {
    id: 'database-dump',
    state: 'warning',
    evidence: /xcatha-nightly-backup\.timer does not run/,
    look: () => ({ backupSchedule: { known: { jobs: [], usesTimer: true, isTimerActive: false } } }),
  },
  {
    id: 'database-dump',
    state: 'warning',
    evidence: /the last run failed on mn2 at .*: Access denied/,
    look: () => ({ failedBackup: { known: { at: '2020-01-01T03:00:00.000Z', node: 'mn2', reason: 'Access denied' } } }),
  },
  {
    id: 'database-dump',
    state: 'warning',
    evidence: /the newest backup is \/backups\/old on mn1, \d+ d/,
    look: () => ({ lastBackup: { known: { created: '2020-01-01T03:00:00.000Z', node: 'mn1', path: '/backups/old' } } }),
  },
  {
    id: 'database-dump',
    state: 'warning',
    evidence: /no backup has been made/,
    look: () => ({
      backupSchedule: { known: { jobs: [], usesTimer: true, isTimerActive: true, setUpAt: new Date('2026-11-22') } },
    }),
  },
  {
    id: 'database-restore',
    state: 'problem',
    evidence: /from \/backups\/old has not finished, so only some may have been replaced/,
    look: () => ({ unfinishedRestore: { known: { backup: '/backups/old', node: 'mn1', copy: '/shared/copy' } } }),
  },
  {
    id: 'xcat-installed',
    state: 'problem',
    evidence: /no \/opt\/xcat/,
    look: () => ({ missingOfXcat: [{ severity: 'problem', evidence: 'no /opt/xcat' }] }),
  },
];
