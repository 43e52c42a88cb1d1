import { test } from 'tap';
import { dependencies } from '../../../packaging/packages/common';

test('the packages bring sqlite3, which xCAT does not install and a backup needs', async (t) => {
  t.ok(dependencies('node', 'deb').includes('sqlite3'));
  t.ok(dependencies('bun', 'rpm').includes('(sqlite or sqlite3)'));
});
