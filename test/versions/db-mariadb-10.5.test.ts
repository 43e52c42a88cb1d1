import { testServer } from '../conformance/server-life';
import { servers } from './table';

testServer(servers['mariadb-10.5'], 'bun');
