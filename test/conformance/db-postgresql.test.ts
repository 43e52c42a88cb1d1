import { defaultServers } from '../versions/table';
import { testServer } from './server-life';

testServer(defaultServers.postgresql, 'bun');
