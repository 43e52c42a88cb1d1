import { testServer } from '../conformance/server-life';
import { servers } from './table';

testServer(servers['postgresql-13'], 'bun');
