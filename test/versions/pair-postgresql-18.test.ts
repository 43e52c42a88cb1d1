import { testPair } from './pair';
import { servers } from './table';

testPair(servers['postgresql-18']);
