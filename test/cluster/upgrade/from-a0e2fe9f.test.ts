import { upgradeFrom } from './scenario';

upgradeFrom('a0e2fe9f', { engine: 'mariadb' });
