import { testServer } from '../conformance/server-life';
import { servers } from './table';

testServer(servers['mariadb-11.8'], 'bun');
