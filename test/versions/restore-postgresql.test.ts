import { testRestoreAcross } from './pair';
import { servers } from './table';

testRestoreAcross(servers['postgresql-10'], servers['postgresql-18']);
