import { testRestoreAcross } from './pair';
import { servers } from './table';

testRestoreAcross(servers['mariadb-10.5'], servers['mariadb-11.8']);
