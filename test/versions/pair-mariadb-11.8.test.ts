import { testPair } from './pair';
import { servers } from './table';

testPair(servers['mariadb-11.8']);
