import { test } from 'tap';
import { translatedHbaComplaint } from '../../../../../lib/resources/database/postgresql/translated-log';

const file = '/var/lib/pgsql/16/data/pg_hba.conf';
const complaint = ['LOG:  ungültige Methode', `ZUSAMMENHANG:  Zeile 7 in Konfigurationsdatei »${file}«`];
const shutDown = 'LOG:  Datenbanksystem ist heruntergefahren';
const failedStart = [...complaint, 'FATAL:  konnte pg_hba.conf nicht laden', shutDown];
const failedReload = [...complaint, 'LOG:  pg_hba.conf wurde nicht neu geladen'];

const read = (...entries: string[]) =>
  translatedHbaComplaint(entries.map((entry) => `2026-01-01 04:14:36.123 UTC [71] ${entry}\n`).join(''));

test('the file and the line are found in any order, and after a hint', async (t) => {
  const expected = { what: 'ungültige Methode', file, line: '7' };
  t.strictSame(read(...failedStart.with(1, `文脈:  設定ファイル "${file}" の 7 行目`)), expected);
  t.strictSame(read(...failedStart.with(1, `CONTEXTE :  ligne 7 du fichier de configuration « ${file} »`)), expected);
  t.strictSame(read(...failedStart.toSpliced(1, 0, 'TIPP:  Geben Sie eine andere an.')), expected);
});

test('neither a failed reload nor an earlier start explains why the server is down', async (t) => {
  const refused = 'FATAL:  kein pg_hba.conf-Eintrag für Host »10.0.0.9«';
  t.equal(read(...failedReload), undefined);
  t.equal(read(...failedReload, shutDown), undefined);
  t.equal(read(refused, ...failedReload, refused), undefined);
  t.equal(read(...failedReload, refused, shutDown), undefined);
  t.equal(read(...complaint, `LOG:  ${file} wurde nicht neu geladen`, refused, shutDown), undefined);
  t.equal(read(...failedStart, 'LOG:  Datenbanksystem ist bereit, um Verbindungen anzunehmen'), undefined);
});
