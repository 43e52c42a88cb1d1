import { test } from 'tap';
import { restoreFormats } from './scenarios/restore-formats';

test('both formats of a backup are restored on MariaDB', (t) => restoreFormats(t, 'mariadb'));
