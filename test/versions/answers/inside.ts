import { recordMariadb } from './mariadb';
import { recordPostgresql } from './postgresql';
import { nameOf, subjects } from './recording';

// record.ts runs this inside a throwaway root. It prints the recording.

async function main(name: string): Promise<void> {
  if (process.execPath !== '/node') throw new Error('this changes the local database server: run record.js instead');
  const subject = subjects.find((one) => nameOf(one) === name);
  const record = subject.engine === 'postgresql' ? recordPostgresql : recordMariadb;
  console.log(JSON.stringify(await record(subject), undefined, 2));
}

main(process.argv[2]).catch((error) => {
  console.error(error.message);
  process.exit(1);
});
